package io.sierra.storage.read;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the shared pool of reader threads from blocking on cold storage, which may be slow or hang.
 * On such a thread, a read that needs cold storage, or has to skip very many expired events, throws
 * and is continued in a {@link ColdReadPool}.
 */
public final class ReaderPoolGuard {
    private static final ScopedValue<Boolean> IS_SHARED = ScopedValue.newInstance();
    private static final ScopedValue.Carrier SHARED = ScopedValue.where(IS_SHARED, true);

    private ReaderPoolGuard() {}

    /** Aborts a read that reached cold storage. Its visitor may already have received events. */
    public static final class InArchiveException extends IOException {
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
    public static void runWithoutColdStorage(Runnable work) {
        SHARED.run(work);
    }

    /** Like {@link #runWithoutColdStorage}, for work that returns a result. */
    public static <T extends @Nullable Object, X extends Throwable> T callWithoutColdStorage(
            ScopedValue.CallableOp<T, X> work) throws X {
        return SHARED.call(work);
    }

    /** Throws on a shared thread. Call before reading cold storage or doing similarly slow work. */
    static void requireDedicatedThread() throws InArchiveException {
        if (IS_SHARED.isBound()) {
            throw new InArchiveException();
        }
    }
}
