package io.sierra.storage.compaction;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.resources.BulkWritePolicy.Decision;
import io.sierra.storage.resources.DiskSpaceGate;
import io.sierra.storage.resources.TombstoneHeapBudget;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.ReservedSpaceWriteKind;
import io.sierra.storage.write.SegmentPreallocator;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts a bucket's segments by applying its tombstones. A tombstone hides its events from
 * readers immediately ({@link TombstoneSet}). The bytes are removed later, in batches ({@link
 * PendingTombstones}): a background thread rewrites each affected segment ({@link
 * CompactedSegmentInstaller}).
 *
 * <pre>
 * step                                        after a crash
 * record the trim horizon in erased.json      consumers take the trims for gaps
 * write and verify the new file               startup deletes the new file
 * record the expiring events in the catalogue recorded again, unless already removed
 * rename the new file over the old file       either file exists; both are complete
 * delete the copy in cold storage             its note remains, see {@link BucketArchiver}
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
 * such segments obey the {@link DiskSpaceGate}. Local segments never wait for them.
 *
 * <p>Only committed tombstones change files. Methods are thread-safe unless they say otherwise.
 */
public final class SegmentCompactor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentCompactor.class);

    /** Minimum interval between two checks for due tombstones. */
    private static final long CHECK_INTERVAL_MILLIS = 1_000;

    private static final int NO_SEGMENT = -1;

    /** Free space below which a segment cannot grow without using the reserve. */
    private static final long MIN_FREE_BYTES =
            SegmentPreallocator.RESERVED_BYTES + SegmentPreallocator.STEP_BYTES;

    /** Retention pauses at this many pending tombstones once half of the disk reserve is used. */
    private static final int MAX_PENDING_IN_RESERVE = 1_000;

    /** A copy stops waiting for a compaction that has finished no step for this long. */
    private static final long MAX_STEP_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final int bucketId;
    private final BucketFiles files;
    private final BucketIndex index;
    private final BucketReader reader;
    private final IntFunction<@Nullable String> corruption;
    private final BucketArchiver archive;
    private final Supplier<Catalogue> catalogue;
    private final PendingTombstones waiting;
    private final TrimHorizon horizon;
    private final TombstonedEventLocator lookups;
    private final BackgroundTask task;
    private final CompactedSegmentInstaller replacer;
    private final DiskSpaceGate bulkWrites;
    private final LongConsumer onCorruptFrame;
    private final ReplicaCatchUpStartTracker copyStart = new ReplicaCatchUpStartTracker();

    /** The bucket's partitions; set before any tombstone is added. */
    private List<Integer> partitionIds = List.of();

    /** The batch in progress, or null. Background thread only. */
    private @Nullable CompactionBatch currentBatch;

    /** Time of the last check for due tombstones. Bucket thread only. */
    private long lastCheckMillis;

    @Published private volatile @Nullable CompactionCheckpoint notes;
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

    /** When the current batch began, or last finished a segment. */
    @Published private volatile long lastStepMillis;

    /**
     * True if the last check found excess tombstones for which compaction is making no room. Bucket
     * thread only.
     */
    private boolean isStalled;

    /**
     * Creates a compactor without tombstones.
     *
     * @param catalogue first called when there is work
     * @param corruption returns why a partition is offline, or null
     */
    public SegmentCompactor(
            int bucketId,
            BucketFiles files,
            TombstoneHeapBudget heapBudget,
            DiskSpaceGate bulkWrites,
            BucketIndex index,
            BucketReader reader,
            BucketArchiver archive,
            SegmentCompressor compressor,
            Supplier<Catalogue> catalogue,
            TombstoneSet confirmed,
            IntFunction<@Nullable String> corruption,
            LongConsumer onCorruptFrame) {
        this.onCorruptFrame = onCorruptFrame;
        this.bucketId = bucketId;
        this.files = files;
        this.index = index;
        this.reader = reader;
        this.corruption = corruption;
        this.archive = archive;
        this.bulkWrites = bulkWrites;
        this.catalogue = catalogue;
        TombstoneOverflowQueue excess =
                new TombstoneOverflowQueue(files.device(), bucketId, heapBudget.bytesPerBucket());
        this.waiting =
                new PendingTombstones(
                        reader.pendingTombstones(),
                        confirmed,
                        excess,
                        files.eraseDelayMillis(),
                        heapBudget,
                        bucketId);
        this.horizon =
                new TrimHorizon(files.clock(), files.eraseDelayMillis(), confirmed, this::notes);
        reader.setTrimHorizon(horizon::millis);
        this.lookups = new TombstonedEventLocator(index, corruption);
        this.task =
                new BackgroundTask(
                        "compaction of bucket " + bucketId,
                        index.options().rebuilding(),
                        index.options(),
                        this::runStep);
        this.replacer =
                new CompactedSegmentInstaller(
                        bucketId,
                        files,
                        archive,
                        compressor,
                        catalogue,
                        lookups::isLastStreamVersion,
                        task::isClosed);
    }

    /**
     * Loads the pending tombstones at startup. A partition with a corrupt tombstone goes offline,
     * because it could otherwise reveal erased events.
     *
     * @throws IOException if the disk cannot be read; the bucket must not be served then
     */
    public void loadPendingTombstones(Collection<PartitionLog> logs, int openSegment)
            throws IOException {
        partitionIds = logs.stream().map(PartitionLog::partitionId).toList();
        boolean hasTombstones =
                files.features().isEnabled(FormatFeatures.ERASURES)
                        || files.features().isEnabled(FormatFeatures.EXPIRED);
        if (hasTombstones) {
            replacer.deleteLeftOver();
            waiting.overflowQueue().deleteLeftOver();
        } else if (!files.features().isEnabled(FormatFeatures.REPLICAS)) {
            return; // only replicas of older releases write tombstones without the feature
        }
        horizon.load();
        try {
            loadTombstones(logs, openSegment, hasTombstones);
        } catch (IOException | RuntimeException e) {
            waiting.overflowQueue().close();
            throw e;
        }
        if (!waiting.isEmpty() && !hasTombstones) {
            files.features().enable(FormatFeatures.ERASURES);
        }
        saveProvenProgress();
    }

    private void loadTombstones(Collection<PartitionLog> logs, int openSegment, boolean areExpected)
            throws IOException {
        Map<PartitionLog, Long> ends = new LinkedHashMap<>();
        for (PartitionLog log : logs) {
            failIfCorrupt(
                    log, areExpected, () -> ends.put(log, countTombstones(log.partitionId())));
        }
        long loadedCount =
                ends.entrySet().stream()
                        .mapToLong(end ->
                                end.getValue()
                                        - firstUncompactedTombstone(end.getKey().partitionId()))
                        .sum();
        try (TombstoneCompletionChecker prover = newProver()) {
            TombstoneLoader loader =
                    new TombstoneLoader(files, reader, waiting, prover, openSegment, loadedCount);
            for (Map.Entry<PartitionLog, Long> end : ends.entrySet()) {
                int id = end.getKey().partitionId();
                failIfCorrupt(
                        end.getKey(),
                        areExpected,
                        () -> {
                            loader.load(id, firstUncompactedTombstone(id), end.getValue());
                            return null;
                        });
            }
        }
    }

    /** Returns the number of tombstones in a partition's log, which bounds the checkpoint. */
    private long countTombstones(int partitionId) throws IOException {
        long count = reader.lastIndexedVersion(StreamKey.of(Tombstone.STREAM, partitionId)) + 1;
        notes().checkAgainstLog(partitionId, count);
        waiting.onInLog(partitionId, count);
        return count;
    }

    private static void failIfCorrupt(
            PartitionLog log, boolean hasTombstones, MappedPageGuard.Read<@Nullable Object> read)
            throws IOException {
        try {
            var _ = MappedPageGuard.read(read);
        } catch (CorruptSegmentException | NoSuchFileException | PartitionFailedException e) {
            if (hasTombstones) {
                log.fail("a tombstone cannot be read: " + e.getMessage());
            }
        }
    }

    private TombstoneCompletionChecker newProver() {
        return new TombstoneCompletionChecker(bucketId, files, index, reader, corruption);
    }

    /** Spares the next startup the tombstones that this startup has proven applied. */
    private void saveProvenProgress() {
        try {
            if (notes().onApplied(waiting.appliedEndsAfter(List.of()))) {
                notes().save();
            }
        } catch (IOException e) {
            LOG.warn(
                    "bucket {}: cannot record which tombstones are applied: {}",
                    bucketId,
                    e.toString());
        }
    }

    private CompactionCheckpoint notes() {
        CompactionCheckpoint known = notes;
        if (known == null) {
            synchronized (this) {
                known = notes == null ? CompactionCheckpoint.read(files.device(), bucketId) : notes;
                notes = known;
            }
        }
        return known;
    }

    /** Adds a committed tombstone; see {@link PendingTombstone#sequence}. */
    public void onTombstoneCommitted(Tombstone tombstone, long sequence) {
        waiting.add(tombstone, sequence, files.clock().millis());
    }

    /**
     * Gives the compactor of the reopened bucket the tombstones that came from another replica's
     * log, which recovery cannot find. Frees the excess tombstones, which outlast {@link #close}.
     *
     * @param removed partitions that the bucket no longer has
     */
    public void transferTombstonesTo(SegmentCompactor successor, Set<Integer> removed) {
        waiting.drainAheadOfLog(
                tombstone -> {
                    if (!removed.contains(tombstone.partitionId())) {
                        successor.onTombstoneCommitted(tombstone, PendingTombstone.NO_SEQUENCE);
                    }
                },
                files.clock().millis());
        waiting.overflowQueue().close();
    }

    /** Returns the number of the partition's first tombstone that compaction has not applied. */
    public long firstUncompactedTombstone(int partitionId) {
        return notes().next(partitionId);
    }

    public TrimHorizon trimHorizon() {
        return horizon;
    }

    public PendingTombstones pendingTombstones() {
        return waiting;
    }

    /** Returns true if a batch is due or in progress. The bucket thread calls this periodically. */
    public boolean isDue(int openSegment) {
        long now = files.clock().millis();
        if (waiting.isEmpty()
                || now - lastCheckMillis
                        < Math.min(CHECK_INTERVAL_MILLIS, files.eraseDelayMillis())) {
            return false;
        }
        lastCheckMillis = now;
        boolean needsRebalancing = waiting.needsRebalancing(now);
        if (needsRebalancing) {
            task.schedule(); // in the background: moving thousands would stall appends
        }
        checkSpace();
        long intervalMillis = throttle.intervalMillis(openSegment, files.eraseDelayMillis());
        boolean isDue = waiting.hasDue(now, intervalMillis, isUrgent());
        isStalled =
                waiting.hasSpilledTombstones() && (!(isDue || needsRebalancing) || isStuck(now));
        return isDue;
    }

    private boolean isStuck(long nowMillis) {
        return problem() != null
                || (waiting.isInBatch() && Math.abs(nowMillis - lastStepMillis) > MAX_STEP_MILLIS);
    }

    /**
     * Returns true if tombstones exceed the heap, and compaction is making room for them. Waiting
     * for this cannot deadlock, because the result turns false whenever compaction itself waits.
     * Tombstones newer than the copy do not count, or the copy might never catch up with new trims.
     * Bucket thread only.
     */
    public boolean isReclaimingTombstoneMemory() {
        long startNanos =
                TimeUnit.MILLISECONDS.toNanos(copyStart.onMessage(files.clock().millis()));
        return waiting.hasSpilledTombstones()
                && !isStalled
                && waiting.overflowQueue().oldestQueuedNanos() <= startNanos;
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
                || bulkWrites.replicaCopyProgress().read().decision() != Decision.WRITE;
    }

    private boolean isDiskFull() {
        return usableBytes < MIN_FREE_BYTES;
    }

    /** Free space with which any segment can be compacted without touching the reserve. */
    private long ampleBytes() {
        return MIN_FREE_BYTES + files.segmentSizeBytes();
    }

    /** Returns true if retention policies should issue no more tombstones for now. */
    public boolean shouldPauseRetention() {
        return waiting.shouldPauseRetention()
                || (!ReservedSpaceWriteKind.BACKLOG.allows(usableBytes, 0)
                        && waiting.all().size() >= MAX_PENDING_IN_RESERVE);
    }

    /**
     * Starts or resumes compaction in the background. All committed tombstones must be durable, or
     * a power loss could drop a tombstone whose events are already removed.
     *
     * @return true if the open segment must be rolled, because it has events to remove
     */
    public boolean resume(int openSegment) {
        waiting.onDurable();
        task.schedule();
        if (openSegment == segmentToRoll) {
            throttle.onRollRequested(openSegment);
        }
        return throttle.isRollRequested(openSegment);
    }

    /** Records why the open segment cannot be rolled; null clears the problem. */
    public void setRollProblem(@Nullable String found) {
        if (found != null && rollProblem == null) {
            LOG.info(
                    "bucket {}: compaction is delayed because the open segment cannot be sealed"
                            + " yet: {}",
                    bucketId,
                    found);
        }
        rollProblem = found;
    }

    public boolean getAndClearFileReplaced() {
        return replacer.takeReplaced();
    }

    /** Runs one step of the compaction. Returns true if another step can follow immediately. */
    private boolean runStep() throws IOException {
        waiting.rebalance(files.clock().millis());
        CompactionBatch batch = currentBatch == null ? beginBatch() : currentBatch;
        if (batch == null) {
            return false;
        }
        if (batch.segmentsLeft() > 0) {
            return compactNext(batch); // one per step, so that shutdown and other buckets can run
        }
        if (batch.erasures().hasExpiryTombstones()) {
            index.scheduleStaleIndexRewrites();
            if (!catalogue.get().checkOrApplyExpiryDeltas(Integer.MAX_VALUE, task::schedule)) {
                return false;
            }
        }
        end(batch);
        waiting.rebalance(files.clock().millis());
        return false;
    }

    /** Compacts the batch's next segment. Returns false if that segment must wait. */
    private boolean compactNext(CompactionBatch batch) throws IOException {
        checkSpace();
        long coldBytes =
                batch.segments().stream().mapToLong(archive::archivedBytesOf).max().orElse(0);
        Decision cold = coldBytes == 0 ? Decision.WRITE : bulkWrites.decide(coldBytes);
        // If nothing else can free space, one segment at a time borrows the space of appends,
        // because pending tombstones keep segments local. The new file must be able to move back.
        boolean skipsCold =
                cold == Decision.WAIT || (cold == Decision.FULL && bulkWrites.isArchivingBlocked());
        IntPredicate isAllowed = number -> !skipsCold || !archive.isArchived(number);
        Optional<Integer> next = batch.segments().stream().filter(isAllowed::test).findFirst();
        if (next.isEmpty()) {
            long neededBytes = bulkWrites.policy().minFreeBytes() + coldBytes;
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
        int sealed = index.indexedSegmentCount();
        SmallestSegmentChooser sizes = batch.sizes();
        batch.segments().stream().filter(number -> !isAllowed.test(number)).forEach(sizes::remove);
        // Archived segments come last: compacting them frees no local space.
        Stream<Integer> candidates =
                batch.segments().headSet(sealed).stream()
                        .filter(isAllowed::test)
                        .sorted(Comparator.comparing(archive::isArchived));
        int unmeasured = sizes.nextToMeasure(candidates, usableBytes);
        if (unmeasured != SmallestSegmentChooser.NONE) {
            sizes.put(
                    unmeasured,
                    replacer.measure(
                            files.segmentId(bucketId, unmeasured), batch.erasures(), partitionIds));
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
        if (next >= index.indexedSegmentCount()) {
            segmentToRoll = next;
            return false; // the bucket thread rolls the segment
        }
        if (batch.erasures().hasExpiryTombstones()
                && !catalogue.get().isReadyForExpiry(next, batch.nextSegment(), task::schedule)) {
            return false;
        }
        if (batch.erasures().hasExpiryTombstones()) {
            horizon.save();
        }
        SegmentId segment = files.segmentId(bucketId, next);
        boolean isLate =
                isDiskFull()
                        || waiting.hasSpilledTombstones()
                        || waiting.isLate(files.clock().millis());
        CompactedSegmentInstaller.Outcome outcome =
                replacer.replace(segment, batch.erasures(), partitionIds, isLate);
        if (!outcome.corruption().isEmpty()) {
            onCorruptFrame.accept(
                    FrameLocation.pack(next, outcome.corruption().getFirst().start()));
        }
        if (outcome.isIndexStale()) {
            index.reindexAfterCompaction(next);
        }
        batch.onDone(segment, outcome); // skipped after a failure, so the segment is retried
        segmentsLeft = batch.segmentsLeft();
        lastStepMillis = files.clock().millis();
        return true;
    }

    /** Starts compacting the due tombstones; returns null if none is due. */
    private @Nullable CompactionBatch beginBatch() throws IOException {
        long now = files.clock().millis();
        List<Tombstone> tombstones = waiting.nextBatch(now, isUrgent());
        if (tombstones.isEmpty()) {
            return null;
        }
        horizon.raiseAbove(tombstones);
        CompactionBatch batch = newBatch(tombstones);
        lastStepMillis = now;
        waiting.onBegin(batch.erasures().hasExpiryTombstones(), now);
        segmentsLeft = batch.segmentsLeft();
        currentBatch = batch;
        return batch;
    }

    /** Without the proof, each batch of a long backlog could read the same segments again. */
    private CompactionBatch newBatch(List<Tombstone> tombstones) throws IOException {
        try (TombstoneCompletionChecker prover = newProver()) {
            Predicate<Tombstone> isApplied =
                    waiting.isCatchingUp() ? prover::isApplied : _ -> false;
            return new CompactionBatch(
                    tombstones, files, index, lookups, isApplied, notes().examinedSegments());
        }
    }

    private void end(CompactionBatch batch) throws IOException {
        List<Tombstone> carriedOut = batch.applied();
        Map<Tombstone, String> blocked = batch.blocked();
        var _ = notes().onApplied(waiting.appliedEndsAfter(carriedOut));
        notes().onExamined(batch.examinedSegments());
        horizon.saveAfterBatch(!blocked.isEmpty());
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

    /** See {@link CompactionProgressReporter#progressOf}. */
    public CompactionProgress progress(@Nullable StreamId streamId) {
        return new CompactionProgressReporter(waiting, segmentsLeft, problem())
                .progressOf(streamId);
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
        failure = failure == null ? index.lastFlushError() : failure;
        return failure == null
                ? null
                : "%s; free up to %d bytes".formatted(failure, ampleBytes() - usableBytes);
    }

    /** Prevents further steps, without waiting. A failure of the running step is not reported. */
    public void stop() {
        task.stop();
    }

    @Override
    public void close() {
        task.close();
    }
}
