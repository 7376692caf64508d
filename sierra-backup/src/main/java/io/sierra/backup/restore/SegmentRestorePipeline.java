package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.SegmentContentHints;
import io.sierra.backup.SegmentCopier;
import io.sierra.storage.archive.ColdFiles;
import io.sierra.storage.bucket.StandbySegmentRecord;
import io.sierra.storage.bucket.UnopenedBucket;
import io.sierra.storage.clone.RestoredSegmentChecksums;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/**
 * Takes the segments of a restore through these steps, several segments at a time:
 *
 * <pre>
 * step                  starts when
 * download and verify   the {@link BulkWritePolicy} allows the write
 * index and compress    the next segment exists, whose header records the end of this segment
 * move to cold storage  space is short
 * </pre>
 *
 * <p>Deltas and erasures write their segments through {@link #interceptingDevice}, and these
 * segments then repeat the last two steps. No worker runs between the calls to this class. Not
 * thread-safe.
 */
public final class SegmentRestorePipeline implements AutoCloseable {
    public static final Comparator<SegmentId> OLDEST_FIRST =
            Comparator.comparingInt(SegmentId::segmentNumber).thenComparingInt(SegmentId::bucketId);

    private final Device device;
    private final BackupSegmentSource backup;
    private final StoreMetadata store;
    private final StandbySegmentSet prepared;
    private final RestoreSettings settings;
    private final RestoreWorkers workers;
    private final ColdStorageMover cold;
    private final BackupListener listener;
    private final BulkWritePolicy rule;
    private final List<UnopenedBucket> buckets = new ArrayList<>();
    private final Queue<SegmentCopier> idleCopiers = new ConcurrentLinkedQueue<>();

    /** The segments of the backup that need no download. */
    private final Set<SegmentCopy> kept;

    /** The intact segments in the directory. */
    private final Set<SegmentId> present = new HashSet<>();

    private final Set<SegmentId> unindexed = new TreeSet<>(OLDEST_FIRST);
    private final Set<SegmentId> corrupt = new HashSet<>();
    private final Set<SegmentId> rewritten = new HashSet<>();

    /** The lengths of the segments whose indexing the progress does not include yet. */
    private final Map<SegmentId, Long> unreported = new HashMap<>();

    private long indexedBytes;

    /** An upper bound for the space that the running tasks will take. */
    private long reservedBytes;

    private String compressionProblem = "";
    private boolean hasOpenDeadlineRecords;

    private IndexObserver observer = (_, _) -> {};

    /** Sees each segment that is indexed and compressed, but has not moved. Runs on a worker. */
    interface IndexObserver {
        void onIndexed(SegmentId segment, UnopenedBucket bucket) throws IOException;
    }

    SegmentRestorePipeline(
            Device device,
            BackupSegmentSource backup,
            Set<SegmentCopy> kept,
            StandbySegmentSet prepared,
            RestoreSettings settings,
            RestoreWorkers workers,
            ColdStorageMover cold,
            BackupListener listener)
            throws IOException {
        this.device = device;
        this.backup = backup;
        this.kept = kept;
        this.store = backup.manifest().store();
        this.prepared = prepared;
        this.settings = settings;
        this.workers = workers;
        this.cold = cold;
        this.listener = listener;
        this.rule = BulkWritePolicy.of(device, store.segmentSizeBytes());
    }

    /** Call before {@link #copySegments}. */
    void afterIndexing(IndexObserver newObserver) {
        observer = newObserver;
    }

    /** Restores the segments of the backup, and returns the number of downloads. */
    public int copySegments() throws IOException {
        BackupManifest manifest = backup.manifest();
        for (int id = 0; id < store.bucketCount(); id++) {
            buckets.add(new UnopenedBucket(device, store, id, manifest.segmentsOf(id).size()));
            cold.configure(buckets.getLast().archiver());
        }

        List<SegmentCopy> oldestFirst =
                manifest.segments().stream()
                        .sorted(Comparator.comparing(manifest::segmentIdOf, OLDEST_FIRST))
                        .toList();
        for (SegmentCopy copy : oldestFirst) {
            while (workers.isSaturated()) {
                awaitTask();
            }
            Optional<StandbySegmentRecord> ready = prepared.recordOf(manifest.segmentIdOf(copy));
            if (ready.isPresent()) {
                present.add(manifest.segmentIdOf(copy));
                offerToColdStorage(manifest.segmentIdOf(copy), ready.get().hasUsers());
                indexedBytes += copy.lengthBytes();
            } else if (kept.contains(copy)) {
                awaitSpace(0); // for the index
                onCopied(copy);
            } else {
                startDownload(copy);
            }
        }
        drain();
        backup.requireUsable();
        return oldestFirst.size() - kept.size();
    }

    private void startDownload(SegmentCopy copy) throws IOException {
        long lengthBytes = backup.fileOf(copy).storedBytes();
        awaitSpace(lengthBytes);
        reservedBytes += lengthBytes;
        workers.download(
                () -> download(copy),
                problems -> {
                    reservedBytes -= lengthBytes;
                    if (!problems.isEmpty()) {
                        backup.markCorrupt(copy, problems);
                    }
                    onCopied(copy);
                });
    }

    /** Runs on a worker. */
    private List<String> download(SegmentCopy copy) throws IOException {
        SegmentCopier copier =
                Objects.requireNonNullElseGet(
                        idleCopiers.poll(), () -> SegmentCopier.forParallelUse(this::report));
        List<String> problems = backup.download(copy, device, copier);
        idleCopiers.add(copier);
        return problems;
    }

    /** Runs on a worker. A listener need not be thread-safe. */
    private void report(long lengthBytes) {
        workers.requireOpen();
        workers.post(() -> listener.onBytesRead(lengthBytes));
    }

    private void onCopied(SegmentCopy copy) {
        SegmentId segment = backup.manifest().segmentIdOf(copy);
        if (backup.isCorrupt(copy)) {
            corrupt.add(segment);
        }
        unreported.put(segment, copy.lengthBytes());
        onWritten(segment);
    }

    private void onWritten(SegmentId segment) {
        if (!corrupt.contains(segment)) {
            present.add(segment);
            unindexed.add(segment);
        }
    }

    /** Starts the segments that are ready, but only one at a time on a nearly full disk. */
    private void startIndexing() throws IOException {
        long outputBytes = store.segmentSizeBytes();
        for (Iterator<SegmentId> waiting = unindexed.iterator(); waiting.hasNext(); ) {
            SegmentId segment = waiting.next();
            if (!present.contains(segment.next())) {
                continue;
            }
            if (!workers.isIdle()
                    && decide(outputBytes, /* canFreeSpace= */ false)
                            == BulkWritePolicy.Decision.FULL) {
                return;
            }
            waiting.remove();
            reservedBytes += outputBytes;
            workers.compute(
                    () -> indexAndCompress(segment),
                    problem -> {
                        reservedBytes -= outputBytes;
                        onIndexed(segment, problem);
                    });
        }
    }

    /** Runs on a worker. Returns why the compression has failed, or an empty string. */
    private String indexAndCompress(SegmentId segment) throws IOException {
        UnopenedBucket bucket = bucketOf(segment);
        bucket.buildIndex(segment.segmentNumber(), workers.indexHeapBytes());
        String problem =
                settings.isCompressionEnabled()
                        ? bucket.compress(segment.segmentNumber(), workers::isClosed)
                        : "";
        observer.onIndexed(segment, bucket);
        return problem;
    }

    private void onIndexed(SegmentId segment, String problem) {
        if (compressionProblem.isEmpty()) {
            compressionProblem = problem;
        }
        offerToColdStorage(segment, bucketOf(segment).hasUserAccounts(segment.segmentNumber()));
        Long lengthBytes = unreported.remove(segment);
        if (lengthBytes != null) {
            indexedBytes += lengthBytes;
            listener.onBytesRead(lengthBytes);
        }
    }

    private void offerToColdStorage(SegmentId segment, boolean hasUsers) {
        if (!hasUsers) {
            cold.offer(segment, bucketOf(segment).archiver());
        }
    }

    private void awaitTask() throws IOException {
        workers.awaitOne();
        startIndexing();
    }

    private void drain() throws IOException {
        startIndexing();
        while (!workers.isIdle()) {
            awaitTask();
        }
    }

    private BulkWritePolicy.Decision decide(long lengthBytes, boolean canFreeSpace)
            throws IOException {
        return rule.decide(device.usableBytes(), reservedBytes + lengthBytes, canFreeSpace);
    }

    /**
     * Waits while compression or cold storage can free the space for a write. If neither can, the
     * write may use the rest of the disk, because no live appends need that space.
     */
    private void awaitSpace(long lengthBytes) throws IOException {
        startIndexing();
        while (true) {
            archiveWhileShort(lengthBytes);
            boolean canFreeSpace = !workers.isIdle() || cold.pendingBytes() > 0;
            BulkWritePolicy.Decision decision = decide(lengthBytes, canFreeSpace);
            if (decision == BulkWritePolicy.Decision.FULL && cold.moveHeldBack()) {
                continue;
            }
            if (decision != BulkWritePolicy.Decision.WAIT) {
                return;
            }
            if (workers.isIdle()) {
                cold.awaitNextGracePeriodEnd();
            } else {
                awaitTask();
            }
        }
    }

    private void archiveWhileShort(long lengthBytes) throws IOException {
        cold.completeDueMoves();
        if (settings.isCompressionEnabled()
                && settings.mayArchive()
                && rule.isLowOnDiskSpace(device.usableBytes() - lengthBytes)) {
            drain(); // compression alone may end the shortage
        }
        while (cold.pendingBytes() < rule.bytesToArchive(device.usableBytes() - lengthBytes)
                && cold.moveNext()) {
            cold.completeDueMoves();
        }
    }

    /**
     * Returns a view of the directory that notices each segment which is renamed into place, and
     * that verifies a prepared segment before the first read.
     */
    public Device interceptingDevice() {
        return new SegmentInterceptingDevice(
                device, SegmentId.saltOf(store.storeId()), this::replaceIfCorrupt, this::replace);
    }

    /** A replica's indexes omit the uncommitted entries, which an erasure must reach too. */
    public SegmentContentHints contentHints() {
        return store.features().contains(FormatFeatures.REPLICAS)
                ? SegmentContentHints.NONE
                : new StandbySegmentContentHints(prepared, buckets);
    }

    /**
     * An erasure would skip the corrupt frames, and leave their contents in the store. The download
     * ends in {@link #replace}, which verifies the next segment in turn.
     */
    private void replaceIfCorrupt(SegmentId segment) throws IOException {
        if (!prepared.failsFirstVerification(segment)) {
            return;
        }
        listener.onWarning(prepared.corruptionOf(segment.dataFile()));
        prepared.forget(segment);
        SegmentCopy copy =
                backup.manifest().segmentsOf(segment.bucketId()).get(segment.segmentNumber());
        List<String> problems =
                backup.download(copy, interceptingDevice(), new SegmentCopier(_ -> {}));
        if (!problems.isEmpty()) {
            throw new IOException(String.join("\n", problems) + "\nrun the restore again");
        }
    }

    private void replace(SegmentId segment, String path) throws IOException {
        replaceIfCorrupt(segment.next()); // the new indexes depend on its header
        prepared.forget(segment);
        rewritten.add(segment);
        bucketOf(segment).replaceSegment(segment, path);
        cold.onChanged(segment, bucketOf(segment).archiver());
        onWritten(segment);
        // Deltas can fill a segment of each bucket before the next call.
        long nextBytes = store.bucketCount() * store.segmentSizeBytes();
        if (rule.isLowOnDiskSpace(device.usableBytes() - nextBytes)) {
            drain();
            awaitSpace(nextBytes);
        }
    }

    /** Completes all steps, and returns the reason for each partition that is offline. */
    public Map<Integer, String> finish(BackupManifest restored) throws IOException {
        for (int id = 0; id < buckets.size(); id++) {
            List<SegmentCopy> copies = restored.segmentsOf(id);
            if (!copies.isEmpty()) {
                RestoredOpenSegment open =
                        new RestoredOpenSegment(
                                device, restored.segmentIdOf(copies.getLast()), copies.getLast());
                workers.compute(
                        () -> {
                            open.pad();
                            return open.hasDeadlineRecords();
                        },
                        found -> hasOpenDeadlineRecords |= found);
            }
        }
        drain();
        Map<Integer, String> offlineReasons = new TreeMap<>();
        Set<Integer> corruptBuckets =
                corrupt.stream().map(SegmentId::bucketId).collect(Collectors.toSet());
        for (int id = 0; id < buckets.size(); id++) {
            if (corruptBuckets.contains(id) || buckets.get(id).hasLosses()) {
                offlineReasons.putAll(
                        buckets.get(id).reindexAllInOrder(restored.segmentsOf(id).size() - 1));
            }
        }
        listener.onBytesRead(Math.max(0, restored.lengthBytes() - indexedBytes));
        awaitSpace(0);
        completeArchiving();
        reportWarnings("the server");
        return offlineReasons;
    }

    /**
     * Completes all steps for a standby, whose open segments stay as they are in the backup. Frees
     * enough space that a promotion need not wait for cold storage.
     */
    void finishPreparation(long deltaBytes) throws IOException {
        // The deltas extend a copy of each open segment, and may then start another segment.
        awaitSpace(deltaBytes + 2L * store.bucketCount() * store.segmentSizeBytes());
        completeArchiving();
        reportWarnings("a later run");
    }

    /** Describes the losses that indexing has found. */
    List<String> losses() {
        return buckets.stream()
                .flatMap(bucket -> bucket.describeLosses().stream())
                .distinct()
                .toList();
    }

    /** Links or deletes every unlinked copy in cold storage, after the copy's grace period. */
    public void completeArchiving() throws IOException {
        for (UnopenedBucket bucket : buckets) {
            bucket.archiver().completeDueMoves(() -> false);
        }
        for (SegmentId segment : present) {
            cold.onChanged(segment, bucketOf(segment).archiver());
        }
        while (cold.pendingBytes() > 0) {
            cold.awaitNextGracePeriodEnd();
        }
    }

    private void reportWarnings(String nextCompressor) throws IOException {
        if (!compressionProblem.isEmpty()) {
            listener.onWarning(compressionProblem + "; " + nextCompressor + " will try again");
        }
        cold.warnIfLowOnDiskSpace(rule);
    }

    /**
     * Records the sealed segments that still equal the backup's copies. Call after {@link #finish}.
     *
     * @param erased the segments that were rewritten without the {@link #interceptingDevice}
     */
    void recordChecksums(Set<SegmentId> erased) throws IOException {
        RestoredSegmentChecksums checksums = new RestoredSegmentChecksums();
        for (SegmentCopy copy : backup.manifest().segments()) {
            SegmentId segment = backup.manifest().segmentIdOf(copy);
            if (present.contains(segment)
                    && present.contains(segment.next())
                    && !rewritten.contains(segment)
                    && !erased.contains(segment)) {
                checksums.add(device, segment, segment.dataFile(), copy.sha256());
            }
        }
        checksums.write(device);
    }

    /** Returns true if the restored store may have pending deadlines. */
    public boolean hasDeadlineRecords() {
        return hasOpenDeadlineRecords
                || prepared.hasDeadlineRecords()
                || buckets.stream().anyMatch(UnopenedBucket::hasDeadlineRecords);
    }

    /** Returns the store's own directory in cold storage, if any segment is there. */
    public Optional<String> coldDirectory() throws IOException {
        for (SegmentId segment : present) {
            if (bucketOf(segment).archiver().isArchived(segment.segmentNumber())) {
                return ColdFiles.directoryOf(device, segment);
            }
        }
        return Optional.empty();
    }

    private UnopenedBucket bucketOf(SegmentId segment) {
        return buckets.get(segment.bucketId());
    }

    /** Stops the workers first, because a failure may have left tasks running. */
    @Override
    public void close() {
        workers.close();
        buckets.forEach(UnopenedBucket::close);
    }
}
