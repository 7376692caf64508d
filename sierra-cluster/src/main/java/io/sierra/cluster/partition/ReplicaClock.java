package io.sierra.cluster.partition;

/** The time of a replica's current input, and the timeouts that apply, in milliseconds. */
final class ReplicaClock {
    /** A time that precedes all others, and can be subtracted without overflow. */
    static final long NEVER = Long.MIN_VALUE / 2;

    private final Times baseTimes;
    private Times times;
    private long now;

    ReplicaClock(Times times, long nowMillis) {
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

    Times times() {
        return times;
    }

    void setTimes(Times changed) {
        times = changed;
    }

    /** Returns how much the round-trip allowance is stretched: 0 unless responses are slow. */
    long extraRoundTripMillis() {
        return times.roundTrip() - baseTimes.roundTrip();
    }
}
