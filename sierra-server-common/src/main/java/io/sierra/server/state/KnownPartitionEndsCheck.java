package io.sierra.server.state;

import io.sierra.cluster.Node;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.util.stream.IntStream;

/**
 * Checks that this node knows the committed end of every partition, before an operation that covers
 * them all. Until a node has heard from a current replica of a partition, its view is too short,
 * and a listing would silently omit streams.
 */
public final class KnownPartitionEndsCheck {
    private KnownPartitionEndsCheck() {}

    /** Returns the ids of the partitions whose end the node does not know. */
    public static IntStream partitionsWithUnknownEnd(Node node) {
        return IntStream.range(0, node.partitioning().partitionCount())
                .filter(id -> node.failureOf(id) instanceof Failure.PartitionUnreachable);
    }

    public static boolean areAllEndsKnown(Node node) {
        return partitionsWithUnknownEnd(node).findAny().isEmpty();
    }

    /** Fails unless the node knows the end of every partition. Call before reading watermarks. */
    public static void requireAllEndsKnown(Node node) throws PartitionUnreachableException {
        int first = partitionsWithUnknownEnd(node).findFirst().orElse(-1);
        if (first >= 0) {
            throw new PartitionUnreachableException(first, "no current replica is known");
        }
    }

    /**
     * Like {@link #requireAllEndsKnown}, but also fails if a partition is offline. Corruption in
     * its first event leaves a partition with the watermark 0, so that a listing would skip it as
     * empty.
     */
    public static void requireAllOnline(Node node) throws IOException {
        requireAllEndsKnown(node);
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            if (node.failureOf(id) instanceof Failure.PartitionFailed failed) {
                throw new PartitionFailedException(id, failed.reason(), null);
            }
        }
    }
}
