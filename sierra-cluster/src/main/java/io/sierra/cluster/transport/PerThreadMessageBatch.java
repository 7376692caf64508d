package io.sierra.cluster.transport;

import java.util.ArrayList;
import java.util.List;

/**
 * Batches the messages that a thread sends in one iteration of its event loop into one frame per
 * destination node, which saves system calls and wake-ups. The thread writes the frame itself if
 * that cannot block. A thread that has not begun a batch sends each message immediately.
 */
public final class PerThreadMessageBatch {
    private static final ThreadLocal<PerThreadMessageBatch> OF_THREAD =
            ThreadLocal.withInitial(PerThreadMessageBatch::new);

    /** Links with messages that wait for the next flush. */
    private final List<PeerLink> links = new ArrayList<>();

    private boolean isOpen;

    private PerThreadMessageBatch() {}

    /** Starts batching on this thread; returns false if batching was already active. */
    public static boolean begin() {
        PerThreadMessageBatch round = OF_THREAD.get();
        boolean begins = !round.isOpen;
        round.isOpen = true;
        return begins;
    }

    /** Returns true if this thread is batching, in which case the next flush sends for the link. */
    static boolean keeps(PeerLink link) {
        PerThreadMessageBatch round = OF_THREAD.get();
        if (round.isOpen && !round.links.contains(link)) {
            round.links.add(link);
        }
        return round.isOpen;
    }

    /** For tests. */
    static boolean hasPendingMessages() {
        return !OF_THREAD.get().links.isEmpty();
    }

    /** Sends the batched messages, and continues batching. */
    public static void flush() {
        List<PeerLink> links = OF_THREAD.get().links;
        if (!links.isEmpty()) {
            links.forEach(PeerLink::push);
            links.clear();
        }
    }

    /** Sends the batched messages, and stops batching. */
    public static void end() {
        flush();
        OF_THREAD.get().isOpen = false;
    }
}
