package io.sierra.cluster.health;

import io.sierra.cluster.health.Heartbeat.Timestamps;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how far the wall clocks of other nodes differ from this node's, from the {@link
 * Timestamps} in their heartbeats. A "stopwatch" is a node's monotonic clock.
 *
 * <p>The sender read its wall clock between {@code echoedNanos} and the heartbeat's arrival.
 * Network delays and pauses widen that interval, so only the smallest possible offset is reported.
 */
public final class ClockSkewEstimator {
    /** Longest round trip that still gives a useful estimate. */
    private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final InstantSource clock;
    private final LongSupplier nanoTime;

    /** Random monotonic clock offset, so that times echoed to an earlier process are ignored. */
    private final long origin;

    private final AtomicReferenceArray<@Nullable ReceivedHeartbeat> lastHeartbeats;

    /** A heartbeat's send and arrival times, and the sender's minimum clock offset if known. */
    private record ReceivedHeartbeat(long sent, long at, @Nullable Long aheadMillis) {}

    public ClockSkewEstimator(
            int maxNodes, InstantSource clock, LongSupplier nanoTime, long origin) {
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.origin = origin;
        this.lastHeartbeats = new AtomicReferenceArray<>(maxNodes);
    }

    private long stopwatch() {
        return nanoTime.getAsLong() + origin;
    }

    public Timestamps timestampsFor(int node) {
        long now = stopwatch(); // the receiver relies on this preceding the wall clock read
        ReceivedHeartbeat last = lastHeartbeats.get(node);
        return new Timestamps(now, last == null ? 0 : last.sent + now - last.at, clock.millis());
    }

    /** Updates the sender's clock offset from a heartbeat. Thread-safe. */
    public void onHeartbeat(int node, Timestamps times) {
        long leastAhead = times.clockMillis() - clock.millis();
        long now = stopwatch(); // must follow the wall clock read
        long elapsed = now - times.echoedNanos();
        Long ahead =
                elapsed < 0 || elapsed > MAX_NANOS
                        ? clockSkewMillis(node)
                        : (Long) smallestOffset(leastAhead, elapsed);
        lastHeartbeats.set(node, new ReceivedHeartbeat(times.sentNanos(), now, ahead));
    }

    /**
     * Returns the longest time that can have passed since a heartbeat was sent, or {@link
     * Long#MAX_VALUE} if its sender has not heard this process.
     */
    public long maxAgeNanos(Timestamps times) {
        long elapsed = stopwatch() - times.echoedNanos();
        return elapsed < 0 || elapsed > MAX_NANOS ? Long.MAX_VALUE : elapsed;
    }

    /** Returns the offset closest to 0 that is consistent with the measurement. */
    private static long smallestOffset(long leastMillis, long elapsedNanos) {
        long mostMillis = leastMillis + TimeUnit.NANOSECONDS.toMillis(elapsedNanos) + 1;
        return leastMillis > 0 ? leastMillis : Math.min(mostMillis, 0);
    }

    /** Like {@link #clockSkewMillis}, but null unless the node's last heartbeat is recent. */
    public @Nullable Long recentClockSkewMillis(int node, long maxAgeMillis) {
        ReceivedHeartbeat last = lastHeartbeats.get(node);
        return last == null || stopwatch() - last.at > TimeUnit.MILLISECONDS.toNanos(maxAgeMillis)
                ? null
                : last.aheadMillis;
    }

    /** Returns how far a node's clock is at least ahead (negative: behind); null if unknown. */
    public @Nullable Long clockSkewMillis(int node) {
        ReceivedHeartbeat last = lastHeartbeats.get(node);
        return last == null ? null : last.aheadMillis;
    }
}
