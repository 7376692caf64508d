package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.EventChannel;
import io.sierra.server.commands.push.EventMatcher;
import io.sierra.server.commands.push.PushFormat;
import java.nio.charset.StandardCharsets;

/** Meaning of a channel, or of a pattern of channels, for those who listen. */
sealed interface PubSubTarget {
    /**
     * Limit of a pattern, which is compared with every event. The id of a stream is 255 bytes at
     * most.
     */
    int MAX_PATTERN_BYTES = 1024;

    /** Events. */
    record Events(Subscribe command, EventFilter filter, PushFormat format)
            implements PubSubTarget {}

    /** No message, ever. */
    record Silence() implements PubSubTarget {}

    /** Refusal, with its reason. */
    record Refused(Failure failure) implements PubSubTarget {}

    /** The target of a channel in a store with this rule. */
    static PubSubTarget ofChannel(byte[] channel, KeyRule keyRule) {
        return switch (ChannelName.parse(channel, keyRule)) {
            case ChannelName.Events(var command) ->
                    new Events(command, EventFilter.ALL, PushFormat.ofChannel(channel));
            case ChannelName.Silent() -> new Silence();
            case ChannelName.Refused(var failure) -> new Refused(failure);
        };
    }

    /** The target of a pattern in a server of {@code partitionCount} partitions. */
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
                                .formatted(
                                        new String(pattern, StandardCharsets.UTF_8),
                                        partitionCount - 1)));
    }
}
