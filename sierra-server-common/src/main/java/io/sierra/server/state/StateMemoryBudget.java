package io.sierra.server.state;

import io.sierra.storage.resources.HeapBudgetPlan;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * The memory limit for state that clients create and that outlives their connections, such as
 * consumer groups. The state may use half of {@code limits.memory_bytes}, and connection buffers
 * may use whatever the state does not. Thread-safe; no method blocks.
 */
public final class StateMemoryBudget {
    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final List<LongConsumer> caches = new CopyOnWriteArrayList<>();

    /** Creates the budget of a server whose {@code limits.memory_bytes} is {@code memoryBytes}. */
    public StateMemoryBudget(long memoryBytes) {
        this.limitBytes = HeapBudgetPlan.serverStateLimitBytes(memoryBytes);
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** Returns the reserved bytes, which may exceed the limit after {@link #forceReserve}. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** Reserves memory, evicting cached state if necessary. Returns false if there is no room. */
    public boolean tryReserve(long bytes) {
        if (tryReserveWithin(bytes, limitBytes)) {
            return true;
        }
        if (bytes > limitBytes) {
            return false;
        }
        evictDownTo(limitBytes - bytes);
        return tryReserveWithin(bytes, limitBytes);
    }

    /** Shrinks the caches until at most {@code maxUsedBytes} are in use, if that is possible. */
    public void evictDownTo(long maxUsedBytes) {
        caches.forEach(cache -> cache.accept(maxUsedBytes));
    }

    /** Reserves memory if the total then is at most {@code maxUsedBytes}. Evicts nothing. */
    public boolean tryReserveWithin(long bytes, long maxUsedBytes) {
        for (long used = usedBytes.get(); bytes <= maxUsedBytes - used; used = usedBytes.get()) {
            if (usedBytes.compareAndSet(used, used + bytes)) {
                return true;
            }
        }
        return false;
    }

    /** Reserves memory regardless of the limit, for state that is already committed. */
    public void forceReserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    /**
     * Registers a cache that {@link #tryReserve} may shrink.
     *
     * @param evictDownTo releases memory until {@link #usedBytes} is at most its argument, if
     *     possible; called on any thread, and must not block
     */
    public void addCache(LongConsumer evictDownTo) {
        caches.add(evictDownTo);
    }

    /**
     * Returns the text of the {@code OOM} error for a rejected reservation.
     *
     * @param what the state that does not fit, such as "another consumer"
     */
    public String outOfMemoryError(String what) {
        return outOfMemoryError(
                what,
                "acknowledge pending entries, or delete unused consumers, groups or policies");
    }

    /** Like {@link #outOfMemoryError(String)}, with specific advice on how to free memory. */
    public String outOfMemoryError(String what, String remedy) {
        return ("OOM not enough memory for %s: server state is limited to %d bytes, half of"
                        + " limits.memory_bytes; %s")
                .formatted(what, limitBytes, remedy);
    }
}
