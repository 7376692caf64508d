package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.ChannelName;
import io.sierra.server.commands.push.ChannelNameWriter;
import io.sierra.server.commands.push.PushFormat;

/**
 * What a channel name or pattern in {@code SUBSCRIBE} or {@code PSUBSCRIBE} refers to: stored
 * events to subscribe to, an unrelated channel that never receives a message, or an error.
 */
sealed interface ResolvedPubSubChannel {
    /** Limited because a pattern is matched against every event's stream id (max. 255 bytes). */
    int MAX_PATTERN_BYTES = 1024;

    record Events(Subscribe command, EventFilter filter, PushFormat format)
            implements ResolvedPubSubChannel {}

    /** An unrelated channel or pattern, which never receives a message. */
    record Silence() implements ResolvedPubSubChannel {}

    record Rejected(Failure failure) implements ResolvedPubSubChannel {}

    static ResolvedPubSubChannel ofChannel(byte[] channel, PartitionKeyRule keyRule) {
        return switch (ChannelName.parse(channel, keyRule)) {
            case ChannelName.Events(var command) ->
                    new Events(command, EventFilter.ALL, PushFormat.ofChannel(channel));
            case ChannelName.Silent() -> new Silence();
            case ChannelName.Rejected(var failure) -> new Rejected(failure);
        };
    }

    static ResolvedPubSubChannel ofPattern(byte[] pattern, int partitionCount) {
        if (pattern.length > MAX_PATTERN_BYTES) {
            return new Rejected(
                    new Failure.InvalidArgument(
                            "pattern is longer than " + MAX_PATTERN_BYTES + " bytes"));
        }
        return switch (ChannelPattern.parse(pattern)) {
            case ChannelPattern.Streams(var ids, var command) ->
                    new Events(
                            command,
                            EventFilterFactory.of(ids),
                            PushFormat.ofPattern(pattern, ChannelNameWriter.ofStreams()));
            case ChannelPattern.Partitions partitions -> {
                PushFormat format = PushFormat.ofPattern(pattern, ChannelNameWriter.ofPartitions());
                yield partitions
                        .toSubscribeCommand(partitionCount)
                        .<ResolvedPubSubChannel>map(c -> new Events(c, EventFilter.ALL, format))
                        .orElseGet(() -> noPartition(pattern, partitionCount));
            }
            case ChannelPattern.Everything(var command) ->
                    new Events(
                            command,
                            EventFilter.ALL,
                            PushFormat.ofPattern(pattern, ChannelNameWriter.ofEverything()));
            case ChannelPattern.Silent() -> new Silence();
            case ChannelPattern.Rejected(var failure) -> new Rejected(failure);
        };
    }

    private static Rejected noPartition(byte[] pattern, int partitionCount) {
        return new Rejected(
                new Failure.InvalidArgument(
                        "channel '%s' matches no partition: partition ids range from 0 to %d"
                                .formatted(TextExcerpt.of(pattern), partitionCount - 1)));
    }
}
