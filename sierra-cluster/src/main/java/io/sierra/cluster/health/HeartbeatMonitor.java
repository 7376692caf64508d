package io.sierra.cluster.health;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;

/**
 * Failure detector for nodes. Idle leaders send too rarely for followers to detect a failure in
 * time, so each node sends a few heartbeats per second that cover all its partitions.
 */
public final class HeartbeatMonitor {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Silence after which a node is suspected; equals the election timeout for a busy leader. */
    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    private static final long OVERLOADED_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Sentinel in {@link #heardNanos} for a node that has timed out. */
    private static final long SILENT = 0;

    /** Sentinel in {@link #heardNanos} for a node whose process has exited. */
    private static final long ENDED = 1;

    private final IntConsumer sendHeartbeat;
    private final IntConsumer onSilent;

    /** Time of each node's last message, or {@link #SILENT} or {@link #ENDED}. */
    private final AtomicLongArray heardNanos;

    private boolean hasSent;
    private long lastSentNanos;
    private IntPredicate isOverloaded = _ -> false;

    /** Creates a monitor that calls {@code onSilent} once each time that a node falls silent. */
    public HeartbeatMonitor(int maxNodes, IntConsumer sendHeartbeat, IntConsumer onSilent) {
        this.sendHeartbeat = sendHeartbeat;
        this.onSilent = onSilent;
        this.heardNanos = new AtomicLongArray(maxNodes);
    }

    /** Allows a longer silence of the nodes that match. Call before the first tick. */
    public void extendTimeoutFor(IntPredicate overloaded) {
        isOverloaded = overloaded;
    }

    /** Records the arrival of a message from a node. Thread-safe. */
    public void onMessage(int node, long nowNanos) {
        heardNanos.lazySet(node, isTime(nowNanos) ? nowNanos : ENDED + 1);
    }

    private static boolean isTime(long nanos) {
        return nanos != SILENT && nanos != ENDED;
    }

    /**
     * Handles a closed connection. If the node was responsive until now, its process has exited; a
     * frozen or partitioned node would have fallen silent first. Thread-safe.
     */
    public void onDisconnected(int node) {
        heardNanos.getAndUpdate(node, heard -> heard == SILENT ? SILENT : ENDED);
    }

    /** Returns true if a message from the node arrived recently. Thread-safe. */
    public boolean isReachable(int node) {
        return isTime(heardNanos.get(node));
    }

    /** Returns true if the node's last message is recent and after {@code nanos}. Thread-safe. */
    public boolean isReachableSince(int node, long nanos) {
        long heard = heardNanos.get(node);
        return isTime(heard) && heard - nanos > 0;
    }

    /** Returns true if the node's process has exited, so that no other node can reach it either. */
    boolean hasEnded(int node) {
        return heardNanos.get(node) == ENDED;
    }

    /** Reports silent nodes, and sends heartbeats if they are due; returns true if they were. */
    public boolean onTick(long nowNanos, Iterable<Integer> others) {
        boolean isDue = !hasSent || nowNanos - lastSentNanos >= INTERVAL_NANOS;
        if (isDue) {
            hasSent = true;
            lastSentNanos = nowNanos;
        }
        for (int node : others) {
            if (isDue) {
                sendHeartbeat.accept(node);
            }
            long heard = heardNanos.get(node);
            if (isTime(heard)
                    && nowNanos - heard
                            > (isOverloaded.test(node) ? OVERLOADED_SILENCE_NANOS : SILENCE_NANOS)
                    && heardNanos.compareAndSet(node, heard, SILENT)) {
                onSilent.accept(node);
            }
        }
        return isDue;
    }
}
