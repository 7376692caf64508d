package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;

/** Finds the watermark up to which a current read of one partition goes. */
public final class LatestEnd {
    private LatestEnd() {}

    /**
     * Returns a watermark above every acknowledged event of the key's partition. Blocks.
     *
     * @throws CommandRejectedException if the partition is offline or has no quorum
     */
    public static long awaitWatermark(Node node, PartitionKey key) {
        int partitionId = node.partitioning().partitionOf(key);
        Failure unknownEnd = node.awaitLatestEnd(partitionId);
        CommandRejectedException.throwIfPresent(
                unknownEnd == null ? node.failureOf(partitionId) : unknownEnd);
        return node.reader().watermark(partitionId);
    }
}
