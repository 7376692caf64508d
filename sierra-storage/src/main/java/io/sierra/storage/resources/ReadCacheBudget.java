package io.sierra.storage.resources;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The size of a store's read cache, which shrinks while tombstones and deadlines need the heap. A
 * resize empties the cache, so the size changes only by large steps. Thread-safe.
 */
public final class ReadCacheBudget {
    /** The size stays within an eighth of the capacity of its target. */
    private static final int STEPS = 8;

    private record State(long capacity, long room, long displaced, long bytes) {
        State displace(long moreBytes) {
            long target = Math.clamp(room - displaced - moreBytes, 0, capacity);
            long step = Math.max(1, capacity / STEPS);
            long stepsDown = (capacity - target) / step;
            long resized = target == 0 ? 0 : capacity - stepsDown * step;
            // Growing later than shrinking keeps a steady load at a boundary from resizing.
            boolean resizes = resized < bytes || target - bytes > step / 2;
            return new State(capacity, room, displaced + moreBytes, resizes ? resized : bytes);
        }
    }

    private final AtomicReference<State> state = new AtomicReference<>(new State(0, 0, 0, 0));
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    /**
     * Sets the full size of the cache. Call before the cache is used.
     *
     * @param roomBytes the heap for the cache, tombstones and deadlines together
     */
    public void setCapacity(long bytes, long roomBytes) {
        state.updateAndGet(old ->
                new State(bytes, Math.max(bytes, roomBytes), old.displaced, bytes).displace(0));
    }

    /** Registers an action that frees the cache. It runs on any thread, and must not block. */
    public void addShrinkListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Records that tombstones or deadlines use more heap, or less if the argument is negative. */
    public void adjustReservedBytes(long moreBytes) {
        State old = state.getAndUpdate(current -> current.displace(moreBytes));
        if (old.displace(moreBytes).bytes < old.bytes) {
            listeners.forEach(Runnable::run);
        }
    }

    public long capacityBytes() {
        return Objects.requireNonNull(state.get()).bytes;
    }
}
