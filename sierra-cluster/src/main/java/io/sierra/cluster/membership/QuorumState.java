package io.sierra.cluster.membership;

/**
 * Whether a partition has a working majority of its voters and, if not, why. Later constants are
 * more severe.
 */
public enum QuorumState {
    /** A partition in this state that has no leader is electing one. */
    PRESENT(""),
    UNKNOWN(
            "no running node has reported a replica. Start the nodes that are down. If all nodes"
                    + " are up, restore a backup. Without a backup, run `sierradb cluster"
                    + " recover-partitions` on a surviving node"),
    UNAVAILABLE(
            "too many replicas are down or cannot be written. Start the nodes that are down, and"
                    + " repair full or failed disks. If disks are permanently lost, start their"
                    + " nodes with empty data directories"),
    LOST(
            "too many replicas were on disks that have been replaced. Restart the replaced nodes"
                    + " with their old disks. If those disks are lost, run `sierradb cluster"
                    + " recover-partitions` on a surviving node");

    private static final String WHILE_COPYING_RESTORE =
            "the cluster has not finished copying a restored store. Start the nodes that are down"
                + " with their data, and repair full or failed disks. If a disk is permanently"
                + " lost, run `sierradb cluster recover-partitions` on a surviving node. If only"
                + " that disk had all restored events, the command changes nothing, and tells you"
                + " how to restore the backup again";

    private final String advice;

    QuorumState(String advice) {
        this.advice = advice;
    }

    /**
     * Returns the cause and the remedy, for the operator; empty if the quorum is present.
     *
     * @param isCopyingRestore true if one node may have the only copy of some restored events
     */
    public String advice(boolean isCopyingRestore) {
        return isCopyingRestore && this != PRESENT ? WHILE_COPYING_RESTORE : advice;
    }
}
