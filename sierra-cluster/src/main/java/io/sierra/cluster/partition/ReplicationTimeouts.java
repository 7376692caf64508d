package io.sierra.cluster.partition;

/**
 * The heartbeat intervals and timeouts of the replication protocol, in milliseconds. They affect
 * only liveness, never safety.
 *
 * @param heartbeat maximum interval between messages while any member is not up to date
 * @param idleHeartbeat the interval when all are up to date; followers add it to their timeout
 * @param election leader silence after which a voter starts an election
 * @param roundTrip allowance for one sync and one round trip under load
 * @param handOverWait minimum time before a leader transfers leadership to the preferred leader
 */
public record ReplicationTimeouts(
        long heartbeat, long idleHeartbeat, long election, long roundTrip, long handOverWait) {
    /** Timeouts for nodes in one data centre. */
    public static final ReplicationTimeouts DEFAULT =
            new ReplicationTimeouts(100, 1_000, 700, 300, 10_000);
}
