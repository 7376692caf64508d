package io.sierra.storage.read;

import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the shared pool of reader threads from blocking on cold storage, which may be slow or hang.
 * On such a thread, a read that needs cold storage, or has to skip very many expired events, throws
 * and is continued on the {@linkplain #newArchiveThreads cold storage threads}.
 */
public final class ReaderPoolGuard {
    /** Maximum number of threads in one cold storage pool. */
    private static final int ARCHIVE_THREADS = 16;

    private static final long IDLE_SECONDS = 10;
    private static final ScopedValue<Boolean> IS_SHARED = ScopedValue.newInstance();
    private static final ScopedValue.Carrier SHARED = ScopedValue.where(IS_SHARED, true);

    private ReaderPoolGuard() {}

    /** Aborts a read that reached cold storage. Its visitor may already have received events. */
    public static final class InArchiveException extends IOException {
        private static final long serialVersionUID = 1;

        private InArchiveException() {
            super("the read requires cold storage");
        }

        /** Omits the stack trace, because this exception is control flow. */
        @Override
        @SuppressWarnings("UnsynchronizedOverridesSynchronized") // accesses no state
        public Throwable fillInStackTrace() {
            return this;
        }
    }

    /** Runs work whose reads throw {@link InArchiveException} instead of using cold storage. */
    public static void run(Runnable work) {
        SHARED.run(work);
    }

    /** Like {@link #run}, for work that returns a result. */
    public static <T extends @Nullable Object, X extends Throwable> T call(
            ScopedValue.CallableOp<T, X> work) throws X {
        return SHARED.call(work);
    }

    /** Throws on a shared thread. Call before reading cold storage or doing similarly slow work. */
    static void requireDedicatedThread() throws InArchiveException {
        if (IS_SHARED.isBound()) {
            throw new InArchiveException();
        }
    }

    /**
     * Creates a pool for cold storage reads, whose idle threads exit. It uses platform threads,
     * because a page fault in a mapped file would pin a virtual thread's carrier.
     *
     * @param maxWaiting queue capacity; further tasks are rejected
     */
    public static ExecutorService newArchiveThreads(ThreadFactory factory, int maxWaiting) {
        ThreadPoolExecutor threads =
                new ThreadPoolExecutor(
                        ARCHIVE_THREADS,
                        ARCHIVE_THREADS,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(maxWaiting),
                        factory);
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }
}
