package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prefetches and buffers the events of many remote partitions with batched requests, while a reply
 * to a client is built, or several consecutive replies. For whatever is missing here, the reader
 * sends an ordinary request, which also handles failures. Not thread-safe.
 */
final class PrefetchedScans {
    /** Each further batch from a node asks for this many times more events. */
    private static final int GROWTH = 8;

    private static final long MAX_EVENTS = 1 << 16;

    /** The heap that a {@link Chunk} takes without its events. */
    private static final int CHUNK_BYTES = 112;

    private final RemoteReadClient others;
    private Map<Integer, Buffer> buffers = new HashMap<>();
    private final Map<Integer, Long> eventsByNode = new HashMap<>();
    private long bytesLeft;
    private IndexQuery query = IndexQuery.ALL;

    /** Consecutive events of a partition, which include the events of a query. */
    private record Chunk(byte[] events, long next, IndexQuery query) {
        boolean endsBefore(long sequence) {
            return next != ScanRange.NO_MORE && next <= sequence;
        }

        boolean serves(ReadRequest.PartitionEvents request) {
            return query.matchesAll()
                    || (query.covers(request.query())
                            && !new EventPage(ByteBuffer.wrap(events))
                                    .skipsAcross(request.range().first()));
        }
    }

    private static final class Buffer {
        final PartitionScan scan;
        final int node;

        /** Consecutive chunks, by the sequence at which they start. */
        final NavigableMap<Long, Chunk> chunks = new TreeMap<>();

        /** Where the next batch continues; {@code NO_MORE} if batches cannot provide more. */
        long next;

        long lastNanos;
        long heapBytes;

        Buffer(PartitionScan scan, int node) {
            this.scan = scan;
            this.node = node;
            this.next = scan.range().first();
        }

        void add(Chunk chunk) {
            chunks.put(next, chunk);
            heapBytes += CHUNK_BYTES + chunk.events.length;
            next = chunk.next == next ? ScanRange.NO_MORE : chunk.next;
        }

        @Nullable Chunk chunkAt(long sequence) {
            Map.Entry<Long, Chunk> found = chunks.floorEntry(sequence);
            Chunk chunk = found == null ? null : found.getValue();
            return chunk == null || chunk.endsBefore(sequence) ? null : chunk;
        }

        /** A new tombstone changes the watermark, so the same watermark means the same events. */
        boolean isContinuedBy(PartitionScan later) {
            long first = later.range().first();
            return later.watermark() == scan.watermark()
                    && later.range().last() == scan.range().last()
                    && later.range().startMillis() == scan.range().startMillis()
                    && later.range().selection().equals(scan.range().selection())
                    && (first == next || chunkAt(first) != null);
        }

        void dropBefore(long sequence) {
            while (!chunks.isEmpty() && chunks.firstEntry().getValue().endsBefore(sequence)) {
                heapBytes -= CHUNK_BYTES + chunks.pollFirstEntry().getValue().events.length;
            }
        }
    }

    PrefetchedScans(RemoteReadClient others) {
        this.others = others;
    }

    boolean isEmpty() {
        return buffers.isEmpty();
    }

    /** Moves the contents to a new object, which another thread may use. */
    PrefetchedScans handOver() {
        PrefetchedScans successor = new PrefetchedScans(others);
        successor.buffers = buffers;
        successor.query = query;
        buffers = new HashMap<>();
        return successor;
    }

    /**
     * Replaces the contents with the start of the given scans, asking all nodes concurrently for
     * the scans that continue no buffer.
     */
    void fetch(List<PartitionScan> scans, double eventsPerScan, IndexQuery newQuery)
            throws IOException {
        Map<Integer, Buffer> earlier = newQuery.equals(query) && leavesRoom() ? buffers : Map.of();
        query = newQuery;
        buffers = new HashMap<>();
        eventsByNode.clear();
        bytesLeft = Share.PREFETCH_PER_FEED_PAGE.limitBytes();
        Set<Integer> nodesToAsk = new HashSet<>();
        for (PartitionScan scan : scans) {
            Buffer kept = earlier.get(scan.partitionId());
            if (kept != null && kept.isContinuedBy(scan)) {
                kept.dropBefore(scan.range().first());
                add(kept);
            } else {
                others.liveHolderOf(scan.partitionId())
                        .ifPresent(node -> {
                            add(new Buffer(scan, node));
                            nodesToAsk.add(node);
                        });
            }
        }
        eventsByNode.replaceAll((_, count) -> (long) Math.ceil(count * eventsPerScan));
        fetchFrom(nodesToAsk);
    }

    /** Returns false if keeping the buffers would leave too little heap for further batches. */
    private boolean leavesRoom() {
        return buffers.values().stream().mapToLong(buffer -> buffer.heapBytes).sum()
                <= Share.PREFETCH_PER_FEED_PAGE.limitBytes() / 2;
    }

    private void add(Buffer buffer) {
        buffers.put(buffer.scan.partitionId(), buffer);
        eventsByNode.merge(buffer.node, 1L, Long::sum);
        bytesLeft -= buffer.heapBytes;
    }

    private void fetchFrom(Set<Integer> nodes) throws IOException {
        Map<Integer, ReadRequest> requests = new HashMap<>();
        for (int node : nodes) {
            requests.put(
                    node,
                    new ReadRequest.ScanBatch(
                            unfinishedAt(node)
                                    .map(buffer ->
                                            new ReadRequest.TimedScan(
                                                    buffer.scan.startingAt(buffer.next),
                                                    buffer.lastNanos))
                                    .toList(),
                            eventsByNode.getOrDefault(node, 0L),
                            Math.clamp(
                                    bytesLeft / 2 / nodes.size(),
                                    1 << 10,
                                    ReadResponse.SMALL_BYTES),
                            query));
        }
        others.askConcurrently(requests)
                .forEach((node, response) -> {
                    if (response instanceof ReadResponse.Found found) {
                        bytesLeft -= found.events().remaining();
                        add(new MessageReader(found.events()));
                    } else {
                        unfinishedAt(node).forEach(buffer -> buffer.next = ScanRange.NO_MORE);
                    }
                });
    }

    private Stream<Buffer> unfinishedAt(int node) {
        return buffers.values().stream()
                .filter(buffer -> buffer.node == node && buffer.next != ScanRange.NO_MORE);
    }

    private void add(MessageReader in) {
        while (in.hasMore()) {
            Buffer buffer = Objects.requireNonNull(buffers.get(in.readVarInt()));
            long next = in.readVarLong();
            buffer.lastNanos = in.readVarLong();
            byte[] events = in.readBytes();
            boolean isComplete =
                    query.matchesAll() || !new EventPage(ByteBuffer.wrap(events)).hasSkipped();
            buffer.add(new Chunk(events, next, isComplete ? IndexQuery.ALL : query));
        }
    }

    /** Returns the response to a request, or null if the request must be sent. */
    ReadResponse.@Nullable Found answer(ReadRequest.PartitionEvents request) throws IOException {
        ScanRange range = request.range();
        Buffer buffer = buffers.get(request.part().partitionId());
        if (buffer == null
                || range.isBackwards()
                || request.count() == 0
                || range.last() > buffer.scan.range().last()
                || request.part().end() != buffer.scan.watermark()
                || range.startMillis() != buffer.scan.range().startMillis()
                || !range.selection().equals(buffer.scan.range().selection())) {
            return null;
        }
        if (range.first() == buffer.next && bytesLeft > 0) {
            query =
                    request.query().isOrderPreserved()
                            ? request.query()
                            : query; // a merge may narrow its query
            buffer.lastNanos = 0;
            eventsByNode.computeIfPresent(
                    buffer.node, (_, events) -> Math.min(GROWTH * events, MAX_EVENTS));
            fetchFrom(Set.of(buffer.node));
        }
        Chunk chunk = buffer.chunkAt(range.first());
        if (chunk == null || !chunk.serves(request)) {
            return null;
        }
        return new ReadResponse.Found(
                chunk.next > range.last() ? ScanRange.NO_MORE : chunk.next,
                new EventPage(ByteBuffer.wrap(chunk.events)).within(range),
                /* reservation= */ null);
    }

    /** Returns true if a sequence is buffered, or the next batch would start with it. */
    boolean covers(int partitionId, long sequence) {
        Buffer buffer = buffers.get(partitionId);
        return buffer != null
                && (sequence < buffer.next || (sequence == buffer.next && bytesLeft > 0));
    }
}
