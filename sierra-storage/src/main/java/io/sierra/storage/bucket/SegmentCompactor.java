package io.sierra.storage.bucket;

import static io.sierra.storage.read.internal.EventViews.payloadOf;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.event.internal.ReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.storage.Features;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.internal.BulkWriteGate;
import io.sierra.storage.internal.BulkWriteRule.Decision;
import io.sierra.storage.internal.SnapshotStreamNaming;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts a bucket's segments by applying its tombstones. A tombstone hides its events from
 * readers immediately ({@link Erasures}). The bytes are removed later, in batches ({@link
 * PendingTombstones}): a background thread rewrites each affected segment ({@link
 * SegmentReplacer}).
 *
 * <pre>
 * step                                        after a crash
 * write and verify the new file               startup deletes the new file
 * record the expiring events in the catalogue recorded again, unless already removed
 * rename the new file over the old file       either file exists; both are complete
 * delete the copy in cold storage             its note remains, see {@link BucketArchive}
 * rebuild the segment's index                 the stale index still leads to the segment
 * subtract the events from the catalogue      the records remain
 * record the tombstones in erased.json        the tombstones are processed again
 * </pre>
 *
 * <p>Corrupt bytes are copied unchanged, and block only the tombstones whose events they may hold
 * ({@link BlockedTombstoneFinder}).
 *
 * <p>On a full disk compaction starts without delay. While the disk lacks space for a whole
 * segment, the segment with the fewest surviving bytes goes first ({@link SmallestSegmentChooser}).
 *
 * <p>Compacting a segment in cold storage takes local space until the new file has moved back, so
 * such segments obey the {@link BulkWriteGate}. Local segments never wait for them.
 *
 * <p>Only committed tombstones change files. Methods are thread-safe unless they say otherwise.
 */
final class SegmentCompactor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentCompactor.class);

    /** Minimum interval between two checks for due tombstones. */
    private static final long CHECK_INTERVAL_MILLIS = 1_000;

    private static final int NO_SEGMENT = -1;

    /** Free space below which a segment cannot grow without using the reserve. */
    private static final long MIN_FREE_BYTES =
            SegmentAllocator.RESERVED_BYTES + SegmentAllocator.STEP_BYTES;

    /** Retention pauses at this many pending tombstones once half of the disk reserve is used. */
    private static final int MAX_PENDING_IN_RESERVE = 1_000;

    private final int bucketId;
    private final BucketFiles files;
    private final BucketIndex index;
    private final BucketArchive archive;
    private final Supplier<Catalogue> catalogue;
    private final PendingTombstones waiting;
    private final TombstoneLookup lookups;
    private final BackgroundTask task;
    private final SegmentReplacer replacer;
    private final BulkWriteGate bulkWrites;
    private final LongConsumer onCorruptFrame;

    /** The bucket's partitions; set before any tombstone is added. */
    private List<Integer> partitionIds = List.of();

    /** The batch in progress, or null. Background thread only. */
    private @Nullable CompactionBatch currentBatch;

    /** Time of the last check for due tombstones. Bucket thread only. */
    private long lastCheckMillis;

    @Published private volatile @Nullable EraseNotes notes;
    @Published private volatile int segmentsLeft;
    @Published private volatile int segmentToRoll = NO_SEGMENT;

    /** Limits how often trims are compacted. Bucket thread only. */
    private final CompactionThrottle throttle = new CompactionThrottle();

    /** Free space on the disk at the last check. */
    @Published private volatile long usableBytes = Long.MAX_VALUE;

    /** Space that must be freed before the next segment can be compacted; 0 if there is enough. */
    @Published private volatile long missingBytes;

    /** Why the open segment cannot be rolled for compaction yet, or null. */
    @Published private volatile @Nullable String rollProblem;

    /**
     * Creates a compactor without tombstones.
     *
     * @param catalogue first called when there is work
     * @param damage returns why a partition is offline, or null
     */
    SegmentCompactor(
            BucketContext context,
            BucketIndex index,
            BucketArchive archive,
            SegmentCompressor compressor,
            Supplier<Catalogue> catalogue,
            Erasures hidden,
            Erasures confirmed,
            IntFunction<@Nullable String> damage,
            LongConsumer onCorruptFrame) {
        this.onCorruptFrame = onCorruptFrame;
        this.bucketId = context.bucketId();
        this.files = context.files();
        this.index = index;
        this.archive = archive;
        this.bulkWrites = context.bulkWrites();
        this.catalogue = catalogue;
        this.waiting =
                new PendingTombstones(
                        hidden,
                        confirmed,
                        files.eraseDelayMillis(),
                        context.tombstones(),
                        bucketId);
        this.lookups = new TombstoneLookup(index, damage);
        this.task =
                new BackgroundTask(
                        "compaction of bucket " + bucketId,
                        index.options().rebuilding(),
                        index.options(),
                        this::runStep);
        this.replacer =
                new SegmentReplacer(
                        bucketId,
                        files,
                        archive,
                        compressor,
                        catalogue,
                        lookups::isLastVersion,
                        task::isClosed);
    }

    /**
     * Loads the pending tombstones at startup. A partition with a corrupt tombstone goes offline,
     * because it could otherwise reveal erased events.
     *
     * @throws IOException if the disk cannot be read; the bucket must not be served then
     */
    void begin(Collection<PartitionLog> logs, BucketReader reader, int openSegment)
            throws IOException {
        partitionIds = logs.stream().map(PartitionLog::partitionId).toList();
        boolean hasTombstones =
                files.features().has(Features.ERASURES) || files.features().has(Features.EXPIRED);
        if (hasTombstones) {
            replacer.deleteLeftOver();
        } else if (!files.features().has(Features.REPLICAS)) {
            return; // only replicas of older releases write tombstones without the feature
        }
        for (PartitionLog log : logs) {
            try {
                MappedPages.read(() -> readTombstones(log.partitionId(), reader, openSegment));
            } catch (CorruptSegmentException | NoSuchFileException | PartitionFailedException e) {
                if (hasTombstones) {
                    log.fail("a tombstone cannot be read: " + e.getMessage());
                }
            }
        }
        if (!waiting.isEmpty() && !hasTombstones) {
            var _ = files.features().allow(Features.ERASURES, /* isNew= */ false);
        }
    }

    private boolean readTombstones(int partitionId, BucketReader reader, int openSegment)
            throws IOException {
        if (notes().next(partitionId) > 0) {
            StreamKey stream = StreamKey.of(Erasure.STREAM, partitionId);
            notes().checkAgainstLog(partitionId, reader.lastIndexedVersion(stream) + 1);
        }
        ScanRange tombstones =
                new ScanRange(
                        notes().next(partitionId),
                        Long.MAX_VALUE,
                        /* isBackwards= */ false,
                        EventSelection.ALL);
        reader.scanStream(
                partitionId,
                Erasure.STREAM,
                Erasure.keyOf(partitionId),
                tombstones,
                Long.MAX_VALUE,
                /* watermark= */ Long.MAX_VALUE,
                event -> {
                    Erasure erasure =
                            Erasure.parse(
                                    partitionId,
                                    event.streamVersion(),
                                    openSegment,
                                    event.timestampNanos(),
                                    payloadOf(event));
                    if (erasure != null && !isAlreadyApplied(erasure, reader)) {
                        onConfirmed(erasure);
                    }
                    return true;
                });
        return true;
    }

    /**
     * Returns true if startup can skip a tombstone. Without the checkpoint, as after a restore,
     * startup reads every tombstone ever written, and they may not all fit in the heap.
     */
    private boolean isAlreadyApplied(Erasure tombstone, BucketReader reader) {
        long ageMillis =
                files.clock().millis() - TimeUnit.NANOSECONDS.toMillis(tombstone.timeNanos());
        if (!(tombstone.expiry() instanceof Expiry.Trim)
                || ageMillis < files.eraseDelayMillis()
                || !waiting.shouldCheckFilesAtStartup()) {
            return false;
        }
        try (FrameCursor cursor = reader.cursor()) {
            return lookups.isApplied(tombstone, cursor);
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

    void onConfirmed(Erasure tombstone) {
        waiting.add(tombstone, files.clock().millis());
    }

    /** Returns the number of the partition's first tombstone that compaction has not applied. */
    long next(int partitionId) {
        return notes().next(partitionId);
    }

    PendingTombstones waiting() {
        return waiting;
    }

    /** Returns true if a batch is due or in progress. The bucket thread calls this periodically. */
    boolean isDue(int openSegment) {
        long now = files.clock().millis();
        if (waiting.isEmpty()
                || now - lastCheckMillis
                        < Math.min(CHECK_INTERVAL_MILLIS, files.eraseDelayMillis())) {
            return false;
        }
        lastCheckMillis = now;
        if (waiting.isReaderGraceOver(now)) {
            task.request(); // in the background: removing thousands would stall appends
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
        return isDiskFull()
                || missingBytes > 0
                || bulkWrites.copies().read().decision() != Decision.WRITE;
    }

    private boolean isDiskFull() {
        return usableBytes < MIN_FREE_BYTES;
    }

    /** Free space with which any segment can be compacted without touching the reserve. */
    private long ampleBytes() {
        return MIN_FREE_BYTES + files.segmentSizeBytes();
    }

    /** Returns true if retention policies should issue no more tombstones for now. */
    boolean shouldPauseRetention() {
        return waiting.shouldPauseRetention()
                || (!DiskReserve.BACKLOG.allows(usableBytes, 0)
                        && waiting.all().size() >= MAX_PENDING_IN_RESERVE);
    }

    /**
     * Starts or resumes compaction in the background. All committed tombstones must be durable, or
     * a power loss could drop a tombstone whose events are already removed.
     *
     * @return true if the open segment must be rolled, because it has events to remove
     */
    boolean resume(int openSegment) {
        waiting.onDurable();
        task.request();
        if (openSegment == segmentToRoll) {
            throttle.onRollRequested(openSegment);
        }
        return throttle.isRollRequested(openSegment);
    }

    /** Records why the open segment cannot be rolled; null clears the problem. */
    void setRollProblem(@Nullable String found) {
        if (found != null && rollProblem == null) {
            LOG.info(
                    "bucket {}: compaction is delayed because the open segment cannot be sealed"
                            + " yet: {}",
                    bucketId,
                    found);
        }
        rollProblem = found;
    }

    boolean takeReplaced() {
        return replacer.takeReplaced();
    }

    /** Runs one step of the compaction. Returns true if another step can follow immediately. */
    private boolean runStep() throws IOException {
        waiting.removeApplied(files.clock().millis());
        CompactionBatch batch = currentBatch == null ? beginBatch() : currentBatch;
        if (batch == null) {
            return false;
        }
        if (batch.segmentsLeft() > 0) {
            return compactNext(batch); // one per step, so that shutdown and other buckets can run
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

    /** Compacts the batch's next segment. Returns false if that segment must wait. */
    private boolean compactNext(CompactionBatch batch) throws IOException {
        checkSpace();
        long coldBytes =
                batch.segments().stream().mapToLong(archive::lengthBytesOf).max().orElse(0);
        Decision cold = coldBytes == 0 ? Decision.WRITE : bulkWrites.decide(coldBytes);
        // If nothing else can free space, one segment at a time borrows the space of appends,
        // because pending tombstones keep segments local. The new file must be able to move back.
        boolean skipsCold =
                cold == Decision.WAIT || (cold == Decision.FULL && bulkWrites.cannotArchive());
        IntPredicate isAllowed = number -> !skipsCold || !archive.has(number);
        Optional<Integer> next = batch.segments().stream().filter(isAllowed::test).findFirst();
        if (next.isEmpty()) {
            long neededBytes = bulkWrites.rule().floorBytes() + coldBytes;
            missingBytes = cold == Decision.FULL ? Math.max(0, neededBytes - usableBytes) : 0;
            if ((isDiskFull() || missingBytes > 0) && hasNewerTombstones(batch)) {
                abandonBatch(); // the newer tombstones may free local space
            }
            return false;
        }
        if (usableBytes < ampleBytes()) {
            return compactSmallest(batch, isAllowed);
        }
        missingBytes = 0;
        return compact(batch, next.get());
    }

    private boolean hasNewerTombstones(CompactionBatch batch) {
        return waiting.all().size() > batch.size();
    }

    /** Lets the next batch start again with all pending tombstones. */
    private void abandonBatch() {
        currentBatch = null;
        waiting.onEnd(List.of(), Map.of(), files.clock().millis());
    }

    /** Like {@link #compactNext}, while the disk lacks space for a whole segment. */
    private boolean compactSmallest(CompactionBatch batch, IntPredicate isAllowed)
            throws IOException {
        int sealed = index.sealedSegments();
        SmallestSegmentChooser sizes = batch.sizes();
        batch.segments().stream().filter(number -> !isAllowed.test(number)).forEach(sizes::remove);
        // Archived segments come last: compacting them frees no local space.
        Stream<Integer> candidates =
                batch.segments().headSet(sealed).stream()
                        .filter(isAllowed::test)
                        .sorted(Comparator.comparing(archive::has));
        int unmeasured = sizes.nextToMeasure(candidates, usableBytes);
        if (unmeasured != SmallestSegmentChooser.NONE) {
            sizes.put(
                    unmeasured,
                    replacer.measure(
                            files.segment(bucketId, unmeasured), batch.erasures(), partitionIds));
            return true;
        }
        missingBytes = sizes.missingBytes(usableBytes);
        if (missingBytes == 0 && sizes.smallest() != SmallestSegmentChooser.NONE) {
            return compact(batch, sizes.smallest());
        }
        Integer unsealed = batch.segments().ceiling(sealed);
        if (missingBytes > 0 && hasNewerTombstones(batch)) {
            abandonBatch(); // the newer tombstones may leave fewer survivors
        } else if (unsealed != null) {
            segmentToRoll = unsealed;
        }
        return false;
    }

    private boolean compact(CompactionBatch batch, int next) throws IOException {
        if (next >= index.sealedSegments()) {
            segmentToRoll = next;
            return false; // the bucket thread rolls the segment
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
        if (!outcome.damage().isEmpty()) {
            onCorruptFrame.accept(FrameLocation.pack(next, outcome.damage().getFirst().start()));
        }
        if (outcome.isIndexStale()) {
            index.renew(next);
        }
        batch.onDone(segment, outcome); // skipped after a failure, so the segment is retried
        segmentsLeft = batch.segmentsLeft();
        return true;
    }

    /** Starts compacting the due tombstones; returns null if none is due. */
    private @Nullable CompactionBatch beginBatch() throws IOException {
        long now = files.clock().millis();
        List<Erasure> tombstones = waiting.nextBatch(now, isUrgent());
        if (tombstones.isEmpty()) {
            return null;
        }
        CompactionBatch batch =
                new CompactionBatch(tombstones, files, index, lookups, notes().examinedSegments());
        waiting.onBegin(batch.erasures().hasExpiries(), now);
        segmentsLeft = batch.segmentsLeft();
        currentBatch = batch;
        return batch;
    }

    private void end(CompactionBatch batch) throws IOException {
        List<Erasure> carriedOut = batch.applied();
        Map<Erasure, String> blocked = batch.blocked();
        notes().onApplied(waiting.lastNumbersAfter(carriedOut));
        notes().onExamined(batch.examinedSegments());
        notes().save();
        if (!carriedOut.isEmpty()) {
            LOG.info("bucket {}: compaction applied {} tombstones", bucketId, carriedOut.size());
        }
        if (!blocked.isEmpty()) {
            LOG.warn(
                    "bucket {}: {} tombstones cannot be applied: {}",
                    bucketId,
                    blocked.size(),
                    blocked.values().iterator().next());
        }
        segmentToRoll = NO_SEGMENT;
        missingBytes = 0;
        currentBatch = null;
        waiting.onEnd(carriedOut, blocked, files.clock().millis());
    }

    /**
     * Returns the progress for the tombstones of one stream and its snapshots, or for all if the
     * stream is null. The total omits the server's own cleanup, unless compaction is blocked.
     */
    EraseStatus status(@Nullable StreamId streamId) {
        StreamId snapshots = streamId == null ? null : SnapshotStreamNaming.of(streamId);
        List<Erasure> left =
                waiting.all().stream()
                        .filter(e ->
                                streamId == null
                                        || e.isAbout(streamId)
                                        || (snapshots != null && e.streamId().equals(snapshots)))
                        .toList();
        if (streamId == null && problem() == null && waiting.blockReasonOf(left) == null) {
            Set<StreamId> streams =
                    left.stream().map(Erasure::streamId).collect(Collectors.toSet());
            left = left.stream().filter(e -> !isCleanup(e, streams)).toList();
        }
        if (left.isEmpty()) { // a reason or deadline can be in a later segment than the events
            Set<StreamId> records = new HashSet<>(recordStreamsOf(streamId));
            records.addAll(recordStreamsOf(snapshots));
            Predicate<StreamId> isRecord =
                    streamId == null ? ReasonRecord::isStream : records::contains;
            left = waiting.all().stream().filter(e -> isRecord.test(e.streamId())).toList();
        }
        if (left.isEmpty()) {
            return EraseStatus.NOTHING;
        }
        String failure = problem();
        return new EraseStatus(
                left.size(),
                segmentsLeft,
                TimeUnit.NANOSECONDS.toMillis(
                        left.stream().mapToLong(Erasure::timeNanos).min().orElse(0)),
                failure == null ? waiting.blockReasonOf(left) : failure);
    }

    /** Returns the streams that hold a stream's rejection reasons and deadlines. */
    private static List<StreamId> recordStreamsOf(@Nullable StreamId stream) {
        if (stream == null) {
            return List.of();
        }
        return Deadline.isAllowedOn(stream)
                ? List.of(ReasonRecord.streamOf(stream), Deadline.recordStreamOf(stream))
                : List.of(ReasonRecord.streamOf(stream));
    }

    /** The removal of a stream's deadline records counts as part of that stream's tombstone. */
    private static boolean isCleanup(Erasure tombstone, Set<StreamId> pending) {
        StreamId stream = tombstone.streamId();
        if (tombstone.expiry() instanceof Expiry.Prefix prefix) {
            return SystemStreamKind.of(prefix.prefix()) != null;
        }
        return switch (SystemStreamKind.of(stream.utf8(), stream.lengthBytes())) {
            case DEADLINE ->
                    ReasonRecord.isStream(stream)
                            || (Deadline.isRecordStream(stream)
                                    && pending.contains(Deadline.streamOf(stream)));
            case GROUP, PROCESSOR, PENDING -> tombstone.expiry() != null;
            case null, default -> false;
        };
    }

    /** Reason why compaction makes no progress, other than corruption; null if there is none. */
    private @Nullable String problem() {
        if (missingBytes > 0) {
            return "disk full: free %d bytes, or delete more events, so that a segment of bucket %d can be compacted"
                    .formatted(missingBytes, bucketId);
        }
        String failure = task.lastError();
        failure = failure == null ? rollProblem : failure;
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

    /** Prevents further steps, without waiting. A failure of the running step is not reported. */
    void stop() {
        task.stop();
    }

    @Override
    public void close() {
        task.close();
    }
}
