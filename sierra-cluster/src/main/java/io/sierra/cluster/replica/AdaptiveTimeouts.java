package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.storage.concurrent.Published;

/**
 * Lengthens the replication timeouts of the replicas on one writer thread while messages are slow.
 * With fixed timeouts, overloaded nodes repeat elections and heartbeats, which prolongs the
 * overload. Confined to that thread, except for {@link #isOverloaded}.
 */
final class AdaptiveTimeouts {
    private static final long PERIOD_MILLIS = 500;
    private static final int MAX_FACTOR = 16;

    /** Limits the effect of a single pause. */
    private static final int MAX_STEP = 4;

    private final ReplicationTimeouts base;
    @Published private volatile int factor = 1;
    private boolean isClusterOverloaded;
    private long periodStart;

    /** When the current factor was last set or needed. */
    private long lastSlowAtMillis;

    private long totalMillis;
    private int samples;

    AdaptiveTimeouts(ReplicationTimeouts base, long nowMillis) {
        this.base = base;
        this.periodStart = nowMillis;
    }

    /** Records a delay that says nothing about the round trip unless it is long. */
    void onDelay(long millis) {
        if (millis > base.heartbeat()) {
            onRoundTrip(millis);
        }
    }

    void onRoundTrip(long millis) {
        totalMillis += Math.clamp(millis, 0, MAX_FACTOR * base.heartbeat());
        samples++;
    }

    /** Adapts the timeouts once per period; returns true after a change. */
    boolean update(long nowMillis) {
        if (nowMillis - periodStart < PERIOD_MILLIS) {
            return false;
        }
        long mean = totalMillis / Math.max(1, samples);
        int before = factor;
        int next = before;
        while (mean > next * base.heartbeat() && next < Math.min(MAX_STEP * before, MAX_FACTOR)) {
            next *= 2;
        }
        factor = next;
        if (mean >= next * base.heartbeat() / 4) {
            lastSlowAtMillis = nowMillis;
        } else if (samples > 0
                || nowMillis - lastSlowAtMillis
                        >= factor * base.roundTrip()) { // responses may be on their way
            lastSlowAtMillis = nowMillis;
            factor = Math.max(next / 2, 1);
        }
        periodStart = nowMillis;
        totalMillis = 0;
        samples = 0;
        return factor != before;
    }

    /** Returns true if this thread measures severe delays. Thread-safe. */
    boolean isOverloaded() {
        return factor >= MAX_FACTOR / 2;
    }

    void setClusterOverloaded(boolean overloaded) {
        isClusterOverloaded = overloaded;
    }

    ReplicationTimeouts times() {
        if (isClusterOverloaded) { // all followers know, so even the heartbeats can be rare
            long roundTrip = base.roundTrip() * MAX_FACTOR;
            return new ReplicationTimeouts(
                    roundTrip,
                    2 * roundTrip,
                    base.election() * MAX_FACTOR,
                    roundTrip,
                    base.handOverWait());
        }
        return new ReplicationTimeouts(
                Math.min(base.heartbeat() * factor, base.idleHeartbeat()),
                base.idleHeartbeat(),
                base.election() * factor,
                base.roundTrip() * factor,
                base.handOverWait());
    }
}
