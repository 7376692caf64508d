package io.sierra.storage.concurrent;

import java.util.ArrayList;
import java.util.List;

/**
 * Defers the signals of an event loop to the end of its iteration. The loop then wakes each writer
 * thread once, and sends one frame to each node, however many requests it has handled.
 */
public final class PerThreadBatch {
    private static final ThreadLocal<PerThreadBatch> OF_THREAD =
            ThreadLocal.withInitial(PerThreadBatch::new);

    private final List<Runnable> signals = new ArrayList<>();
    private boolean isOpen;

    private PerThreadBatch() {}

    /** Starts batching on this thread; returns false if batching was already active. */
    public static boolean begin() {
        PerThreadBatch batch = OF_THREAD.get();
        boolean begins = !batch.isOpen;
        batch.isOpen = true;
        return begins;
    }

    /**
     * Makes the next flush run a signal once, however often it is deferred. Returns false if this
     * thread is not batching, in which case the caller must run the signal itself.
     */
    public static boolean defer(Runnable signal) {
        PerThreadBatch batch = OF_THREAD.get();
        if (batch.isOpen && !batch.signals.contains(signal)) {
            batch.signals.add(signal);
        }
        return batch.isOpen;
    }

    /** Returns true if this thread has deferred a signal since its last flush. */
    public static boolean hasDeferredSignals() {
        return !OF_THREAD.get().signals.isEmpty();
    }

    /** Runs the deferred signals, and continues batching. Call this before the thread blocks. */
    public static void flush() {
        List<Runnable> signals = OF_THREAD.get().signals;
        while (!signals.isEmpty()) {
            signals.removeLast().run(); // after an exception, the next flush runs the others
        }
    }

    /** Runs the deferred signals, and stops batching. */
    public static void end() {
        OF_THREAD.get().isOpen = false;
        flush();
    }
}
