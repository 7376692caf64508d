package io.sierra.storage.bucket;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.Features;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the orders of a bucket, to erase events or to let them expire. Readers follow an
 * order at once ({@link Erasures}); the bytes go later, when several orders have come together
 * ({@link WaitingOrders}): a background thread writes each segment that has such events again
 * ({@link SegmentReplacer}).
 *
 * <pre>
 * step                                         after a crash
 * the new file is written and read again       a start deletes it
 * the catalogue notes the events that expire   noted again, unless they are gone
 * it takes the name of the old one             one of them is there, both are whole
 * a copy in the archive is deleted             its note is there, see {@link BucketArchive}
 * the segment's index is made again            the stale one leads to the segment
 * the catalogue takes the noted events off     the notes are there
 * erased.json notes the orders                 they are gone through again
 * </pre>
 *
 * <p>Damage stays as it is in the new file, and holds up only the orders whose events may be in it
 * ({@link EraseObstacles}).
 *
 * <p>On a full disk compaction starts without delay. While the disk lacks room for a whole segment,
 * the segment with the fewest survivors goes first ({@link CompactedSizes}).
 *
 * <p>Only confirmed orders change files. The methods are for any thread, except where they say
 * otherwise.
 */
final class Eraser implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Eraser.class);

    /** Pause between two looks at what is due. */
    private static final long LOOK_MILLIS = 1_000;

    private static final int NO_SEGMENT = -1;

    /** Free space below which a segment cannot grow without using the reserve. */
    private static final long MIN_FREE_BYTES =
            SegmentAllocator.RESERVED_BYTES + SegmentAllocator.STEP_BYTES;

    /**
     * Pending tombstones from which retention policies pause when half of the reserve is used up.
     */
    private static final int MAX_PENDING_IN_RESERVE = 1_000;

    private final int bucketId;
    private final BucketFiles files;
    private final BucketIndex index;
    private final BucketArchive archive;
    private final Supplier<Catalogue> catalogue;
    private final WaitingOrders waiting;
    private final OrderLookups lookups;
    private final BackgroundTask task;
    private final SegmentReplacer replacer;

    /** Partitions of the bucket; set before any order is known. */
    private List<Integer> partitionIds = List.of();

    /** Null between two batches. Background thread only. */
    private @Nullable EraseBatch underWay;

    /** Bucket's thread only. */
    private long lastLookMillis;

    @Published private volatile @Nullable EraseNotes notes;
    @Published private volatile int segmentsLeft;
    @Published private volatile int segmentToEnd = NO_SEGMENT;

    /** Bucket's thread only. */
    private final CompactionThrottle throttle = new CompactionThrottle();

    /** Free space on the disk at the last check. */
    @Published private volatile long usableBytes = Long.MAX_VALUE;

    /** Space that must be freed before the next segment can be compacted; 0 if there is enough. */
    @Published private volatile long missingBytes;

    /** Reason why the open segment cannot end yet. */
    @Published private volatile @Nullable String endProblem;

    /**
     * Begins without orders.
     *
     * @param catalogue asked for once there is work
     * @param damage reason why a partition is out of service, or null
     */
    Eraser(
            int bucketId,
            BucketFiles files,
            BucketIndex index,
            BucketArchive archive,
            Supplier<Catalogue> catalogue,
            Erasures hidden,
            Erasures confirmed,
            IntFunction<@Nullable String> damage) {
        this.bucketId = bucketId;
        this.files = files;
        this.index = index;
        this.archive = archive;
        this.catalogue = catalogue;
        this.waiting = new WaitingOrders(hidden, confirmed, files.eraseDelayMillis());
        this.lookups = new OrderLookups(index, damage);
        this.task =
                new BackgroundTask(
                        "compaction of bucket " + bucketId,
                        index.options().rebuilding(),
                        index.options(),
                        this::carryOutNext);
        this.replacer =
                new SegmentReplacer(
                        bucketId,
                        files,
                        archive,
                        catalogue,
                        lookups::isLastVersion,
                        task::isClosed);
    }

    /**
     * Finds the orders that a start has to go on with. A partition goes out of service if one of
     * them is damaged: it may show what was erased.
     *
     * @param logs of the bucket
     * @param openSegment number of its last segment
     * @throws IOException if the disk does not tell; the bucket must not be read then
     */
    void begin(Collection<PartitionLog> logs, BucketReader reader, int openSegment)
            throws IOException {
        partitionIds = logs.stream().map(PartitionLog::partitionId).toList();
        boolean hasOrders =
                files.features().has(Features.ERASURES) || files.features().has(Features.EXPIRED);
        if (hasOrders) {
            replacer.deleteLeftOver();
        } else if (!files.features().has(Features.REPLICAS)) {
            return; // only a replica of an older release stores an order as any other event
        }
        for (PartitionLog log : logs) {
            try {
                MappedPages.read(() -> readOrders(log.partitionId(), reader, openSegment));
            } catch (CorruptSegmentException | PartitionFailedException e) {
                if (hasOrders) {
                    log.fail("a tombstone cannot be read: " + e.getMessage());
                }
            }
        }
        if (!waiting.isEmpty() && !hasOrders) {
            var _ = files.features().allow(Features.ERASURES, /* isNew= */ false);
        }
    }

    private boolean readOrders(int partitionId, BucketReader reader, int openSegment)
            throws IOException {
        ScanRange orders =
                new ScanRange(
                        notes().next(partitionId),
                        Long.MAX_VALUE,
                        /* isBackwards= */ false,
                        EventSelection.ALL);
        reader.scanStream(
                partitionId,
                Erasure.STREAM,
                Erasure.keyOf(partitionId),
                orders,
                Long.MAX_VALUE,
                /* watermark= */ Long.MAX_VALUE,
                event -> {
                    byte[] payload = new byte[event.payloadLengthBytes()];
                    event.copyPayload(payload, 0);
                    Erasure erasure =
                            Erasure.parse(
                                    partitionId,
                                    event.streamVersion(),
                                    openSegment,
                                    event.timestampNanos(),
                                    payload);
                    if (erasure != null && !isLongDone(erasure, reader)) {
                        onConfirmed(erasure);
                    }
                    return true;
                });
        return true;
    }

    /**
     * Whether a start can leave an order out. Without its notes, as after a restore, it meets all
     * that were ever given: rules give more than the heap holds.
     */
    private boolean isLongDone(Erasure order, BucketReader reader) {
        long ageMillis = files.clock().millis() - TimeUnit.NANOSECONDS.toMillis(order.timeNanos());
        if (!(order.expiry() instanceof Expiry.Trim)
                || ageMillis < files.eraseDelayMillis()
                || !waiting.areMany()) {
            return false;
        }
        try (FrameCursor cursor = reader.cursor()) {
            return lookups.isCarriedOut(order, cursor);
        }
    }

    private EraseNotes notes() {
        EraseNotes known = notes;
        if (known == null) {
            synchronized (this) {
                known = notes == null ? EraseNotes.read(files.device(), bucketId) : notes;
                notes = known;
            }
        }
        return known;
    }

    /** See {@link WaitingOrders#add}. */
    void onConfirmed(Erasure order) {
        waiting.add(order, files.clock().millis());
    }

    /** Number of the first order of a partition that is not carried out. */
    long next(int partitionId) {
        return notes().next(partitionId);
    }

    WaitingOrders waiting() {
        return waiting;
    }

    /** Whether there is something to do. To be asked now and then by the bucket's thread. */
    boolean isDue(int openSegment) {
        long now = files.clock().millis();
        if (waiting.isEmpty()
                || now - lastLookMillis < Math.min(LOOK_MILLIS, files.eraseDelayMillis())) {
            return false;
        }
        lastLookMillis = now;
        if (waiting.isFarewellDue(now)) {
            task.request(); // thousands of them would hold up appends
        }
        checkSpace();
        long intervalMillis = throttle.intervalMillis(openSegment, files.eraseDelayMillis());
        return waiting.hasDue(now, intervalMillis, isUrgent());
    }

    private void checkSpace() {
        try {
            usableBytes = files.device().usableBytes();
        } catch (IOException _) {
            usableBytes = Long.MAX_VALUE; // a write will report the problem
        }
    }

    private boolean isUrgent() {
        return isDiskFull() || missingBytes > 0;
    }

    private boolean isDiskFull() {
        return usableBytes < MIN_FREE_BYTES;
    }

    /** Free space with which any segment can be compacted without touching the reserve. */
    private long ampleBytes() {
        return MIN_FREE_BYTES + files.segmentSizeBytes();
    }

    /** Whether retention policies should issue no more tombstones for now. */
    boolean isCrowded() {
        return waiting.isCrowded()
                || (!Reserve.BACKLOG.allows(usableBytes, 0)
                        && waiting.all().size() >= MAX_PENDING_IN_RESERVE);
    }

    /**
     * Goes on in the background. All orders that are confirmed have to be durable: files would
     * change without a reason if a power loss could take one back.
     *
     * @return whether the open segment has to end: it has events that are to be erased
     */
    boolean goOn(int openSegment) {
        waiting.onDurable();
        task.request();
        if (openSegment == segmentToEnd) {
            throttle.onRollRequested(openSegment);
        }
        return throttle.isRollRequested(openSegment);
    }

    /** Notes why the open segment cannot end; null if it can, or need not. */
    void noteEndProblem(@Nullable String found) {
        if (found != null && endProblem == null) {
            LOG.info(
                    "bucket {}: compaction is delayed because the open segment cannot be sealed"
                            + " yet: {}",
                    bucketId,
                    found);
        }
        endProblem = found;
    }

    /** See {@link SegmentReplacer#takeReplaced}. */
    boolean takeReplaced() {
        return replacer.takeReplaced();
    }

    /** Does one piece of the work; returns whether there is more that can be done now. */
    private boolean carryOutNext() throws IOException {
        waiting.forgetDone(files.clock().millis());
        EraseBatch batch = underWay == null ? beginBatch() : underWay;
        if (batch == null) {
            return false;
        }
        if (batch.segmentsLeft() > 0) {
            return eraseNext(batch); // one at a time: a stop and other buckets wait for it
        }
        if (batch.erasures().hasExpiries()) {
            index.renewRuns();
            if (!catalogue.get().hasFollowed(Integer.MAX_VALUE, task::request)) {
                return false;
            }
        }
        end(batch);
        return false;
    }

    /** Goes through the next segment of a batch; returns false if that has to wait. */
    private boolean eraseNext(EraseBatch batch) throws IOException {
        checkSpace();
        if (usableBytes < ampleBytes()) {
            return eraseSmallest(batch);
        }
        missingBytes = 0;
        return erase(batch, batch.nextSegment());
    }

    /** Does the same while the disk lacks room for a whole segment. */
    private boolean eraseSmallest(EraseBatch batch) throws IOException {
        int sealed = index.sealedSegments();
        CompactedSizes sizes = batch.sizes();
        // Archived segments come last: compacting them frees no local space.
        Stream<Integer> candidates =
                batch.segments().headSet(sealed).stream()
                        .sorted(Comparator.comparing(archive::has));
        int unmeasured = sizes.nextToMeasure(candidates, usableBytes);
        if (unmeasured != CompactedSizes.NONE) {
            sizes.put(
                    unmeasured,
                    replacer.measure(
                            files.segment(bucketId, unmeasured), batch.erasures(), partitionIds));
            return true;
        }
        missingBytes = sizes.missingBytes(usableBytes);
        if (missingBytes == 0 && sizes.smallest() != CompactedSizes.NONE) {
            return erase(batch, sizes.smallest());
        }
        Integer unsealed = batch.segments().ceiling(sealed);
        if (missingBytes > 0 && waiting.all().size() > batch.size()) {
            // Start again with the newer tombstones, which may leave fewer survivors.
            underWay = null;
            waiting.onEnd(List.of(), Map.of(), files.clock().millis());
        } else if (unsealed != null) {
            segmentToEnd = unsealed;
        }
        return false;
    }

    private boolean erase(EraseBatch batch, int next) throws IOException {
        if (next >= index.sealedSegments()) {
            segmentToEnd = next;
            return false; // the bucket's thread ends it
        }
        if (batch.erasures().hasExpiries()
                && !catalogue.get().isReadyForExpiry(next, batch.nextSegment(), task::request)) {
            return false;
        }
        SegmentId segment = files.segment(bucketId, next);
        SegmentReplacer.Outcome outcome =
                replacer.replace(
                        segment,
                        batch.erasures(),
                        partitionIds,
                        isDiskFull() || waiting.isLate(files.clock().millis()));
        if (outcome.isIndexStale()) {
            index.renew(next);
        }
        batch.onDone(segment, outcome); // not after a failure, such as a full disk
        segmentsLeft = batch.segmentsLeft();
        return true;
    }

    /** Returns null if there are no orders for one. */
    private @Nullable EraseBatch beginBatch() throws IOException {
        long now = files.clock().millis();
        List<Erasure> orders = waiting.nextBatch(now, isUrgent());
        if (orders.isEmpty()) {
            return null;
        }
        EraseBatch batch =
                new EraseBatch(orders, files, index, lookups, notes().examinedSegments());
        waiting.onBegin(batch.erasures().hasExpiries(), now);
        segmentsLeft = batch.segmentsLeft();
        underWay = batch;
        return batch;
    }

    private void end(EraseBatch batch) throws IOException {
        List<Erasure> carriedOut = batch.carriedOut();
        Map<Erasure, String> heldUp = batch.heldUp();
        notes().onCarriedOut(waiting.lastNumbersAfter(carriedOut));
        notes().onExamined(batch.examinedSegments());
        notes().save();
        if (!carriedOut.isEmpty()) {
            LOG.info("bucket {}: compaction applied {} tombstones", bucketId, carriedOut.size());
        }
        if (!heldUp.isEmpty()) {
            LOG.warn(
                    "bucket {}: {} tombstones cannot be applied: {}",
                    bucketId,
                    heldUp.size(),
                    heldUp.values().iterator().next());
        }
        segmentToEnd = NO_SEGMENT;
        missingBytes = 0;
        underWay = null;
        waiting.onEnd(carriedOut, heldUp, files.clock().millis());
    }

    /**
     * How far the work is.
     *
     * @param streamId whose orders count; null for all
     */
    EraseStatus status(@Nullable StreamId streamId) {
        List<Erasure> left =
                waiting.all().stream()
                        .filter(e -> streamId == null || e.isAbout(streamId))
                        .toList();
        if (left.isEmpty()) {
            return EraseStatus.NOTHING;
        }
        String failure = problem();
        return new EraseStatus(
                left.size(),
                segmentsLeft,
                TimeUnit.NANOSECONDS.toMillis(
                        left.stream().mapToLong(Erasure::timeNanos).min().orElse(0)),
                failure == null ? waiting.obstacleOf(left) : failure);
    }

    /** Reason why compaction makes no progress, other than corruption; null if there is none. */
    private @Nullable String problem() {
        if (missingBytes > 0) {
            return "disk full: free %d bytes, or delete more events, so that a segment of bucket %d can be compacted"
                    .formatted(missingBytes, bucketId);
        }
        String failure = task.lastError();
        failure = failure == null ? endProblem : failure;
        if (failure == null && waiting.hasExpiries()) {
            failure = catalogue.get().lastError();
        }
        if (!isDiskFull()) {
            return failure;
        }
        failure = failure == null ? index.sealingError() : failure;
        return failure == null
                ? null
                : "%s; free up to %d bytes".formatted(failure, ampleBytes() - usableBytes);
    }

    @Override
    public void close() {
        task.close();
    }
}
