package io.sierra.server.commands.push;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.HashTagParser;
import io.sierra.server.commands.PartitionKeyResolver;
import io.sierra.server.commands.PartitionSetParser;
import io.sierra.server.text.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * A parsed {@code SUBSCRIBE} channel name.
 *
 * <pre>
 * sierra:stream:&lt;stream id&gt;            the events of a stream
 * sierra:partition:&lt;as in EPSUB&gt;      the events of partitions
 * sierra:all                          all events
 * </pre>
 *
 * A name may be followed by {@code ?} and {@code &}-separated options: {@code from=<number|latest>}
 * (default {@code latest}), {@code window=<n>} (default 0: unlimited) and, for streams, {@code
 * pk=<uuid>}.
 */
public sealed interface ChannelName {
    /** The prefix of all channels that deliver events. */
    String PREFIX = "sierra:";

    String STREAM = "sierra:stream:";

    String PARTITION = "sierra:partition:";

    /** The channel that delivers all events. */
    String ALL = "sierra:all";

    /** A channel that delivers events. */
    record Events(Subscribe command) implements ChannelName {}

    /**
     * An unrelated channel, which never receives a message. Libraries subscribe to their own
     * channels and expect that to succeed.
     */
    record Silent() implements ChannelName {}

    record Rejected(Failure failure) implements ChannelName {}

    /** Parses a channel name. {@code keyRule} derives the partition keys of streams. */
    static ChannelName parse(byte[] channel, PartitionKeyRule keyRule) {
        String text = new String(channel, StandardCharsets.UTF_8);
        ChannelOptions options = ChannelOptions.of(text);
        String name = options.name();
        if (!name.startsWith(STREAM) && !name.startsWith(PARTITION) && !isAll(name)) {
            String hint = ChannelNameSuggester.suggest(name);
            return hint == null ? new Silent() : rejected(options, hint);
        }
        String problem = options.validationError();
        if (problem != null) {
            return rejected(options, problem);
        }
        if (name.startsWith(STREAM)) {
            return Utf8.isValid(channel)
                    ? stream(options, keyRule)
                    : rejected(options, "expected UTF-8");
        }
        if (options.partitionKey() != null) {
            return rejected(options, "pk= is allowed only with " + STREAM + "<stream id>");
        }
        return name.startsWith(PARTITION) ? partitions(options, keyRule) : all(options);
    }

    private static ChannelName stream(ChannelOptions options, PartitionKeyRule keyRule) {
        String typoHint = options.typoHint();
        if (typoHint != null) {
            return rejected(options, typoHint);
        }
        byte[] id = options.name().substring(STREAM.length()).getBytes(StandardCharsets.UTF_8);
        String problem = StreamId.problemWith(id);
        if (problem != null) {
            return rejected(options, id.length == 0 ? "expected stream id" : problem);
        }
        StreamId streamId = StreamId.ofUtf8(id);
        PartitionKey explicitKey = options.partitionKey();
        Failure ofTag = options.isKeyOfTag() ? HashTagParser.checkTagsSupported(keyRule) : null;
        Failure failure =
                ofTag == null
                        ? PartitionKeyResolver.validate(keyRule, streamId, explicitKey)
                        : ofTag;
        if (failure != null) {
            return rejected(options, failure);
        }
        PartitionKey key = PartitionKeyResolver.resolve(keyRule, streamId, explicitKey);
        return new Events(
                new SubscribeStreams(
                        List.of(new StreamStart(streamId, key, options.startPosition())),
                        options.window(),
                        ChannelOptions.JSON));
    }

    private static ChannelName partitions(ChannelOptions options, PartitionKeyRule keyRule) {
        byte[] selector =
                options.name().substring(PARTITION.length()).getBytes(StandardCharsets.UTF_8);
        ParsedPartitions partitions = ParsedPartitions.of(selector, keyRule);
        if (partitions == null) {
            return rejected(options, "expected " + PartitionSetParser.FORM);
        }
        Failure problem = partitions.tagProblem();
        return problem != null
                ? rejected(options, problem)
                : new Events(subscribe(partitions.set(), options));
    }

    /** Returns true for the channel of all events, with or without a suffix after {@code ?}. */
    private static boolean isAll(String name) {
        return name.equals(ALL) || name.startsWith(ALL + '?');
    }

    private static ChannelName all(ChannelOptions options) {
        return options.name().equals(ALL)
                ? new Events(subscribe(new PartitionSet.All(), options))
                : rejected(options, "expected from= or window= after '?'");
    }

    private static SubscribePartitions subscribe(PartitionSet partitions, ChannelOptions options) {
        return new SubscribePartitions(
                partitions,
                Map.of(),
                options.startPosition(),
                options.window(),
                ChannelOptions.JSON);
    }

    private static ChannelName rejected(ChannelOptions options, Failure failure) {
        return failure instanceof Failure.InvalidArgument(var reason)
                ? rejected(options, reason)
                : new Rejected(failure);
    }

    private static ChannelName rejected(ChannelOptions options, String reason) {
        return new Rejected(options.reject(reason));
    }
}
