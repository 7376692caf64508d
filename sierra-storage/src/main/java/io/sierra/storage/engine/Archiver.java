package io.sierra.storage.engine;

import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ArchiveOwnershipTransferMarker;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.archive.ColdStorageStallDetector;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.read.SegmentTimeRanges;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SegmentVerifier;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a store's old segments to cold storage, oldest first. Runs on a dedicated thread, because
 * cold storage may hang. {@link BucketArchiver} implements the steps of a move.
 *
 * <p>The clock decides only when a segment moves, so a wrong clock loses nothing. Segments stay
 * local if they:
 *
 * <ul>
 *   <li>contain user accounts or pending tombstones, which startup reads;
 *   <li>are corrupt, because the scrub does not check cold storage.
 * </ul>
 */
public final class Archiver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

    private static final Duration PASS_INTERVAL = Duration.ofSeconds(10);

    /** Limits how often bulk writers can start a pass, because each pass accesses cold storage. */
    private static final Duration MIN_PASS_INTERVAL = Duration.ofMillis(100);

    private final StoreEngine store;
    private final Device device;
    private final ArchiveOptions options;
    private final InstantSource clock;
    private final ArchiveGracePeriod timing;

    /** Detects hangs in the archiver's own cold storage calls. */
    private final ColdStorageStallDetector stalls;

    private final PeriodicTask task =
            new PeriodicTask("sierra-archive", PASS_INTERVAL, this::runStep);

    private final ArchiveSpaceReclaimer reclaimer;

    /** Caches segment ends, which are read from the next segment, possibly in cold storage. */
    private final Map<SegmentId, SegmentEnd> ends = new HashMap<>();

    /** The first corruption found in each segment. Corrupt segments are not archived. */
    private final Map<SegmentId, String> corruptions = new LinkedHashMap<>();

    /** The open buckets at the start of the last pass. */
    private List<BucketStore> lastBuckets = List.of();

    private boolean wasUnavailable;

    /**
     * The result of {@link RestoreDrillArchiveGuard#rejectionReason}; null until the first segment
     * is due.
     */
    private @Nullable String objection;

    /** True if the last pass left due segments for the next pass. */
    private boolean hasBacklog;

    /** Counts successful probes of cold storage; used to rotate through the buckets. */
    private int probes;

    @Published private volatile ArchiveStatus status;

    /** When a segment was created and sealed, and the file offset after its last frame. */
    private record SegmentEnd(long createdMillis, long millis, long fileOffset) {}

    /** A segment that may move, and the time from which its age counts. */
    private record Candidate(
            BucketStore bucket, SegmentId segment, SegmentEnd end, long agedFromMillis) {
        boolean isPending() {
            return bucket.archiver().hasPendingMove(segment.segmentNumber());
        }
    }

    /**
     * Creates an archiver that is idle until {@link #start} or {@link #archiveDueSegments}.
     *
     * @param device the store's device
     * @param timing how long a local file is kept after its copy has been verified
     */
    public Archiver(
            StoreEngine store,
            Device device,
            ArchiveOptions options,
            InstantSource clock,
            ArchiveGracePeriod timing) {
        this.store = store;
        this.device = device;
        this.options = options;
        this.clock = clock;
        this.timing = timing;
        this.stalls = new ColdStorageStallDetector(timing.nanoTime());
        this.status =
                new ArchiveStatus(
                        Objects.requireNonNullElse(options.directory(), ""), 0, 0, 0, 0, 0, "");
        this.reclaimer =
                new ArchiveSpaceReclaimer(
                        store.diskSpaceGate(), this::openBuckets, this::isStalled, task::wake);
        if (options.directory() != null) {
            store.diskSpaceGate().add(reclaimer);
        }
    }

    /** Starts the background thread. Call at most once. */
    public void start() {
        task.start();
    }

    /** Returns the last pass's status, or a failure if cold storage hangs. Never blocks. */
    public ArchiveStatus status() {
        return isStalled()
                ? status.withProblem(
                        "cold storage has not responded for at least %d seconds: check its mount"
                                .formatted(ColdStorageStallDetector.TIMEOUT.toSeconds()))
                : status;
    }

    private boolean isStalled() {
        return stalls.isStalled()
                || openBuckets().stream()
                        .anyMatch(bucket -> bucket.archiver().stallDetector().isStalled());
    }

    private void runStep() {
        archiveDueSegments();
        var _ = task.sleep(MIN_PASS_INTERVAL);
    }

    /**
     * Copies segments until none is due or an error occurs, which {@link #status} reports. Replaces
     * local files by links once their grace period is over. Not thread-safe.
     */
    public void archiveDueSegments() {
        do {
            runPass();
        } while (hasBacklog && !task.isStopped());
    }

    private void runPass() {
        hasBacklog = false;
        String before = status.problem();
        String problem;
        List<BucketStore> buckets = openBuckets();
        forgetCorruptionOfReopened(buckets);
        try {
            moveAndCheck(buckets);
            problem =
                    corruptions.isEmpty()
                            ? ""
                            : "a corrupt segment cannot be moved to cold storage: "
                                    + corruptions.values().iterator().next();
        } catch (IOException | RuntimeException e) {
            if (buckets.stream().anyMatch(this::isReopened)) {
                hasBacklog = true; // the pass has used a closed bucket, so it is repeated
                return;
            }
            problem =
                    e.getClass() == IOException.class || e instanceof StorageUnavailableException
                            ? String.valueOf(e.getMessage())
                            : e.toString();
        }
        if (task.isStopped()) {
            return;
        }
        status = status.withProblem(problem);
        if (before.isEmpty() && !problem.isEmpty()) {
            LOG.warn("cold storage: {}", problem);
        } else if (!before.isEmpty() && problem.isEmpty()) {
            LOG.info("cold storage is available again");
        }
    }

    /** Healing ends by reopening the bucket, whose segments must then be checked again. */
    private void forgetCorruptionOfReopened(List<BucketStore> buckets) {
        for (BucketStore last : lastBuckets) {
            if (!buckets.contains(last)) {
                corruptions.keySet().removeIf(segment -> segment.bucketId() == last.bucketId());
                ends.keySet().removeIf(segment -> segment.bucketId() == last.bucketId());
            }
        }
        lastBuckets = buckets;
    }

    private boolean isReopened(BucketStore bucket) {
        return store.buckets().get(bucket.bucketId()).wasReopenedSince(new Bucket.Open(bucket));
    }

    private List<BucketStore> openBuckets() {
        return store.buckets().stream()
                .filter(bucket -> bucket.state() instanceof Bucket.Open)
                .map(Bucket::store)
                .toList();
    }

    private void moveAndCheck(List<BucketStore> buckets) throws IOException {
        try {
            moveAll(buckets);
            reclaimer.setFailed(false);
        } catch (IOException | RuntimeException e) {
            reclaimer.setFailed(true);
            throw e;
        }
        // Check last, so that a store that fails these checks still frees its disk space.
        for (BucketStore bucket : buckets) {
            watch(bucket.archiver()::requireOwnership);
            watch(bucket.archiver()::restrictAccess);
        }
        probeNext(buckets);
    }

    private void moveAll(List<BucketStore> buckets) throws IOException {
        boolean isEnabled = options.directory() != null;
        for (BucketStore bucket : buckets) {
            bucket.archiver().configure(isEnabled ? this::openArchive : null, timing);
        }
        updateCounts(buckets);
        bindOwner(buckets);
        if (isEnabled) {
            watch(() -> requireArchive(buckets));
        }
        if (reclaimer.hasPendingPastGrace()) {
            reclaimer.onPassNeeded();
        }
        for (BucketStore bucket : buckets) {
            bucket.archiver().completeDueMoves(task::isStopped);
        }
        if (archivedSegments(buckets) != status.archivedSegments()) {
            updateCounts(buckets);
        }
        List<Candidate> due = isEnabled ? findDue(buckets) : List.of();
        status = status.withDueSegments(due.size());
        moveSome(due);
    }

    /** Runs before the moves, which may fail for a long time. Later checks report any failure. */
    private void bindOwner(List<BucketStore> buckets) {
        try {
            ArchiveOwnershipTransferMarker.recordFirstStartup(device);
            if (!ArchiveOwnershipTransferMarker.mayClaimOwnership(device)) {
                return;
            }
            for (BucketStore bucket : buckets) {
                watch(bucket.archiver()::claimOwnership);
            }
        } catch (IOException e) {
            LOG.debug("cannot bind the cold files to this data directory", e);
        }
    }

    /** Returns the segments that are old enough, and as many more as a short disk must give up. */
    private List<Candidate> findDue(List<BucketStore> buckets) throws IOException {
        long segments = store.diskSpaceGate().segmentCount();
        boolean awaitsIndex = false;
        boolean awaitsCompaction = false;
        List<Candidate> candidates = new ArrayList<>();
        for (BucketStore bucket : buckets) {
            awaitsIndex |=
                    bucket.failure() == null
                            && bucket.fullyIndexedSegmentCount() < bucket.segmentCount() - 1;
            boolean hasExcluded = addCandidates(bucket, candidates);
            awaitsCompaction |=
                    hasExcluded && bucket.eraseStatus(/* streamId= */ null).problem() == null;
        }
        candidates.sort(Comparator.comparingLong(Candidate::agedFromMillis));
        long latestMillis = clock.millis() - options.after().toMillis();
        long wantedBytes = store.diskSpaceGate().bytesToArchive();
        long dueBytes = 0;
        List<Candidate> due = new ArrayList<>();
        for (Candidate next : candidates) {
            if (next.agedFromMillis <= latestMillis || dueBytes < wantedBytes || next.isPending()) {
                due.add(next);
                dueBytes += lengthOf(next.segment);
            }
        }
        if (wantedBytes > 0 && !awaitsIndex && due.stream().allMatch(Candidate::isPending)) {
            reclaimer.onExhausted(segments);
        } else {
            reclaimer.onPassNeeded();
        }
        reclaimer.setAwaitsCompaction(awaitsCompaction);
        return due;
    }

    /** Moves segments for at most {@link #PASS_INTERVAL}, so a backlog cannot delay linking. */
    private void moveSome(List<Candidate> due) throws IOException {
        long startNanos = timing.nowNanos();
        for (Candidate next : due) {
            if (next.isPending()) {
                continue;
            }
            move(next);
            if (timing.hasPassed(PASS_INTERVAL, startNanos)) {
                hasBacklog = true;
                return;
            }
        }
    }

    /** Reads from one file in cold storage: the marker does not prove that the files exist. */
    private void probeNext(List<BucketStore> buckets) throws IOException {
        List<BucketStore> linked =
                buckets.stream()
                        .filter(bucket -> bucket.archiver().archivedSegmentCount() > 0)
                        .toList();
        if (!linked.isEmpty()) {
            watch(linked.get(Math.floorMod(probes, linked.size())).archiver()::probeNextFile);
            probes++;
        }
    }

    private void watch(IoRunnable call) throws IOException {
        stalls.startWatchingThread();
        try {
            call.run();
        } finally {
            stalls.stopWatchingThread();
        }
    }

    private static int archivedSegments(List<BucketStore> buckets) {
        return buckets.stream().mapToInt(bucket -> bucket.archiver().archivedSegmentCount()).sum();
    }

    private Device openArchive() throws IOException {
        return ColdStorageRoot.open(device, Objects.requireNonNull(options.directory()));
    }

    private void requireArchive(List<BucketStore> buckets) throws IOException {
        boolean hasRecovered = wasUnavailable;
        wasUnavailable = true;
        var _ = openArchive();
        wasUnavailable = false;
        if (hasRecovered) {
            buckets.forEach(bucket -> bucket.archiver().invalidateOpenFiles());
        }
    }

    /** Updates the segment counts and sizes in the status, without accessing cold storage. */
    private void updateCounts(List<BucketStore> buckets) throws IOException {
        int archived = archivedSegments(buckets);
        if (archived == 0 && !status.isUsed()) {
            return; // cold storage is not in use
        }
        long archivedBytes = 0;
        int local = 0;
        long localBytes = 0;
        for (BucketStore bucket : buckets) {
            archivedBytes += bucket.archiver().archivedBytes();
            int segments = bucket.status().segments();
            for (int number = 0; number < segments; number++) {
                if (!bucket.archiver().isArchived(number)) {
                    local++;
                    localBytes += lengthOf(bucket.archiver().segmentId(number));
                }
            }
        }
        status =
                new ArchiveStatus(
                        status.directory(),
                        archived,
                        archivedBytes,
                        local,
                        localBytes,
                        status.dueSegments(),
                        status.problem());
    }

    private long lengthOf(SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return file.physicalFile().size();
        } catch (NoSuchFileException _) {
            return 0; // the affected partitions report the missing file
        }
    }

    /** Returns true if a pending tombstone keeps any segment local. */
    private boolean addCandidates(BucketStore bucket, List<Candidate> candidates)
            throws IOException {
        Set<Integer> withUsers =
                bucket.segmentsOf(
                        SystemStreams.USERS,
                        store.partitioning()
                                .partitionOf(SystemStreams.USERS.defaultPartitionKey()));
        long tombstoneMillis = bucket.oldestTombstoneMillis();
        boolean hasExcluded = false;
        int finished = bucket.fullyIndexedSegmentCount();
        for (int number = 0; number < finished; number++) {
            SegmentId segment = bucket.archiver().segmentId(number);
            if (bucket.archiver().isArchived(number)) {
                ends.remove(segment);
                continue;
            }
            if (withUsers.contains(number) || corruptions.containsKey(segment)) {
                continue;
            }
            try {
                SegmentEnd end = endOf(segment);
                hasExcluded |= end.millis >= tombstoneMillis;
                if (end.millis < tombstoneMillis) {
                    candidates.add(
                            new Candidate(
                                    bucket, segment, end, agedFromMillis(bucket, number, end)));
                }
            } catch (CorruptSegmentException | NoSuchFileException e) {
                corruptions.put(segment, String.valueOf(e.getMessage()));
            }
        }
        return hasExcluded;
    }

    /**
     * A segment ages from the time when it was sealed. If a server accepted its newest event before
     * the segment existed, the segment holds copied or restored history, and ages from that event.
     * A timestamp that a client has chosen proves nothing.
     */
    private static long agedFromMillis(BucketStore bucket, int segmentNumber, SegmentEnd end) {
        return bucket.reader()
                .segmentTimeRanges()
                .get(segmentNumber)
                .filter(times -> times.firstNanos() <= times.lastNanos())
                .map(SegmentTimeRanges.Range::lastNanos)
                .filter(SubMillisecondTimestamp::isAssigned)
                .map(TimeUnit.NANOSECONDS::toMillis)
                .filter(millis -> millis < end.createdMillis)
                .orElse(end.millis);
    }

    private long createdMillisOf(SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return TimeUnit.NANOSECONDS.toMillis(
                    SegmentHeader.read(file, segment).createdAtNanos());
        } catch (CorruptSegmentException | NoSuchFileException _) {
            return Long.MIN_VALUE; // reported when the segment is due
        }
    }

    private SegmentEnd endOf(SegmentId segment) throws IOException {
        SegmentEnd end = ends.get(segment);
        if (end == null) {
            stalls.startWatchingThread(); // the next segment may be in cold storage
            try (DeviceFile file = device.openForReading(segment.next().dataFile())) {
                SegmentHeader next = SegmentHeader.read(file, segment.next());
                end =
                        new SegmentEnd(
                                createdMillisOf(segment),
                                TimeUnit.NANOSECONDS.toMillis(next.createdAtNanos()),
                                next.previousDataEnd());
            } finally {
                stalls.stopWatchingThread();
            }
            ends.put(segment, end);
        }
        return end;
    }

    private void move(Candidate due) throws IOException {
        long localBytes = lengthOf(due.segment);
        store.compressBeforeArchiving(due.segment, task::isStopped);
        if (task.isStopped()) {
            return;
        }
        long lengthBytes = lengthOf(due.segment);
        watch(() -> requireDiskSpace(openArchive(), lengthBytes));
        watch(this::requireNoDrill);
        String path = due.segment.dataFile();
        List<String> found =
                device.exists(path)
                        ? SegmentVerifier.verify(
                                device,
                                path,
                                due.segment,
                                device.describe(path),
                                due.end.fileOffset)
                        : List.of(device.describe(path) + " is missing");
        if (isReopened(due.bucket)) {
            return; // the bucket's files were swapped during the check
        }
        if (!found.isEmpty()) {
            corruptions.put(due.segment, found.getFirst());
            status = status.withDueSegments(status.dueSegments() - 1);
            return;
        }
        due.bucket.archiver().startMove(due.segment.segmentNumber(), task::isStopped);
        if (due.bucket.archiver().isArchived(due.segment.segmentNumber())) {
            status = status.afterMove(localBytes, lengthBytes);
        }
    }

    private void requireNoDrill() throws IOException {
        // Not cached, because another member can set or clear this mark.
        if (RestoreDrillArchiveGuard.hasClusterDrillMarker(device)) {
            throw new IOException(RestoreDrillArchiveGuard.rejectionReasonForMarkedStore(device));
        }
        if (objection == null) {
            objection =
                    status.archivedSegments() > 0
                            ? ""
                            : RestoreDrillArchiveGuard.rejectionReason(
                                    device, store.metadata().storeId(), openArchive());
        }
        if (!objection.isEmpty()) {
            throw new IOException(objection);
        }
    }

    private static void requireDiskSpace(Device archive, long lengthBytes) throws IOException {
        long usable;
        try {
            usable = archive.usableBytes();
        } catch (IOException _) {
            return; // not every mount reports free space; a write will fail instead
        }
        if (usable < lengthBytes) {
            throw new IOException(
                    "%s is full: the next segment needs %,d bytes and %,d are left"
                            .formatted(archive.describe(""), lengthBytes, usable));
        }
    }

    /** Aborts the move in progress and stops the thread. Call before closing the store. */
    @Override
    public void close() {
        store.diskSpaceGate().remove(reclaimer);
        if (!task.stop()) {
            LOG.warn(
                    "cold storage is not responding; moving segments will resume at the next"
                            + " startup");
        }
    }
}
