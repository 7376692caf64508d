package io.sierra.server.connection;

import io.sierra.cluster.Node;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.PartitionEnds;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Decides whether this node can serve a new read, and which events the read may see. */
final class ReadAdmission {
    private ReadAdmission() {}

    /** Returns the reason to reject a read, or null. */
    static @Nullable Failure failureOf(Read request, int partitionId, Node node) {
        boolean isSinglePartition = partitionId != Read.ANY_PARTITION;
        Failure failure = isSinglePartition ? node.failureOf(partitionId) : null;
        if (failure == null
                && (request.isOfOneInstant() || (!isSinglePartition && node.fence() != null))) {
            return PartitionEnds.unknown(node)
                    .mapToObj(Failure.PartitionUnreachable::new)
                    .findFirst()
                    .orElse(null);
        }
        return failure;
    }

    /**
     * Sets the watermarks of a read, and holds the read if it needs the leader's read index.
     *
     * @param hidden an append whose events, and all later events, the read must not see, or null
     */
    static void setVisibility(PendingRead read, @Nullable Appended hidden, Node node) {
        int partitionId = read.partitionId();
        if (read.read().isOfOneInstant()) {
            read.setWatermarks(
                    IntStream.range(0, node.partitioning().partitionCount())
                            .mapToLong(id -> visibleEnd(id, hidden, node))
                            .toArray());
        }
        boolean isEndKnown = hidden != null && hidden.partitionId() == partitionId;
        if (!isEndKnown && read.read().isAboutLatest() && !node.seesLatest()) {
            read.hold();
        }
        if (partitionId != Read.ANY_PARTITION) {
            read.raiseWatermark(visibleEnd(partitionId, hidden, node));
        }
    }

    private static long visibleEnd(int partitionId, @Nullable Appended hidden, Node node) {
        return hidden != null && hidden.partitionId() == partitionId
                ? hidden.firstPartitionSequence()
                : node.reader().watermark(partitionId);
    }
}
