package io.sierra.storage.read;

import io.sierra.protocol.internal.Internal;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * Cooperative cancellation of long reads, through a scoped value that they poll between pages.
 * Interrupts cannot be used, because they would close files for all threads.
 */
public final class LongRead {
    private static final ScopedValue<BooleanSupplier> IS_ABANDONED = ScopedValue.newInstance();

    private LongRead() {}

    /** Thrown to end a read whose client no longer waits for the result. */
    public static final class AbandonedException extends IOException {
        private static final long serialVersionUID = 1;

        private AbandonedException() {
            super("the read was canceled because the client closed its side of the connection");
        }
    }

    /** Runs a read on this thread, with a condition that cancels the read if it takes long. */
    public static void run(BooleanSupplier isAbandoned, Runnable read) {
        ScopedValue.where(IS_ABANDONED, isAbandoned).run(read);
    }

    /** Returns true if this thread can run a long read without delaying other reads. */
    public static boolean hasOwnThread() {
        return Thread.currentThread().isVirtual() || IS_ABANDONED.isBound();
    }

    /** Returns true if this thread's read has been cancelled; false outside of {@link #run}. */
    public static boolean isAbandoned() {
        return IS_ABANDONED.isBound() && IS_ABANDONED.get().getAsBoolean();
    }

    /**
     * Lets other reads run between two slices of a read that cannot return early.
     *
     * @throws SharedThreads.InArchiveException on a shared thread, to move the read to another pool
     */
    @Internal
    @SuppressWarnings("ThreadPriorityCheck") // correctness does not rely on yield()
    public static void beginNextSlice() throws IOException {
        if (hasOwnThread()) {
            requireWanted();
            Thread.yield(); // virtual threads share their carriers, and are not preempted
        } else {
            SharedThreads.requireDedicatedThread();
        }
    }

    /** Throws if this thread's read {@link #isAbandoned}. */
    public static void requireWanted() throws AbandonedException {
        if (isAbandoned()) {
            throw new AbandonedException();
        }
    }
}
