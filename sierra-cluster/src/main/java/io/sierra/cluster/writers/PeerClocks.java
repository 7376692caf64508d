package io.sierra.cluster.writers;

import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares the clock of this node with those of the others. Each heartbeat carries three times,
 * after everything that earlier versions read:
 *
 * <pre>
 * size field
 *    8 sent      stopwatch of the sender
 *    8 answered  stopwatch of the receiver, as the sender knows it from the last heartbeat
 *    8 clock     of the sender, in milliseconds since the Unix epoch
 * </pre>
 *
 * <p>The sender has read its clock after {@code answered} and before the heartbeat came. The longer
 * that is, because the network is slow or a process has paused, the less is known of the
 * difference. Only the part that is certain counts.
 */
final class PeerClocks {
    static final int LENGTH = 3 * Long.BYTES;

    /** Maximum age of an answer: later ones say too little. */
    private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final InstantSource clock;
    private final LongSupplier nanoTime;

    /** Random, so that an answer to an earlier process of this node does not fit this one. */
    private final long origin;

    /** Last heartbeat of each node. */
    private final AtomicReferenceArray<@Nullable Heard> heard;

    /**
     * A heartbeat.
     *
     * @param at time of arrival by this node's stopwatch
     * @param aheadMillis least lead of the sender's clock; null if it is not known
     */
    private record Heard(long sent, long at, @Nullable Long aheadMillis) {}

    PeerClocks(int maxNodes, InstantSource clock, LongSupplier nanoTime, long origin) {
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.origin = origin;
        this.heard = new AtomicReferenceArray<>(maxNodes);
    }

    private long stopwatch() {
        return nanoTime.getAsLong() + origin;
    }

    /** Appends the times to a heartbeat for a node. */
    byte[] withTimes(int node, byte[] heartbeat) {
        long now = stopwatch(); // before the clock is read, as the receiver relies on
        Heard last = heard.get(node);
        return ByteBuffer.allocate(heartbeat.length + LENGTH)
                .put(heartbeat)
                .putLong(now)
                .putLong(last == null ? 0 : last.sent + now - last.at)
                .putLong(clock.millis())
                .array();
    }

    /** Handles a heartbeat. Any thread. */
    void onHeartbeat(int node, byte[] heartbeat) {
        if (heartbeat.length < LENGTH) { // of an earlier version
            heard.set(node, null);
            return;
        }
        ByteBuffer times = ByteBuffer.wrap(heartbeat, heartbeat.length - LENGTH, LENGTH);
        long sent = times.getLong();
        long answered = times.getLong();
        long leastAhead = times.getLong() - clock.millis();
        long now = stopwatch(); // after the clock was read
        long elapsed = now - answered;
        Long ahead =
                elapsed < 0 || elapsed > MAX_NANOS
                        ? aheadMillis(node)
                        : (Long) certain(leastAhead, elapsed);
        heard.set(node, new Heard(sent, now, ahead));
    }

    /** Possible difference that is nearest to 0. */
    private static long certain(long leastMillis, long elapsedNanos) {
        long mostMillis = leastMillis + TimeUnit.NANOSECONDS.toMillis(elapsedNanos) + 1;
        return leastMillis > 0 ? leastMillis : Math.min(mostMillis, 0);
    }

    /** Least lead of another node's clock over this one's; null if not known. */
    @Nullable Long aheadMillis(int node) {
        Heard last = heard.get(node);
        return last == null ? null : last.aheadMillis;
    }
}
