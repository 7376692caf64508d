package io.sierra.cluster.internal;

import java.io.IOException;
import java.util.Map;
import java.util.Set;

/**
 * An operator's request to recover the partitions that have no quorum.
 *
 * @param lostNodes indexes of the nodes that are down and whose disks are permanently lost
 */
public record RecoveryRequest(Set<Integer> lostNodes, boolean isDryRun, CutListener listener) {
    /** Learns the ends of the partitions to recover, before any of them accepts an append. */
    public interface CutListener {
        void beforeCut(Map<Integer, Long> ends) throws IOException;
    }

    public RecoveryRequest(Set<Integer> lostNodes, boolean isDryRun) {
        this(lostNodes, isDryRun, _ -> {});
    }
}
