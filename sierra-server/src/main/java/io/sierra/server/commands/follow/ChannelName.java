package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.PartitionSetText;
import io.sierra.server.commands.StreamKeys;
import io.sierra.server.commands.internal.TagKeys;
import io.sierra.server.text.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * Meaning of a channel of {@code SUBSCRIBE}.
 *
 * <pre>
 * sierra:stream:&lt;stream id&gt;            the events of a stream
 * sierra:partition:&lt;as in EPSUB&gt;      the events of partitions
 * sierra:all                          all events
 * </pre>
 *
 * Each may be followed by {@code ?} and, with {@code &} between them, {@code from=<number|latest>}
 * (default {@code latest}), {@code window=<n>} (default 0: unlimited) and, for streams, {@code
 * pk=<uuid>}.
 */
public sealed interface ChannelName {
    /** Prefix of all these channels, and of nobody else's. */
    String PREFIX = "sierra:";

    /** Prefix of channels of one stream. */
    String STREAM = "sierra:stream:";

    /** Prefix of channels of partitions. */
    String PARTITION = "sierra:partition:";

    /** The channel of all events. */
    String ALL = "sierra:all";

    /** A channel of events. */
    record Events(Subscribe command) implements ChannelName {}

    /**
     * A channel of somebody else, which never gets a message. Libraries subscribe to channels of
     * their own, and do not expect that to fail.
     */
    record Silent() implements ChannelName {}

    /** A name that begins as a channel of events does, but a part of it is wrong. */
    record Refused(Failure failure) implements ChannelName {}

    /** The meaning of a channel in a store with this rule. */
    static ChannelName parse(byte[] channel, KeyRule keyRule) {
        String text = new String(channel, StandardCharsets.UTF_8);
        ChannelOptions options = ChannelOptions.of(text);
        String name = options.name();
        if (!name.startsWith(STREAM) && !name.startsWith(PARTITION) && !isAll(name)) {
            String meant = ChannelHint.of(name);
            return meant == null ? new Silent() : refused(options, meant);
        }
        String problem = options.problem();
        if (problem != null) {
            return refused(options, problem);
        }
        if (name.startsWith(STREAM)) {
            return Utf8.isValid(channel)
                    ? stream(options, keyRule)
                    : refused(options, "expected UTF-8");
        }
        if (options.partitionKey() != null) {
            return refused(options, "pk= is allowed only with " + STREAM + "<stream id>");
        }
        return name.startsWith(PARTITION) ? partitions(options, keyRule) : all(options);
    }

    private static ChannelName stream(ChannelOptions options, KeyRule keyRule) {
        String slip = options.slip();
        if (slip != null) {
            return refused(options, slip);
        }
        byte[] id = options.name().substring(STREAM.length()).getBytes(StandardCharsets.UTF_8);
        String problem = StreamId.problemWith(id);
        if (problem != null) {
            return refused(options, id.length == 0 ? "expected stream id" : problem);
        }
        StreamId streamId = StreamId.ofUtf8(id);
        PartitionKey named = options.partitionKey();
        Failure ofTag = options.isKeyOfTag() ? TagKeys.problemWith(keyRule) : null;
        Failure failure = ofTag == null ? StreamKeys.problemWith(keyRule, streamId, named) : ofTag;
        if (failure != null) {
            return refused(options, failure);
        }
        PartitionKey key = StreamKeys.keyOf(keyRule, streamId, named);
        return new Events(
                new SubscribeStreams(
                        List.of(new StreamStart(streamId, key, options.from())),
                        options.window(),
                        ChannelOptions.JSON));
    }

    private static ChannelName partitions(ChannelOptions options, KeyRule keyRule) {
        byte[] selector =
                options.name().substring(PARTITION.length()).getBytes(StandardCharsets.UTF_8);
        ParsedPartitions partitions = ParsedPartitions.of(selector, keyRule);
        if (partitions == null) {
            return refused(options, "expected " + PartitionSetText.FORM);
        }
        Failure problem = partitions.tagProblem();
        return problem != null
                ? refused(options, problem)
                : new Events(subscribe(partitions.set(), options));
    }

    /** Whether all events are meant; {@code ?} cannot belong to that name, so options follow it. */
    private static boolean isAll(String name) {
        return name.equals(ALL) || name.startsWith(ALL + '?');
    }

    private static ChannelName all(ChannelOptions options) {
        return options.name().equals(ALL)
                ? new Events(subscribe(new PartitionSet.All(), options))
                : refused(options, "expected from= or window= after '?'");
    }

    private static SubscribePartitions subscribe(PartitionSet partitions, ChannelOptions options) {
        return new SubscribePartitions(
                partitions, Map.of(), options.from(), options.window(), ChannelOptions.JSON);
    }

    private static ChannelName refused(ChannelOptions options, Failure failure) {
        return failure instanceof Failure.InvalidArgument(var why)
                ? refused(options, why)
                : new Refused(failure);
    }

    private static ChannelName refused(ChannelOptions options, String why) {
        return new Refused(options.refuse(why));
    }
}
