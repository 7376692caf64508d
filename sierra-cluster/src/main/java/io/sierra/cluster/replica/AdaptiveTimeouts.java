package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Times;

/**
 * Stretches the replication timeouts of one bucket thread while messages are slow. With fixed
 * timeouts, overloaded nodes repeat elections and heartbeats, which prolongs the overload. The
 * detection of a dead node is not affected. Not thread-safe.
 */
final class AdaptiveTimeouts {
    private static final long PERIOD_MILLIS = 500;
    private static final int MAX_FACTOR = 16;

    /** A period without samples lasts this long, because slow responses may be on their way. */
    private static final long QUIET_PERIOD_MILLIS = 5_000;

    private final Times base;
    private int factor = 1;
    private long periodStart;
    private long totalMillis;
    private int samples;

    AdaptiveTimeouts(Times base, long nowMillis) {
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

    /** Adapts the timeouts at most once per period; returns true after a change. */
    boolean update(long nowMillis) {
        if (nowMillis - periodStart < (samples == 0 ? QUIET_PERIOD_MILLIS : PERIOD_MILLIS)) {
            return false;
        }
        long mean = totalMillis / Math.max(1, samples);
        long allowance = factor * base.heartbeat();
        int before = factor;
        if (mean > allowance) {
            factor = Math.min((mean > 2 * allowance ? 4 : 2) * factor, MAX_FACTOR);
        } else if (mean < allowance / 4) {
            factor = Math.max(factor / 2, 1);
        }
        periodStart = nowMillis;
        totalMillis = 0;
        samples = 0;
        return factor != before;
    }

    Times times() {
        return new Times(
                Math.min(base.heartbeat() * factor, base.idleHeartbeat()),
                base.idleHeartbeat(),
                base.election() * factor,
                base.roundTrip() * factor,
                base.handOverWait());
    }
}
