package io.sierra.cluster.partition;

/**
 * The current time and the timeouts as the replication state machine sees them, in milliseconds.
 * The caller sets the time with each input, so the protocol never reads a real clock.
 */
final class ReplicaClock {
    /** A time that precedes all others, and can be subtracted without overflow. */
    static final long NEVER = Long.MIN_VALUE / 2;

    private final ReplicationTimeouts baseTimes;
    private ReplicationTimeouts times;
    private long now;

    ReplicaClock(ReplicationTimeouts times, long nowMillis) {
        this.baseTimes = times;
        this.times = times;
        this.now = nowMillis;
    }

    long now() {
        return now;
    }

    void set(long nowMillis) {
        now = nowMillis;
    }

    ReplicationTimeouts times() {
        return times;
    }

    void setTimes(ReplicationTimeouts changed) {
        times = changed;
    }

    /** Returns how much the round-trip allowance is stretched: 0 unless responses are slow. */
    long extraRoundTripMillis() {
        return times.roundTrip() - baseTimes.roundTrip();
    }
}
