package io.sierra.storage.backup.internal.restore;

import io.sierra.protocol.event.internal.Deadline;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.SegmentCopier;
import io.sierra.storage.bucket.OfflineBucket;
import io.sierra.storage.internal.BulkWriteRule;
import io.sierra.storage.internal.RedirectedDevice;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Takes the segments of a restore through these steps, several segments at a time:
 *
 * <pre>
 * step                  starts when
 * download and verify   the {@link BulkWriteRule} allows the write
 * index and compress    the next segment exists, whose header records the end of this segment
 * move to cold storage  space is short
 * </pre>
 *
 * <p>Deltas and erasures write their segments through {@link #rewritingDevice}, and these segments
 * then repeat the last two steps. No worker runs between the calls to this class. Not thread-safe.
 */
public final class SegmentPipeline implements AutoCloseable {
    public static final Comparator<SegmentId> OLDEST_FIRST =
            Comparator.comparingInt(SegmentId::segmentNumber).thenComparingInt(SegmentId::bucketId);

    private static final Pattern DATA_FILE =
            Pattern.compile("buckets/(\\d+)/segments/(\\d+)/data\\.evts");

    private final Device device;
    private final MetaFile store;
    private final RestoreSettings settings;
    private final RestoreWorkers workers;
    private final ColdStorageMover cold;
    private final BackupListener listener;
    private final BulkWriteRule rule;
    private final List<OfflineBucket> buckets = new ArrayList<>();
    private final Queue<SegmentCopier> idleCopiers = new ConcurrentLinkedQueue<>();

    /** The intact segments in the directory. */
    private final Set<SegmentId> present = new HashSet<>();

    private final Set<SegmentId> unindexed = new TreeSet<>(OLDEST_FIRST);
    private final Set<SegmentId> corrupt = new HashSet<>();

    /** The lengths of the segments whose indexing the progress does not include yet. */
    private final Map<SegmentId, Long> unreported = new HashMap<>();

    private long indexedBytes;

    /** An upper bound for the space that the running tasks will take. */
    private long reservedBytes;

    private String compressionProblem = "";
    private boolean hasOpenDeadlineRecords;

    public SegmentPipeline(
            Device device,
            MetaFile store,
            RestoreSettings settings,
            RestoreWorkers workers,
            ColdStorageMover cold,
            BackupListener listener)
            throws IOException {
        this.device = device;
        this.store = store;
        this.settings = settings;
        this.workers = workers;
        this.cold = cold;
        this.listener = listener;
        this.rule = BulkWriteRule.of(device, store.segmentSizeBytes());
    }

    /** Restores the segments of a backup, of which the {@code kept} segments need no download. */
    public void copy(BackupSegments backup, Set<SegmentCopy> kept) throws IOException {
        BackupManifest manifest = backup.manifest();
        for (int id = 0; id < store.bucketCount(); id++) {
            buckets.add(new OfflineBucket(device, store, id, manifest.segmentsOf(id).size()));
            cold.configure(buckets.getLast().archive());
        }

        List<SegmentCopy> oldestFirst =
                manifest.segments().stream()
                        .sorted(Comparator.comparing(manifest::idOf, OLDEST_FIRST))
                        .toList();
        for (SegmentCopy copy : oldestFirst) {
            while (workers.isSaturated()) {
                awaitTask();
            }
            if (kept.contains(copy)) {
                awaitSpace(0); // for the index
                onCopied(backup, copy);
            } else {
                startDownload(backup, copy);
            }
        }
        drain();
    }

    private void startDownload(BackupSegments backup, SegmentCopy copy) throws IOException {
        long lengthBytes = backup.fileOf(copy).storedBytes();
        awaitSpace(lengthBytes);
        reservedBytes += lengthBytes;
        workers.download(
                () -> download(backup, copy),
                problems -> {
                    reservedBytes -= lengthBytes;
                    if (!problems.isEmpty()) {
                        backup.markCorrupt(copy, problems);
                    }
                    onCopied(backup, copy);
                });
    }

    /** Runs on a worker. */
    private List<String> download(BackupSegments backup, SegmentCopy copy) throws IOException {
        SegmentCopier copier =
                Objects.requireNonNullElseGet(
                        idleCopiers.poll(), () -> SegmentCopier.parallel(this::report));
        List<String> problems = backup.download(copy, device, copier);
        idleCopiers.add(copier);
        return problems;
    }

    /** Runs on a worker. A listener need not be thread-safe. */
    private void report(long lengthBytes) {
        workers.requireOpen();
        workers.post(() -> listener.read(lengthBytes));
    }

    private void onCopied(BackupSegments backup, SegmentCopy copy) {
        SegmentId segment = backup.manifest().idOf(copy);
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
                            == BulkWriteRule.Decision.FULL) {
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
        OfflineBucket bucket = bucketOf(segment);
        bucket.index(segment.segmentNumber(), workers.indexHeapBytes());
        return settings.compresses()
                ? bucket.compress(segment.segmentNumber(), workers::isClosed)
                : "";
    }

    private void onIndexed(SegmentId segment, String problem) {
        if (compressionProblem.isEmpty()) {
            compressionProblem = problem;
        }
        OfflineBucket bucket = bucketOf(segment);
        if (!bucket.hasUsers(segment.segmentNumber())) {
            cold.offer(segment, bucket.archive());
        }
        Long lengthBytes = unreported.remove(segment);
        if (lengthBytes != null) {
            indexedBytes += lengthBytes;
            listener.read(lengthBytes);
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

    private BulkWriteRule.Decision decide(long lengthBytes, boolean canFreeSpace)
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
            BulkWriteRule.Decision decision = decide(lengthBytes, canFreeSpace);
            if (decision == BulkWriteRule.Decision.FULL && cold.moveHeldBack()) {
                continue;
            }
            if (decision != BulkWriteRule.Decision.WAIT) {
                return;
            }
            if (workers.isIdle()) {
                cold.awaitOne();
            } else {
                awaitTask();
            }
        }
    }

    private void archiveWhileShort(long lengthBytes) throws IOException {
        cold.settle();
        if (settings.compresses()
                && settings.mayArchive()
                && rule.isShort(device.usableBytes() - lengthBytes)) {
            drain(); // compression alone may end the shortage
        }
        while (cold.pendingBytes() < rule.bytesToArchive(device.usableBytes() - lengthBytes)
                && cold.moveNext()) {
            cold.settle();
        }
    }

    /** Returns a view of the directory that notices each segment which is renamed into place. */
    public Device rewritingDevice() {
        return new RedirectedDevice(device, path -> path) {
            @Override
            public void rename(String from, String to) throws IOException {
                Matcher name = DATA_FILE.matcher(to);
                if (name.matches()) {
                    replace(
                            new SegmentId(
                                    Integer.parseInt(name.group(1)),
                                    Integer.parseInt(name.group(2)),
                                    SegmentId.saltOf(store.storeId())),
                            from);
                } else {
                    super.rename(from, to);
                }
            }
        };
    }

    private void replace(SegmentId segment, String path) throws IOException {
        bucketOf(segment).replace(segment, path);
        cold.onChanged(segment, bucketOf(segment).archive());
        onWritten(segment);
        // Deltas can fill a segment of each bucket before the next call.
        long nextBytes = store.bucketCount() * store.segmentSizeBytes();
        if (rule.isShort(device.usableBytes() - nextBytes)) {
            drain();
            awaitSpace(nextBytes);
        }
    }

    /** Completes all steps, and returns the reason for each partition that is offline. */
    public Map<Integer, String> finish(BackupManifest restored) throws IOException {
        for (int id = 0; id < buckets.size(); id++) {
            List<SegmentCopy> copies = restored.segmentsOf(id);
            if (!copies.isEmpty()) {
                workers.compute(
                        () -> finishOpenSegment(restored.idOf(copies.getLast()), copies.getLast()),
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
                        buckets.get(id).indexInOrder(restored.segmentsOf(id).size() - 1));
            }
        }
        listener.read(Math.max(0, restored.lengthBytes() - indexedBytes));
        awaitSpace(0);
        completeMoves();
        reportWarnings();
        return offlineReasons;
    }

    /** Links or deletes every unlinked copy in cold storage, after the copy's grace period. */
    public void completeMoves() throws IOException {
        for (OfflineBucket bucket : buckets) {
            bucket.archive().settle(() -> false);
        }
        for (SegmentId segment : present) {
            cold.onChanged(segment, bucketOf(segment).archive());
        }
        while (cold.pendingBytes() > 0) {
            cold.awaitOne();
        }
    }

    /**
     * Pads an open segment, which would look truncated if it ended exactly after an entry. Startup
     * indexes this segment. Runs on a worker.
     *
     * @return true if the segment has a deadline record
     */
    private boolean finishOpenSegment(SegmentId segment, SegmentCopy copy) throws IOException {
        if (copy.damages().isEmpty()) {
            try (DeviceFile file = device.open(segment.dataFile())) {
                file.setSize(copy.lengthBytes() + FrameEncoder.lengthOfEmpty());
                file.sync();
            }
        }
        try (FrameWalk frames =
                FrameWalk.upTo(
                        new FrameSearch(segment, device.openForReading(segment.dataFile())),
                        copy.lengthBytes())) {
            while (frames.nextValid()) {
                if (hasDeadlineRecord(frames.frame())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasDeadlineRecord(FrameReader frame) {
        while (frame.kind().hasEvents() && frame.nextEvent()) {
            if (!frame.isExpired() && Deadline.isRecordStream(frame.streamId())) {
                return true;
            }
        }
        return false;
    }

    private void reportWarnings() throws IOException {
        if (!compressionProblem.isEmpty()) {
            listener.warning(compressionProblem + "; the server will try again");
        }
        cold.warnIfShort(rule);
    }

    /** Returns true if the restored store may have pending deadlines. */
    public boolean hasDeadlineRecords() {
        return hasOpenDeadlineRecords
                || buckets.stream().anyMatch(OfflineBucket::hasDeadlineRecords);
    }

    /** Returns the store's own directory in cold storage, if any segment is there. */
    public Optional<String> coldDirectory() throws IOException {
        for (SegmentId segment : present) {
            if (bucketOf(segment).archive().has(segment.segmentNumber())) {
                return OfflineBucket.coldDirectoryOf(device, segment);
            }
        }
        return Optional.empty();
    }

    private OfflineBucket bucketOf(SegmentId segment) {
        return buckets.get(segment.bucketId());
    }

    /** Stops the workers first, because a failure may have left tasks running. */
    @Override
    public void close() {
        workers.close();
        buckets.forEach(OfflineBucket::close);
    }
}
