package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.ChannelName;
import io.sierra.server.commands.push.ChannelNameSuggester;
import io.sierra.server.commands.push.ChannelOptions;
import io.sierra.server.text.GlobPattern;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A parsed {@code PSUBSCRIBE} pattern.
 *
 * <pre>
 * sierra:stream:&lt;glob&gt;       the events of streams whose id matches
 * sierra:partition:&lt;glob&gt;    the events of partitions whose decimal id matches
 * &lt;glob&gt;                     all events, if it matches sierra:all
 * </pre>
 *
 * A pattern may have the {@code from} and {@code window} options of a {@link ChannelName}. {@code
 * from} applies to each partition separately.
 */
public sealed interface ChannelPattern {
    /** Selects streams by a glob on their id, which filters a subscription to all partitions. */
    record Streams(GlobPattern ids, SubscribePartitions command) implements ChannelPattern {}

    /** Selects the partitions whose decimal id matches a glob. */
    record Partitions(GlobPattern ids, Start from, long window) implements ChannelPattern {
        /** Returns the subscription to the matching partitions, or empty if none matches. */
        public Optional<SubscribePartitions> toSubscribeCommand(int partitionCount) {
            List<PartitionSelector> matching = new ArrayList<>();
            for (int id = 0; id < partitionCount; id++) {
                if (ids.matches(Integer.toString(id))) {
                    matching.add(new PartitionSelector.ById(id));
                }
            }
            return matching.isEmpty()
                    ? Optional.empty()
                    : Optional.of(subscribe(new PartitionSet.Some(matching), from, window));
        }
    }

    record Everything(SubscribePartitions command) implements ChannelPattern {}

    /** A pattern for unrelated channels, which never receives a message. */
    record Silent() implements ChannelPattern {}

    record Rejected(Failure failure) implements ChannelPattern {}

    static ChannelPattern parse(byte[] pattern) {
        ChannelOptions options = ChannelOptions.of(new String(pattern, StandardCharsets.UTF_8));
        String name = options.name();
        if (!selectsEvents(name)) {
            boolean hasTypo = name.startsWith(ChannelName.PREFIX) && options.typoHint() != null;
            String hint = hasTypo ? options.typoHint() : ChannelNameSuggester.suggest(name);
            return hint == null ? new Silent() : rejected(options, hint);
        }
        String problem =
                options.typoHint() == null ? options.validationError() : options.typoHint();
        if (problem == null && options.partitionKey() != null) {
            problem = "pk= is not allowed in a pattern";
        }
        return problem == null ? events(options) : rejected(options, problem);
    }

    private static boolean selectsEvents(String name) {
        return name.startsWith(ChannelName.STREAM)
                || name.startsWith(ChannelName.PARTITION)
                || GlobPattern.of(name).matches(ChannelName.ALL);
    }

    private static ChannelPattern rejected(ChannelOptions options, String reason) {
        return new Rejected(options.reject(reason));
    }

    private static ChannelPattern events(ChannelOptions options) {
        String name = options.name();
        if (name.startsWith(ChannelName.PARTITION)) {
            GlobPattern ids = GlobPattern.of(name.substring(ChannelName.PARTITION.length()));
            return new Partitions(ids, options.startPosition(), options.window());
        }
        SubscribePartitions everything =
                subscribe(new PartitionSet.All(), options.startPosition(), options.window());
        return name.startsWith(ChannelName.STREAM)
                ? new Streams(
                        GlobPattern.of(name.substring(ChannelName.STREAM.length())), everything)
                : new Everything(everything);
    }

    private static SubscribePartitions subscribe(PartitionSet partitions, Start from, long window) {
        return new SubscribePartitions(partitions, Map.of(), from, window, ChannelOptions.JSON);
    }
}
