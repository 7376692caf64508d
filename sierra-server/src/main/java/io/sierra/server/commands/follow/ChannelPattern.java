package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.text.GlobPattern;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Meaning of a pattern of {@code PSUBSCRIBE}.
 *
 * <pre>
 * sierra:stream:&lt;glob&gt;       the events of streams whose id matches
 * sierra:partition:&lt;glob&gt;    the events of partitions whose decimal id matches
 * &lt;glob&gt;                     all events, if it matches sierra:all
 * </pre>
 *
 * Each may be followed by {@code from} and {@code window} as a {@link ChannelName} may; {@code
 * from} counts in every partition by itself.
 */
public sealed interface ChannelPattern {
    /**
     * Events by stream id.
     *
     * @param ids pattern that the stream id must match, whichever the partition
     * @param command covers all partitions
     */
    record Streams(GlobPattern ids, SubscribePartitions command) implements ChannelPattern {}

    /** Partitions whose id in decimal digits matches; their number is not known here. */
    record Partitions(GlobPattern ids, Start from, long window) implements ChannelPattern {
        /** The command for a server of {@code partitionCount} partitions; empty if none matches. */
        public Optional<SubscribePartitions> command(int partitionCount) {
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

    /** All events. */
    record Everything(SubscribePartitions command) implements ChannelPattern {}

    /** A pattern of channels of somebody else, which never get a message. */
    record Silent() implements ChannelPattern {}

    /** A pattern that begins as those of events do, but a part of it is wrong. */
    record Refused(Failure failure) implements ChannelPattern {}

    /** The meaning of a pattern. */
    static ChannelPattern parse(byte[] pattern) {
        ChannelOptions options = ChannelOptions.of(new String(pattern, StandardCharsets.UTF_8));
        String name = options.name();
        if (!isOfEvents(name)) {
            boolean isOurs = name.startsWith(ChannelName.PREFIX) && options.slip() != null;
            String meant = isOurs ? options.slip() : ChannelHint.of(name);
            return meant == null ? new Silent() : refused(options, meant);
        }
        String problem = options.slip() == null ? options.problem() : options.slip();
        if (problem == null && options.partitionKey() != null) {
            problem = "pk= is not allowed in a pattern";
        }
        return problem == null ? events(options) : refused(options, problem);
    }

    private static boolean isOfEvents(String name) {
        return name.startsWith(ChannelName.STREAM)
                || name.startsWith(ChannelName.PARTITION)
                || GlobPattern.of(name).matches(ChannelName.ALL);
    }

    private static ChannelPattern refused(ChannelOptions options, String why) {
        return new Refused(options.refuse(why));
    }

    private static ChannelPattern events(ChannelOptions options) {
        String name = options.name();
        if (name.startsWith(ChannelName.PARTITION)) {
            GlobPattern ids = GlobPattern.of(name.substring(ChannelName.PARTITION.length()));
            return new Partitions(ids, options.from(), options.window());
        }
        SubscribePartitions everything =
                subscribe(new PartitionSet.All(), options.from(), options.window());
        return name.startsWith(ChannelName.STREAM)
                ? new Streams(
                        GlobPattern.of(name.substring(ChannelName.STREAM.length())), everything)
                : new Everything(everything);
    }

    private static SubscribePartitions subscribe(PartitionSet partitions, Start from, long window) {
        return new SubscribePartitions(partitions, Map.of(), from, window, ChannelOptions.JSON);
    }
}
