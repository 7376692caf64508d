package io.sierra.storage.resources;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Divides a server's heap into budgets (<i>shares</i>) for caches, indexes and requests. Running
 * out of heap ends the process, so everything that grows with requests has a share. The owner of a
 * share counts its bytes, and evicts, waits or rejects at the limit. Thread-safe.
 *
 * <p>The retained shares can all be full at once, and together fit into the heap. The transient
 * shares limit single kinds of work in progress, which use the rest of the heap.
 */
public final class HeapBudgetPlan {
    /** The plan of this process. */
    public static final HeapBudgetPlan CURRENT =
            new HeapBudgetPlan(Runtime.getRuntime().maxMemory());

    /** Heap kept for the server itself, the other shares of a small heap, and the collector. */
    private static final long RESERVED_BYTES = 80L << 20;

    /** The part of the heap for indexes, clients, stream versions and the read cache together. */
    private static final int BUDGETED_SIXTEENTHS = 13;

    /** The read cache starts with at least this part of the heap beyond the reserved bytes. */
    private static final int MIN_READ_CACHE_DIVISOR = 32;

    /** Clients get at least an eighth of the heap, however small the heap is. */
    private static final int MIN_CLIENTS_DIVISOR = 8;

    /** Whether a share stays in use while the server is idle. */
    public enum Kind {
        RETAINED,
        TRANSIENT
    }

    /** A use of the heap, with the divisor of the heap size and the bytes that limit it. */
    public enum Share {
        INDEXES(Kind.RETAINED, 4),
        /**
         * The newest chunk tables, deducted from {@link #INDEXES}. Cached results are soft
         * references.
         */
        SELECTION_INDEX(Kind.RETAINED, 64),
        STREAM_VERSIONS(Kind.RETAINED, 16),
        /** Gets what the large shares leave, and yields it to tombstones and deadlines. */
        READ_CACHE(Kind.RETAINED, 1),
        LARGE_TRANSACTIONS(Kind.RETAINED, 64),
        TOMBSTONES(Kind.RETAINED, 8),
        DEADLINES(Kind.RETAINED, 16),
        /** Consumer groups and policies, which may take half of {@link #CLIENTS}. */
        STATE(Kind.RETAINED, 4),
        PARKED_STREAMS(Kind.RETAINED, 32),
        DEFERRED_TRIMS(Kind.RETAINED, 50, 10_000_000),
        SLOW_LOG(Kind.RETAINED, 64),
        REPLICA_LOG_TAILS(Kind.RETAINED, 16, 64 << 20),
        /** Requests and replies, which are partly outside the heap. */
        CLIENTS(Kind.TRANSIENT, 2),
        REPLICA_MESSAGES(Kind.TRANSIENT, 16, 64 << 20),
        REPLICA_READ_AHEAD(Kind.TRANSIENT, 32, 64 << 20),
        REMOTE_RESPONSES(Kind.TRANSIENT, 4),
        OUTBOX_PER_NODE(Kind.TRANSIENT, 16, 16 << 20),
        /** Large messages from other nodes, which are entirely outside the heap. */
        RECEIVE_BUFFERS(Kind.TRANSIENT, 2),
        UNCOMMITTED_PER_PARTITION(Kind.TRANSIENT, 16, 8 << 20),
        EVENTS_PER_FEED_PAGE(Kind.TRANSIENT, 64, 8 << 20),
        PREFETCH_PER_FEED_PAGE(Kind.TRANSIENT, 64, 4 << 20),
        GROUPS_PER_COUNT(Kind.TRANSIENT, 16),
        INDEX_PER_SCAN(Kind.TRANSIENT, 4, 128 << 20);

        private final Kind kind;
        private final int divisor;
        private final long maxBytes;

        Share(Kind kind, int divisor) {
            this(kind, divisor, Long.MAX_VALUE);
        }

        Share(Kind kind, int divisor, long maxBytes) {
            this.kind = kind;
            this.divisor = divisor;
            this.maxBytes = maxBytes;
        }

        public Kind kind() {
            return kind;
        }

        public long limitBytes() {
            return CURRENT.limitBytes(this);
        }
    }

    private final long heapBytes;
    private final Map<Share, Long> settings = new ConcurrentHashMap<>();

    public HeapBudgetPlan(long heapBytes) {
        this.heapBytes = heapBytes;
    }

    /** Returns the heap size, for tools and embedded stores. Parts of a server use a share. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Limits a share to the value of its setting. Call at startup. */
    public void setLimit(Share share, long bytes) {
        settings.put(share, bytes);
    }

    public long limitBytes(Share share) {
        return Math.min(ceilingBytes(share), settings.getOrDefault(share, Long.MAX_VALUE));
    }

    /** Returns the most that the heap allows for a share, regardless of the share's setting. */
    public long ceilingBytes(Share share) {
        long part = Math.min(heapBytes / share.divisor, share.maxBytes);
        long unreserved = Math.max(0, heapBytes - RESERVED_BYTES);
        return switch (share) {
            case INDEXES -> part - limitBytes(Share.SELECTION_INDEX);
            case CLIENTS -> Math.clamp(unreserved, heapBytes / MIN_CLIENTS_DIVISOR, part);
            case STATE -> serverStateLimitBytes(limitBytes(Share.CLIENTS));
            case READ_CACHE -> {
                long budgeted = Math.min(heapBytes / 16 * BUDGETED_SIXTEENTHS, unreserved);
                long taken =
                        limitBytes(Share.INDEXES)
                                + limitBytes(Share.SELECTION_INDEX)
                                + limitBytes(Share.CLIENTS)
                                + limitBytes(Share.STREAM_VERSIONS);
                yield Math.max(budgeted - taken, unreserved / MIN_READ_CACHE_DIVISOR);
            }
            default -> part;
        };
    }

    /** Returns the part of the clients' share that server state may take. */
    public static long serverStateLimitBytes(long clientBytes) {
        return clientBytes / 2;
    }
}
