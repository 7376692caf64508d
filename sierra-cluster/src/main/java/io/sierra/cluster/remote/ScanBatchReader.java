package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import java.io.IOException;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Serves another node's request to scan many partitions at once ({@link ReadRequest.ScanBatch}),
 * always continuing the scan that is furthest behind in time. The response is a series of chunks: a
 * partition id, the sequence at which to continue, the time of the last event, and an {@link
 * EventPage}. A chunk that does not advance means that the partition needs a request of its own.
 */
final class ScanBatchReader implements EventVisitor {
    /** A larger event is worth a request of its own. */
    private static final int MAX_EVENT_BYTES = 32 << 10;

    /** The response ends after this time, which is well within the timeout of the request. */
    private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private final EventReader store;
    private final ReadRequest.ScanBatch batch;
    private final Predicate<PartitionScan> isAvailable;
    private final ScanSkipBudget skips = new ScanSkipBudget();
    private final ScanSkipPolicy policy;
    private MessageWriter chunk = new MessageWriter(0);
    private long eventsLeft;
    private long lastNanos;
    private long afterLastEvent;
    private int lengthAtLastEventBytes;
    private boolean hasRejected;

    ScanBatchReader(
            EventReader store, ReadRequest.ScanBatch batch, Predicate<PartitionScan> isAvailable) {
        this.store = store;
        this.batch = batch;
        this.isAvailable = isAvailable;
        this.policy = ScanSkipPolicy.of(batch.query(), this::onSkipped).withBudget(skips);
    }

    void writeTo(MessageWriter out) throws IOException {
        Queue<ReadRequest.TimedScan> queue =
                new PriorityQueue<>(Comparator.comparingLong(ReadRequest.TimedScan::nanos));
        queue.addAll(batch.scans());
        long step = 1 + batch.events() / (2L * queue.size());
        eventsLeft = batch.events() == 0 ? 0 : batch.events() + step * queue.size();
        long start = System.nanoTime();
        while (!queue.isEmpty()
                && (eventsLeft > 0 || queue.element().nanos() == 0)
                && out.lengthBytes() < batch.maxBytes()
                && System.nanoTime() - start < MAX_NANOS) {
            lastNanos = queue.element().nanos();
            PartitionScan scan = queue.remove().scan();
            long next = read(scan, lastNanos == 0 ? 1 : step);
            lastNanos = Math.max(1, lastNanos);
            out.writeVarLong(scan.partitionId())
                    .writeVarLong(next)
                    .writeVarLong(lastNanos)
                    .writeBytes(chunk.toBytes());
            boolean hasPaused =
                    skips.isExhausted() && ScanSkipBudget.hasRemoteScanPaused(afterLastEvent, next);
            if (next > scan.range().first() && !hasPaused) {
                queue.add(new ReadRequest.TimedScan(scan.startingAt(next), lastNanos));
            }
        }
    }

    private long read(PartitionScan scan, long count) throws IOException {
        chunk = new MessageWriter(0);
        afterLastEvent = scan.range().first();
        lengthAtLastEventBytes = 0;
        hasRejected = false;
        try {
            if (isAvailable.test(scan)) {
                long next =
                        store.scanPartition(
                                scan.partitionId(),
                                scan.range(),
                                count,
                                scan.watermark(),
                                policy,
                                this);
                if (isAvailable.test(scan)) {
                    return hasRejected ? endAtLastEvent() : next;
                }
            }
        } catch (ReaderPoolGuard.InArchiveException e) {
            throw e;
        } catch (IOException _) {
            // The partition's own request reports the error, or goes to another replica.
        }
        chunk = new MessageWriter(0);
        return scan.range().first();
    }

    /**
     * Drops what the chunk has passed after its last event. The requester would take such a gap for
     * a pause, and would end its page there, even within a transaction.
     */
    private long endAtLastEvent() {
        byte[] written = chunk.toBytes();
        chunk = new MessageWriter(lengthAtLastEventBytes);
        chunk.ensureCapacity(lengthAtLastEventBytes).put(written, 0, lengthAtLastEventBytes);
        return afterLastEvent;
    }

    private boolean onSkipped(long first, long end) {
        EventPage.writeSkipped(first, end, chunk);
        return true;
    }

    @Override
    public boolean onEvent(EventView event) {
        if (EventPage.lengthOf(event) > MAX_EVENT_BYTES) {
            hasRejected = true;
            return false;
        }
        EventPage.write(event, chunk);
        afterLastEvent = event.partitionSequence() + 1;
        lengthAtLastEventBytes = chunk.lengthBytes();
        eventsLeft--;
        lastNanos = event.timestampNanos();
        return chunk.lengthBytes() < batch.maxBytes() / (2 * batch.scans().size());
    }
}
