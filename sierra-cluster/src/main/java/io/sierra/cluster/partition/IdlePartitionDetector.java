package io.sierra.cluster.partition;

/**
 * Decides when a partition has been idle long enough to become dormant, which reduces its leader's
 * heartbeats to one a minute (rule A11).
 */
final class IdlePartitionDetector {
    /** Heartbeat interval of a dormant partition, which only guards against a missed wake-up. */
    static final long HEARTBEAT_MILLIS = 60_000;

    /** Idle heartbeats after which a follower expects dormancy. A leader waits twice as long. */
    private static final int IDLE_ROUNDS = 2;

    private boolean isAllowed;

    /** Consecutive idle heartbeats that this replica has sent or received. */
    private long idleRounds;

    /** Returns true if all nodes are healthy, so that an idle partition may be dormant. */
    boolean isAllowed() {
        return isAllowed;
    }

    void allow(boolean allowed) {
        isAllowed = allowed;
    }

    void onIdleRound() {
        idleRounds++;
    }

    void wake() {
        idleRounds = 0;
    }

    boolean isExpectedByFollower() {
        return isAllowed && idleRounds >= IDLE_ROUNDS;
    }

    boolean isDueForLeader() {
        return isAllowed && idleRounds >= 2 * IDLE_ROUNDS;
    }
}
