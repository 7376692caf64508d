package io.sierra.cluster.status;

import io.sierra.storage.check.PendingRewind;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An operator's request to recover the partitions that have no quorum.
 *
 * @param lostNodes indexes of the nodes that are down and whose disks are permanently lost
 */
public record QuorumRecoveryRequest(
        Set<Integer> lostNodes, boolean isDryRun, LossListener listener) {
    /** Learns the ends of the partitions to recover, before any of them accepts an append. */
    public interface LossListener {
        /** Returns the work that remains until the partitions are available, if any. */
        @Nullable PendingRewind beforeDataLoss(Map<Integer, Long> ends) throws IOException;
    }

    /** Takes over the remaining work on another node, in case the coordinating node fails. */
    public interface RewindReceiver {
        void accept(PendingRewind rewind) throws IOException;
    }
}
