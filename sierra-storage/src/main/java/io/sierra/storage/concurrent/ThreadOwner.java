package io.sierra.storage.concurrent;

import org.jspecify.annotations.Nullable;

/**
 * Remembers which thread owns an object, so that {@code assert owner.isCurrentThread()} can check
 * thread confinement.
 */
public final class ThreadOwner {
    @Published private volatile @Nullable Thread thread;

    /**
     * Returns true on the owning thread, which is the first caller after {@link #releaseOwnership}.
     */
    public boolean isCurrentThread() {
        Thread current = Thread.currentThread();
        if (thread == null) {
            thread = current;
        }
        return thread == current;
    }

    /** Transfers ownership to the next thread that calls {@link #isCurrentThread}. */
    public void releaseOwnership() {
        thread = null;
    }
}
