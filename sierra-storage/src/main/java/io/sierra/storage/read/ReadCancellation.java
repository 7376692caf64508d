package io.sierra.storage.read;

import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * Cancels a long read whose client no longer waits for the result. The read polls a scoped value
 * between pages. Interrupts cannot be used, because they would close files for all threads.
 */
public final class ReadCancellation {
    private static final ScopedValue<BooleanSupplier> IS_ABANDONED = ScopedValue.newInstance();

    private ReadCancellation() {}

    /** Thrown to end a read whose client no longer waits for the result. */
    public static final class AbandonedException extends IOException {
        private AbandonedException() {
            super("the read was canceled because the client closed its side of the connection");
        }
    }

    /** Runs a read on this thread, with a condition that cancels the read if it takes long. */
    public static void run(BooleanSupplier isAbandoned, Runnable read) {
        ScopedValue.where(IS_ABANDONED, isAbandoned).run(read);
    }

    /** Returns true if this thread can run a long read without delaying other reads. */
    public static boolean isOnDedicatedThread() {
        return Thread.currentThread().isVirtual() || IS_ABANDONED.isBound();
    }

    /** Returns true if this thread's read has been cancelled; false outside of {@link #run}. */
    public static boolean isCancelled() {
        return IS_ABANDONED.isBound() && IS_ABANDONED.get().getAsBoolean();
    }

    /**
     * Lets other reads run between two slices of a read that cannot return early.
     *
     * @throws ReaderPoolGuard.InArchiveException on a shared thread, to move the read to another
     *     pool
     */
    @SuppressWarnings("ThreadPriorityCheck") // correctness does not rely on yield()
    public static void yieldToOtherReads() throws IOException {
        if (isOnDedicatedThread()) {
            throwIfCancelled();
            Thread.yield(); // virtual threads share their carriers, and are not preempted
        } else {
            ReaderPoolGuard.requireDedicatedThread();
        }
    }

    /** Throws if this thread's read {@link #isCancelled}. */
    public static void throwIfCancelled() throws AbandonedException {
        if (isCancelled()) {
            throw new AbandonedException();
        }
    }
}
