package io.sierra.server.cli;

/**
 * Divides the maximum heap among caches, indexes and connections. Running out of heap ends the
 * process, so all that grows with requests has a budget, and the budgets total less than the heap.
 */
record HeapBudget(long bytes) {
    /** In-memory indexes may use a quarter of the heap. */
    private static final int INDEX_DIVISOR = 4;

    /** The cache of latest stream versions may use a sixteenth of the heap. */
    private static final int CACHE_DIVISOR = 16;

    /** The part of the heap that indexes, connections and caches may use together. */
    private static final int BUDGETED_SIXTEENTHS = 13;

    /** The read cache gets at least this part of the heap beyond {@link #RESERVED_BYTES}. */
    private static final int MIN_READ_CACHE_DIVISOR = 32;

    /** Connections may use half of the heap, provided that {@link #RESERVED_BYTES} remain. */
    private static final int CLIENTS_DIVISOR = 2;

    /** Heap kept for the server itself, the other budgets of a small heap, and the collector. */
    private static final long RESERVED_BYTES = 80L << 20;

    /** Connections get at least an eighth of the heap, however small the heap is. */
    private static final int MIN_CLIENTS_DIVISOR = 8;

    /** Memory that a connection may use without a reservation, see {@code MemoryBudget}. */
    private static final int CONNECTION_BYTES = 16 << 10;

    /** A quarter of direct memory is withheld from connections. */
    private static final int RESERVED_DIRECT_DIVISOR = 4;

    private static final String NETTY_LIMIT = "io.netty.maxDirectMemory";

    static HeapBudget ofThisProcess() {
        return new HeapBudget(Runtime.getRuntime().maxMemory());
    }

    /**
     * Caps Netty's direct memory, which could otherwise grow to the size of the heap: clients that
     * do not read their replies must not starve disk writes. Call before any Netty class is loaded.
     */
    void limitNettyDirectMemory() {
        if (System.getProperty(NETTY_LIMIT) == null) {
            System.setProperty(NETTY_LIMIT, Long.toString(bytes - bytes / RESERVED_DIRECT_DIVISOR));
        }
    }

    long indexBytes() {
        return bytes / INDEX_DIVISOR;
    }

    /** Returns the configured cache size, reduced to fit the heap. */
    long cacheBytes(long configured) {
        return Math.min(configured, bytes / CACHE_DIVISOR);
    }

    /** Returns the configured size of the read cache, reduced to what the other budgets leave. */
    long readCacheBytes(long configured, long configuredClientBytes, long configuredCacheBytes) {
        long left =
                Math.min(bytes / 16 * BUDGETED_SIXTEENTHS, bytes - RESERVED_BYTES)
                        - indexBytes()
                        - clientBytes(configuredClientBytes)
                        - cacheBytes(configuredCacheBytes);
        long least = (bytes - RESERVED_BYTES) / MIN_READ_CACHE_DIVISOR;
        return Math.clamp(Math.max(left, least), 0, configured);
    }

    /** Returns the configured memory limit for all connections, reduced to fit the heap. */
    long clientBytes(long configured) {
        long share = Math.min(bytes / CLIENTS_DIVISOR, bytes - RESERVED_BYTES);
        return Math.min(configured, Math.max(share, bytes / MIN_CLIENTS_DIVISOR));
    }

    /** Returns the configured connection limit, reduced to fit the connections' heap budget. */
    int connections(int configured) {
        return Math.clamp(clientBytes(Long.MAX_VALUE) / CONNECTION_BYTES, 1, configured);
    }
}
