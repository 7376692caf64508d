package io.sierra.storage.read;

import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * Ends reads that nobody waits for any more. A long read asks between its parts, through however
 * many readers it has come. Its thread must not be interrupted: that would close files for all.
 */
public final class LongRead {
    private static final ScopedValue<BooleanSupplier> IS_ABANDONED = ScopedValue.newInstance();

    private LongRead() {}

    /** End of a read that nobody waits for. */
    public static final class AbandonedException extends IOException {
        private static final long serialVersionUID = 1;

        private AbandonedException() {
            super("the read was canceled because the client closed its side of the connection");
        }
    }

    /** Carries a read out on this thread; if it is long, it ends once it is abandoned. */
    public static void run(BooleanSupplier isAbandoned, Runnable read) {
        ScopedValue.where(IS_ABANDONED, isAbandoned).run(read);
    }

    /** Whether this thread may spend long on one read: it holds up no others. */
    public static boolean hasOwnThread() {
        return Thread.currentThread().isVirtual() || IS_ABANDONED.isBound();
    }

    /** Whether nobody waits for the read of this thread; never outside of {@link #run}. */
    public static boolean isAbandoned() {
        return IS_ABANDONED.isBound() && IS_ABANDONED.get().getAsBoolean();
    }

    /** Throws if the read of this thread {@link #isAbandoned}. */
    public static void requireWanted() throws AbandonedException {
        if (isAbandoned()) {
            throw new AbandonedException();
        }
    }
}
