package io.sierra.storage.concurrent;

import java.util.concurrent.atomic.AtomicLong;

/** A single-writer counter that any thread may read. It avoids the cost of atomic updates. */
public final class Counter {
    private final AtomicLong value = new AtomicLong();

    /** Adds a positive or negative difference. Only the owning thread may call this. */
    public void add(long difference) {
        value.setRelease(value.getPlain() + difference);
    }

    /** Returns the value, which may be slightly stale. */
    public long get() {
        return value.getAcquire();
    }
}
