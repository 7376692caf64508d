package io.sierra.storage.concurrent;

import org.jspecify.annotations.Nullable;

/** Checks thread confinement, for use in {@code assert owner.isCurrentThread()}. */
public final class Owner {
    @Published private volatile @Nullable Thread thread;

    /** Returns true on the owning thread, which is the first caller after {@link #handOver}. */
    public boolean isCurrentThread() {
        Thread current = Thread.currentThread();
        if (thread == null) {
            thread = current;
        }
        return thread == current;
    }

    /** Transfers ownership to the next thread that calls {@link #isCurrentThread}. */
    public void handOver() {
        thread = null;
    }
}
