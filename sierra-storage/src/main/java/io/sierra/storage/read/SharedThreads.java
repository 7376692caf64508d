package io.sierra.storage.read;

import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps threads that serve many readers out of the archive, which may be slow or hang. A read that
 * needs it ends there, and goes on in {@linkplain #newArchiveThreads threads for the archive}. So
 * does one that has to pass very many expired events.
 */
public final class SharedThreads {
    /** Reads of one kind that wait for the archive at a time. */
    private static final int ARCHIVE_THREADS = 16;

    private static final long IDLE_SECONDS = 10;
    private static final ScopedValue<Boolean> IS_SHARED = ScopedValue.newInstance();
    private static final ScopedValue.Carrier SHARED = ScopedValue.where(IS_SHARED, true);

    private SharedThreads() {}

    /** A read has come to an archived segment. Its visitor may have seen events before that. */
    public static final class InArchiveException extends IOException {
        private static final long serialVersionUID = 1;

        private InArchiveException() {
            super("the read requires cold storage");
        }

        /** Omits the stack trace: this is no failure. */
        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    /** Runs work whose reads end with an {@link InArchiveException} before the archive. */
    public static void run(Runnable work) {
        SHARED.run(work);
    }

    /** The same for work with a result. */
    public static <T extends @Nullable Object, X extends Throwable> T call(
            ScopedValue.CallableOp<T, X> work) throws X {
        return SHARED.call(work);
    }

    /** To be called before an archived segment is read, or other work that may take as long. */
    static void requireNone() throws InArchiveException {
        if (IS_SHARED.isBound()) {
            throw new InArchiveException();
        }
    }

    /**
     * Threads that exist only while they have work. They are not virtual: a wait for a page of a
     * mapped file would keep the carrier from all other virtual threads.
     *
     * @param maxWaiting tasks; further ones are rejected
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
