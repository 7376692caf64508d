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
                    + " are up, run `sierradb cluster recover-partitions` on a surviving node"),
    UNAVAILABLE(
            "too many replicas are down or cannot be written. Start the nodes that are down, and"
                    + " repair full or failed disks. If disks are permanently lost, start their"
                    + " nodes with empty data directories"),
    LOST(
            "too many replicas were on disks that have been replaced. Restart the replaced nodes"
                    + " with their old disks. If those disks are lost, run `sierradb cluster"
                    + " recover-partitions` on a surviving node");

    private final String advice;

    QuorumState(String advice) {
        this.advice = advice;
    }

    /** Returns the cause and the remedy, for the operator; empty if the quorum is present. */
    public String advice() {
        return advice;
    }
}
