package io.sierra.server.cli;

import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.resources.HeapBudgetPlan.Share;

/**
 * Reduces the configured cache sizes, client memory and connection limit so that they fit into the
 * JVM's heap, as the {@link HeapBudgetPlan} divides it.
 */
record HeapSettingsLimiter(HeapBudgetPlan plan) {
    /** Memory that a connection may use without a reservation, see {@code MemoryBudget}. */
    private static final int CONNECTION_BYTES = 16 << 10;

    /** A quarter of direct memory is withheld from connections. */
    private static final int RESERVED_DIRECT_DIVISOR = 4;

    private static final String NETTY_LIMIT = "io.netty.maxDirectMemory";

    static HeapSettingsLimiter ofThisProcess() {
        return new HeapSettingsLimiter(HeapBudgetPlan.CURRENT);
    }

    long bytes() {
        return plan.heapBytes();
    }

    /**
     * Caps Netty's direct memory, which could otherwise grow to the size of the heap: clients that
     * do not read their replies must not starve disk writes. Call before any Netty class is loaded.
     */
    void limitNettyDirectMemory() {
        if (System.getProperty(NETTY_LIMIT) == null) {
            System.setProperty(
                    NETTY_LIMIT, Long.toString(bytes() - bytes() / RESERVED_DIRECT_DIVISOR));
        }
    }

    long indexBytes() {
        return plan.limitBytes(Share.INDEXES);
    }

    /** Returns the configured cache size, reduced to fit the heap. */
    long cacheBytes(long configured) {
        return Math.min(configured, plan.ceilingBytes(Share.STREAM_VERSIONS));
    }

    /** Enters the settings into the plan, and returns the resulting size of the read cache. */
    long configure(long readCacheBytes, long clientBytes, long cacheBytes) {
        plan.setLimit(Share.READ_CACHE, readCacheBytes);
        plan.setLimit(Share.CLIENTS, clientBytes);
        plan.setLimit(Share.STREAM_VERSIONS, cacheBytes);
        return plan.limitBytes(Share.READ_CACHE);
    }

    /** Returns the configured memory limit for all connections, reduced to fit the heap. */
    long clientBytes(long configured) {
        return Math.min(configured, plan.ceilingBytes(Share.CLIENTS));
    }

    /** Returns the configured connection limit, reduced to fit the connections' heap budget. */
    int connections(int configured) {
        return Math.clamp(clientBytes(Long.MAX_VALUE) / CONNECTION_BYTES, 1, configured);
    }
}
