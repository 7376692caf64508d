package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.internal.Excerpt;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.EventChannel;
import io.sierra.server.commands.push.EventMatcher;
import io.sierra.server.commands.push.PushFormat;

/** The result of resolving a channel or pattern: a subscription, nothing, or an error. */
sealed interface PubSubTarget {
    /** Limited because a pattern is matched against every event's stream id (max. 255 bytes). */
    int MAX_PATTERN_BYTES = 1024;

    record Events(Subscribe command, EventFilter filter, PushFormat format)
            implements PubSubTarget {}

    /** An unrelated channel or pattern, which never receives a message. */
    record Silence() implements PubSubTarget {}

    record Refused(Failure failure) implements PubSubTarget {}

    static PubSubTarget ofChannel(byte[] channel, KeyRule keyRule) {
        return switch (ChannelName.parse(channel, keyRule)) {
            case ChannelName.Events(var command) ->
                    new Events(command, EventFilter.ALL, PushFormat.ofChannel(channel));
            case ChannelName.Silent() -> new Silence();
            case ChannelName.Refused(var failure) -> new Refused(failure);
        };
    }

    static PubSubTarget ofPattern(byte[] pattern, int partitionCount) {
        if (pattern.length > MAX_PATTERN_BYTES) {
            return new Refused(
                    new Failure.InvalidArgument(
                            "pattern is longer than " + MAX_PATTERN_BYTES + " bytes"));
        }
        return switch (ChannelPattern.parse(pattern)) {
            case ChannelPattern.Streams(var ids, var command) ->
                    new Events(
                            command,
                            EventMatcher.of(ids),
                            PushFormat.ofPattern(pattern, EventChannel.ofStreams()));
            case ChannelPattern.Partitions partitions -> {
                PushFormat format = PushFormat.ofPattern(pattern, EventChannel.ofPartitions());
                yield partitions
                        .command(partitionCount)
                        .<PubSubTarget>map(c -> new Events(c, EventFilter.ALL, format))
                        .orElseGet(() -> noPartition(pattern, partitionCount));
            }
            case ChannelPattern.Everything(var command) ->
                    new Events(
                            command,
                            EventFilter.ALL,
                            PushFormat.ofPattern(pattern, EventChannel.ofEverything()));
            case ChannelPattern.Silent() -> new Silence();
            case ChannelPattern.Refused(var failure) -> new Refused(failure);
        };
    }

    private static Refused noPartition(byte[] pattern, int partitionCount) {
        return new Refused(
                new Failure.InvalidArgument(
                        "channel '%s' matches no partition: partition ids range from 0 to %d"
                                .formatted(Excerpt.of(pattern), partitionCount - 1)));
    }
}
