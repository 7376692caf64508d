package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.archive.ColdFiles;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * Moves restored segments to cold storage, oldest first. After repeated failures, the restore or
 * repair continues as far as the local disk allows. Not thread-safe.
 */
public final class ColdStorageMover {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_CONSECUTIVE_FAILURES = 3;

    /** An age that no segment reaches, so that segments move only while space is short. */
    private static final Duration NEVER = Duration.ofDays(1_000_000);

    private final Device device;
    private final UUID storeId;
    private final CloneId cloneId;
    private final RestoreSettings settings;
    private final Eraser erasures;
    private final NavigableMap<SegmentId, BucketArchiver> candidates =
            new TreeMap<>(SegmentRestorePipeline.OLDEST_FIRST);
    private final Map<SegmentId, Move> inGracePeriod = new HashMap<>();

    /** The segments that stay local, because erasures that are not matched yet may concern them. */
    private final NavigableMap<SegmentId, BucketArchiver> heldBack =
            new TreeMap<>(SegmentRestorePipeline.OLDEST_FIRST);

    private final BackupListener listener;
    private boolean areAllErasuresApplied;
    private boolean hasNamedDirectory;
    private boolean hasCheckedDirectory;
    private int failures;

    /** Why no segment can move; empty if segments can move. */
    private String obstacle = "";

    /** Keeps erased contents out of cold storage. */
    public interface Eraser {
        /**
         * Erases from a segment that is about to move. Returns false if more erasures may follow.
         */
        boolean applyTo(SegmentId segment) throws IOException;
    }

    private record Move(BucketArchiver archive, long lengthBytes) {}

    public ColdStorageMover(
            Device device,
            UUID storeId,
            CloneId cloneId,
            RestoreSettings settings,
            Eraser erasures,
            BackupListener listener) {
        this.listener = listener;
        this.device = device;
        this.storeId = storeId;
        this.cloneId = cloneId;
        this.settings = settings;
        this.erasures = erasures;
    }

    /** Returns why no segment can move, with the remedy, or an empty string. */
    public String blockedReason() {
        if (!hasCheckedDirectory) {
            hasCheckedDirectory = true;
            obstacle = findObstacle();
        }
        return obstacle;
    }

    private String findObstacle() {
        if (settings.isDrill()) {
            return "a restore with --drill never writes to cold storage (archive.directory)";
        }
        if (settings.coldDirectory() == null) {
            return "set archive.directory (SIERRA_ARCHIVE_DIRECTORY) to move the oldest segments to"
                    + " cold storage";
        }
        try {
            return RestoreDrillArchiveGuard.rejectionReason(device, storeId, cloneId, open());
        } catch (IOException e) {
            return describe(e);
        }
    }

    private static String describe(IOException failure) {
        return "cannot use archive.directory: " + failure.getMessage();
    }

    private Device open() throws IOException {
        return ColdStorageRoot.open(device, Objects.requireNonNull(settings.coldDirectory()));
    }

    /** Returns the space that cold storage offers to this restore. */
    public long usableBytes() {
        try {
            return blockedReason().isEmpty() ? open().usableBytes() : 0;
        } catch (IOException _) {
            return Long.MAX_VALUE; // not every mount reports free space
        }
    }

    /** Returns why cold storage cannot take this much data. */
    public Optional<String> describeSpaceShortage(long lengthBytes) {
        if (!blockedReason().isEmpty()) {
            return Optional.of(blockedReason());
        }
        return usableBytes() < lengthBytes
                ? Optional.of("archive.directory has only %,d bytes free".formatted(usableBytes()))
                : Optional.empty();
    }

    /** Warns if the moves have left too little local space for the server. */
    public void warnIfLowOnDiskSpace(BulkWritePolicy rule) throws IOException {
        long localBytes = device.usableBytes();
        if (settings.mayArchive()
                && rule.isLowOnDiskSpace(localBytes)
                && !blockedReason().isEmpty()) {
            listener.onWarning(blockedReason());
        }
        if (localBytes < rule.minFreeBytes()) {
            listener.onWarning(
                    "only %,d bytes are free in %s, so the server may reject appends: enlarge the volume"
                            .formatted(localBytes, device.describe("")));
        }
    }

    public void configure(BucketArchiver archive) {
        archive.configure(settings.mayArchive() ? this::open : null, settings.timing());
    }

    static boolean isUsedBy(StoreEngine store) {
        return store.buckets().stream()
                .anyMatch(bucket ->
                        bucket.state() instanceof Bucket.Open(BucketStore open)
                                && open.archiver().archivedSegmentCount() > 0);
    }

    /** Returns an archiver for the compactions of a store that the restore has opened. */
    Archiver archiverOf(StoreEngine store, Device view) {
        ArchiveOptions options =
                settings.mayArchive()
                        ? new ArchiveOptions(settings.coldDirectory(), NEVER)
                        : ArchiveOptions.OFF;
        return new Archiver(store, view, options, InstantSource.system(), settings.timing());
    }

    /** Allows an intact, sealed segment to move. */
    public void offer(SegmentId segment, BucketArchiver archive) {
        if (!archive.isArchived(segment.segmentNumber()) && !inGracePeriod.containsKey(segment)) {
            candidates.put(segment, archive);
        }
    }

    /** Withdraws a segment whose file has just been moved or replaced, and tracks its new copy. */
    void onChanged(SegmentId segment, BucketArchiver archive) throws IOException {
        candidates.remove(segment);
        heldBack.remove(segment);
        inGracePeriod.remove(segment);
        if (archive.hasPendingMove(segment.segmentNumber())) {
            try (DeviceFile file = device.openForReading(segment.dataFile())) {
                inGracePeriod.put(segment, new Move(archive, file.physicalFile().size()));
            }
        }
    }

    /** Returns the local space that the end of the grace periods will free. */
    public long pendingBytes() {
        return inGracePeriod.values().stream().mapToLong(Move::lengthBytes).sum();
    }

    /** Starts to move the oldest segment. Returns false if no segment can move. */
    public boolean moveNext() throws IOException {
        if (candidates.isEmpty() || !blockedReason().isEmpty()) {
            return false;
        }
        Map.Entry<SegmentId, BucketArchiver> oldest = candidates.pollFirstEntry();
        if (areAllErasuresApplied || erasures.applyTo(oldest.getKey())) {
            move(oldest.getKey(), oldest.getValue());
        } else {
            heldBack.put(oldest.getKey(), oldest.getValue());
        }
        return true;
    }

    /**
     * Moves a held-back segment, as the last alternative to a full disk. Returns false if none can
     * move.
     */
    boolean moveHeldBack() throws IOException {
        if (heldBack.isEmpty() || !blockedReason().isEmpty()) {
            return false;
        }
        Map.Entry<SegmentId, BucketArchiver> oldest = heldBack.pollFirstEntry();
        listener.onWarning(
                "the disk is nearly full, so %s moves to cold storage before all later erasures are known; the restore applies them to that file at its end"
                        .formatted(oldest.getKey().dataFile()));
        move(oldest.getKey(), oldest.getValue());
        return true;
    }

    public void onAllErasuresApplied() {
        areAllErasuresApplied = true;
        candidates.putAll(heldBack);
        heldBack.clear();
    }

    private void move(SegmentId segment, BucketArchiver archive) throws IOException {
        try {
            archive.startMove(segment.segmentNumber(), () -> false);
        } catch (IOException e) {
            onFailure(segment, archive, describe(e));
            pause(RETRY_INTERVAL);
            return;
        }
        if (archive.isArchived(segment.segmentNumber())) {
            failures = 0;
        }
        onChanged(segment, archive);
        if (!hasNamedDirectory) {
            hasNamedDirectory = true;
            ColdFiles.directoryOf(device, segment)
                    .ifPresent(directory ->
                            listener.onWarning(
                                    "disk space is short: moving the oldest segments to "
                                            + directory));
        }
    }

    private void onFailure(SegmentId segment, BucketArchiver archive, String problem) {
        listener.onWarning(problem);
        offer(segment, archive);
        if (++failures >= MAX_CONSECUTIVE_FAILURES) {
            obstacle = problem;
        }
    }

    /** Never pauses for longer than the grace period. */
    private void pause(Duration duration) {
        LockSupport.parkNanos(
                Collections.min(List.of(duration, settings.timing().grace())).toNanos());
    }

    /** Verifies and links the copies whose grace period has passed. */
    public void completeDueMoves() throws IOException {
        for (BucketArchiver archive :
                inGracePeriod.values().stream().map(Move::archive).distinct().toList()) {
            archive.completeDueMoves(() -> false);
        }
        Map.copyOf(inGracePeriod).forEach(this::forgetIfSettled);
    }

    private void forgetIfSettled(SegmentId segment, Move move) {
        if (move.archive.hasPendingMove(segment.segmentNumber())) {
            return;
        }
        inGracePeriod.remove(segment);
        if (move.archive.isArchived(segment.segmentNumber())) {
            failures = 0;
        } else {
            onFailure(
                    segment,
                    move.archive,
                    "a copy in archive.directory was missing or differed after the grace period:"
                            + " check the mount");
        }
    }

    /** Waits until at least one grace period has ended, if any is running. */
    public void awaitNextGracePeriodEnd() throws IOException {
        int before = inGracePeriod.size();
        completeDueMoves();
        while (before > 0 && inGracePeriod.size() == before) {
            pause(POLL_INTERVAL);
            completeDueMoves();
        }
    }
}
