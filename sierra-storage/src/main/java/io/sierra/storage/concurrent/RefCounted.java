package io.sierra.storage.concurrent;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * A reference count that lets an object be released after its last use. This is a superclass rather
 * than a field, to save one memory indirection per use.
 */
public abstract class RefCounted {
    private static final AtomicIntegerFieldUpdater<RefCounted> COUNT =
            AtomicIntegerFieldUpdater.newUpdater(RefCounted.class, "references");

    @Published private volatile int references;

    /** Starts with the given number of references, which must be at least 1. */
    protected RefCounted(int references) {
        this.references = references;
    }

    /** Acquires a reference. Returns false if the last reference has already been released. */
    public final boolean tryRetain() {
        int expected = references;
        while (expected > 0) {
            if (COUNT.compareAndSet(this, expected, expected + 1)) {
                return true;
            }
            expected = references;
        }
        return false;
    }

    /** Releases a reference. Returns true if it was the last reference. */
    protected final boolean releaseReference() {
        return COUNT.decrementAndGet(this) == 0;
    }

    protected final int references() {
        return references;
    }
}
