package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;

/**
 * Estimates the heap that a subscription will need, so that the memory can be reserved before it is
 * opened.
 */
final class SubscriptionMemoryEstimator {
    /** A subscription with its filter and push format, excluding what it reads. */
    private static final int SUBSCRIPTION_BYTES = 2 << 10;

    /** A stream or partition that is followed, excluding the stream id. */
    private static final int SOURCE_BYTES = 600;

    private static final int NAME_BYTES = 32;

    private SubscriptionMemoryEstimator() {}

    static long of(Subscribe command, int partitionCount) {
        long bytes = SUBSCRIPTION_BYTES;
        for (byte[] name : command.options().names()) {
            bytes += NAME_BYTES + name.length;
        }
        for (byte[] prefix : command.options().streamPrefixes()) {
            bytes += NAME_BYTES + prefix.length;
        }
        return bytes
                + switch (command) {
                    case SubscribeStreams(var streams, _, _) ->
                            streams.stream()
                                    .mapToLong(
                                            start -> SOURCE_BYTES + start.streamId().lengthBytes())
                                    .sum();
                    case SubscribePartitions subscribe ->
                            (long) SOURCE_BYTES * countOf(subscribe.partitions(), partitionCount);
                };
    }

    private static int countOf(PartitionSet partitions, int partitionCount) {
        return switch (partitions) {
            case PartitionSet.All _ -> partitionCount;
            case PartitionSet.Span(int first, int last) -> last - first + 1;
            case PartitionSet.Some(var selectors) -> Math.min(selectors.size(), partitionCount);
        };
    }
}
