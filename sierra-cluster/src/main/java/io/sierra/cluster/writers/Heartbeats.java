package io.sierra.cluster.writers;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.routing.Sender;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntConsumer;

/**
 * Detects nodes that pause or have gone. Idle leaders are silent for longer than followers should
 * wait for a lost leader, so each node sends a heartbeat a few times a second, once for all
 * partitions.
 */
final class Heartbeats {
    private static final long SIGN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Silence after which a node is suspected; followers wait as long for a busy leader. */
    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    /** Marks a node that has been silent for a while, instead of a time. */
    private static final long SILENT = 0;

    /** Marks a node whose process has ended, instead of a time. */
    private static final long ENDED = 1;

    private final Sender sender;
    private final IntConsumer onSilent;

    /** Time of each node's last message, or {@link #SILENT} or {@link #ENDED}. */
    private final AtomicLongArray heardNanos;

    private long lastSignNanos;

    /**
     * Begins with nothing heard.
     *
     * @param onSilent receives a silent node once, and again only if it was heard in between
     */
    Heartbeats(int maxNodes, Sender sender, IntConsumer onSilent) {
        this.sender = sender;
        this.onSilent = onSilent;
        this.heardNanos = new AtomicLongArray(maxNodes);
    }

    /** Notes a message of a node. Any thread. */
    void onMessage(int node, long nowNanos) {
        heardNanos.lazySet(node, isTime(nowNanos) ? nowNanos : ENDED + 1);
    }

    private static boolean isTime(long nanos) {
        return nanos != SILENT && nanos != ENDED;
    }

    /**
     * Handles the end of a connection. If the node was heard until then, its process has ended: one
     * that is frozen or cut off is silent before. Any thread.
     */
    void onGone(int node) {
        heardNanos.getAndUpdate(node, heard -> heard == SILENT ? SILENT : ENDED);
    }

    /** Whether a node was heard lately. Any thread. */
    boolean isHeard(int node) {
        return isTime(heardNanos.get(node));
    }

    /** Whether the last message of a node came after this time, and lately. Any thread. */
    boolean isHeardSince(int node, long nanos) {
        long heard = heardNanos.get(node);
        return isTime(heard) && heard - nanos > 0;
    }

    /** Whether the process of a node has ended, so that no other node hears it either. */
    boolean hasEnded(int node) {
        return heardNanos.get(node) == ENDED;
    }

    /**
     * Sends heartbeats that are due, and reports nodes that are silent.
     *
     * @param others nodes that are up, as far as known
     * @param isTold whether to send heartbeats: earlier versions do not understand them
     */
    void onTick(long nowNanos, Iterable<Integer> others, boolean isTold) {
        boolean isDue = isTold && nowNanos - lastSignNanos >= SIGN_NANOS;
        if (isDue) {
            lastSignNanos = nowNanos;
        }
        for (int node : others) {
            if (isDue) {
                var _ = sender.send(node, new byte[] {MessageKinds.HEARTBEAT});
            }
            long heard = heardNanos.get(node);
            if (isTime(heard)
                    && nowNanos - heard > SILENCE_NANOS
                    && heardNanos.compareAndSet(node, heard, SILENT)) {
                onSilent.accept(node);
            }
        }
    }
}
