package io.sierra.server.connection;

import io.sierra.cluster.Node;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.KnownPartitionEndsCheck;
import org.jspecify.annotations.Nullable;

/** Decides whether this node can serve a new read. */
final class ReadAdmissionCheck {
    private ReadAdmissionCheck() {}

    /** Returns the reason to reject a read, or null. */
    static @Nullable Failure failureOf(ClientReadRequest request, int partitionId, Node node) {
        boolean isSinglePartition = partitionId != ClientReadRequest.ANY_PARTITION;
        Failure failure = isSinglePartition ? node.failureOf(partitionId) : null;
        if (failure == null
                && (request.needsConsistentCut()
                        || (!isSinglePartition && node.availability().fencingReason() != null))) {
            return KnownPartitionEndsCheck.partitionsWithUnknownEnd(node)
                    .mapToObj(Failure.PartitionUnreachable::new)
                    .findFirst()
                    .orElse(null);
        }
        return failure;
    }
}
