package io.sierra.cluster.internal;

import java.util.Set;

/**
 * An operator's request to recover the partitions that have no quorum.
 *
 * @param lostNodes indexes of the nodes that are down and whose disks are permanently lost
 */
public record RecoveryRequest(Set<Integer> lostNodes, boolean isDryRun) {}
