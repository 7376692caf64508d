package io.sierra.storage.archive;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a bucket's sealed segments to cold storage (the archive), and tracks which segments are
 * there: their {@code data.evts} is a link. Indexes stay in the data directory. Thread-safe.
 *
 * <pre>
 * step                                after a crash
 * write a note that names the copy    the note is deleted
 * write and verify the copy           the copy is verified again, and deleted if it differs
 * wait for the grace period           likewise, and the grace period restarts
 * verify the copy again               likewise
 * replace the local file by a link    either the file or the link exists; both are complete
 * delete the note
 * </pre>
 *
 * <p>The grace period is for mounts that acknowledge a write before they have uploaded it.
 *
 * <p>Code that replaces a link first {@linkplain ArchiveIntentLog#recordReplaceIntent notes} its
 * target. The target is then deleted like any other noted file, and only by its {@link
 * ArchiveOwnershipGuard}.
 */
public final class BucketArchiver {
    private static final Logger LOG = LoggerFactory.getLogger(BucketArchiver.class);

    /** Interval at which a waiting thread checks for cancellation. */
    private static final long POLL_MILLIS = 100;

    /** Advice for a copied data directory that still has the links of the original. */
    private static final String COPY_WITHOUT_LINKS =
            "stop the server and make the copy again with cp -RL";

    private final int bucketId;
    private final BucketFiles files;
    private final Device device;

    /** Archived files by segment number. */
    private final ConcurrentNavigableMap<Integer, ArchivedSegmentFile> archived =
            new ConcurrentSkipListMap<>();

    /** Segments that are locked by a {@link SegmentLock}. Guarded by {@code this}. */
    private final Set<Integer> lockedSegments = new HashSet<>();

    /** Copies in their grace period, by segment number. Guarded by that segment's lock. */
    private final Map<Integer, PendingCopy> pending = new ConcurrentHashMap<>();

    /** Detects a {@link SegmentLock} holder that hangs while accessing cold storage. */
    private final ColdStorageStallDetector stalls =
            new ColdStorageStallDetector(() -> timing().nowNanos());

    /** The segment at which {@link #probeNextFile} continues. Confined to the probing thread. */
    private int nextToProbe;

    private final AtomicBoolean hasReplaced = new AtomicBoolean();

    @Published
    private volatile ArchiveSettings settings =
            new ArchiveSettings(/* destination= */ null, ArchiveGracePeriod.DEFAULT);

    @Published private volatile boolean closed;

    /** The cold storage directory that segments are moved to. */
    @FunctionalInterface
    public interface Destination {
        /**
         * Opens the directory.
         *
         * @throws IOException if the directory is currently unavailable
         */
        Device open() throws IOException;
    }

    private record ArchiveSettings(@Nullable Destination destination, ArchiveGracePeriod timing) {}

    /** A verified copy that has not replaced the local file yet. */
    private record PendingCopy(ArchivedSegmentFile file, long verifiedAtNanos) {}

    /** An exclusive lock on replacing one segment's data file. */
    public interface SegmentLock extends AutoCloseable {
        @Override
        void close();
    }

    /** Finds the sealed segments that are links, without accessing cold storage. */
    public BucketArchiver(int bucketId, BucketFiles files, int openSegment) throws IOException {
        this.bucketId = bucketId;
        this.files = files;
        this.device = files.device();
        for (int number = 0; number < openSegment; number++) {
            refreshLink(files.segmentId(bucketId, number));
        }
    }

    private void refreshLink(SegmentId segment) throws IOException {
        device.linkTarget(segment.dataFile())
                .ifPresentOrElse(
                        target ->
                                archived.put(
                                        segment.segmentNumber(), new ArchivedSegmentFile(target)),
                        () -> archived.remove(segment.segmentNumber()));
    }

    /** Sets the cold storage directory (null disables moving) and the grace period. */
    public void configure(@Nullable Destination archive, ArchiveGracePeriod timing) {
        settings = new ArchiveSettings(archive, timing);
    }

    private ArchiveGracePeriod timing() {
        return settings.timing();
    }

    /** Returns the detector for copies and compactions that hang in cold storage. */
    public ColdStorageStallDetector stallDetector() {
        return stalls;
    }

    /** Returns true if the segment has a verified copy that is still in its grace period. */
    public boolean hasPendingMove(int segmentNumber) {
        return pending.containsKey(segmentNumber);
    }

    /** Returns true if any copy has yet to replace its local file. */
    public boolean hasPendingMoves() {
        return !pending.isEmpty();
    }

    /** Returns true if {@link #completeDueMoves} would replace a local file now. */
    public boolean hasDueMoves() {
        return pending.keySet().stream().anyMatch(number -> !isInGracePeriod(number));
    }

    /** Returns the size of a segment in cold storage, or 0 if the segment is local. */
    public long archivedBytesOf(int segmentNumber) {
        ArchivedSegmentFile file = archived.get(segmentNumber);
        return file == null ? 0 : file.lengthBytes();
    }

    public SegmentId segmentId(int segmentNumber) {
        return files.segmentId(bucketId, segmentNumber);
    }

    public boolean isArchived(int segmentNumber) {
        return !archived.isEmpty() && archived.containsKey(segmentNumber);
    }

    /** Returns the highest archived segment number plus one, or 0 if none is archived. */
    int end() {
        Map.Entry<Integer, ArchivedSegmentFile> last = archived.lastEntry();
        return last == null ? 0 : last.getKey() + 1;
    }

    public int archivedSegmentCount() {
        return archived.size();
    }

    /** Total size of the archived segments. */
    public long archivedBytes() {
        return archived.values().stream().mapToLong(ArchivedSegmentFile::lengthBytes).sum();
    }

    /** Locks a segment for replacing its data file, waiting for any current holder. */
    public synchronized SegmentLock lockSegment(int segmentNumber, BooleanSupplier isCancelled)
            throws IOException {
        while (!lockedSegments.add(segmentNumber)) {
            if (isCancelled.getAsBoolean()) {
                throw new IOException("the store is closed");
            }
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }
        if (isArchived(segmentNumber)) {
            stalls.startWatchingThread();
        }
        return () -> release(segmentNumber);
    }

    private synchronized void release(int segmentNumber) {
        stalls.stopWatchingThread();
        lockedSegments.remove(segmentNumber);
        notifyAll();
    }

    /**
     * Copies a sealed segment to cold storage. The first {@link #completeDueMoves} after the grace
     * period replaces the local file with a link; without a grace period, this method does so.
     *
     * @throws IOException if the move failed; the segment remains readable
     */
    public void startMove(int segmentNumber, BooleanSupplier isCancelled) throws IOException {
        try (SegmentLock _ = lockSegment(segmentNumber, isCancelled)) {
            SegmentId segment = files.segmentId(bucketId, segmentNumber);
            completeDueMoves(segment, isCancelled);
            startMove(segment, isCancelled);
        }
    }

    private void startMove(SegmentId segment, BooleanSupplier cancellation) throws IOException {
        Destination archive = settings.destination();
        if (archive == null
                || isArchived(segment.segmentNumber())
                || hasPendingMove(segment.segmentNumber())) {
            return;
        }
        stalls.startWatchingThread();
        BooleanSupplier isCancelled = stalls.withProgressTracking(cancellation);
        ArchivedSegmentFile copy;
        try (DeviceFile opened = device.openForReading(segment.dataFile())) {
            DeviceFile source = opened.physicalFile();
            copy = ArchivedSegmentFile.in(archive.open(), files, segment, source.size());
            copy.requireOwner(device, COPY_WITHOUT_LINKS);
            change(() -> ArchiveIntentLog.add(device, segment, copy));
            try {
                copy.write(device, source, isCancelled);
                copy.sync(device);
                if (!copy.isCopyOf(device, source, isCancelled)) {
                    throw new IOException(
                            copy.target()
                                    + " failed verification: the data read back differs from the"
                                    + " data written");
                }
                var _ = archive.open(); // throws if the copy went to an empty mount point
            } catch (IOException e) {
                discardAfter(e, segment, copy); // frees the space if cold storage is full
                throw e;
            }
        }
        onVerified(segment, copy);
    }

    /** Starts the grace period of a verified copy, or links the copy if the period has passed. */
    private void onVerified(SegmentId segment, ArchivedSegmentFile copy) throws IOException {
        int number = segment.segmentNumber();
        pending.putIfAbsent(number, new PendingCopy(copy, timing().nowNanos()));
        if (!isInGracePeriod(number)) {
            link(segment, copy);
            LOG.info("moved segment {} of bucket {} to cold storage", number, bucketId);
            removeNote(segment, copy);
        }
    }

    private boolean isInGracePeriod(int segmentNumber) {
        PendingCopy copy = pending.get(segmentNumber);
        return copy != null && !timing().hasPassed(timing().grace(), copy.verifiedAtNanos());
    }

    private boolean hasPendingMove(SegmentId segment, ArchivedSegmentFile copy) {
        PendingCopy known = pending.get(segment.segmentNumber());
        return known != null && known.file().equals(copy);
    }

    private void removeNote(SegmentId segment, ArchivedSegmentFile copy) throws IOException {
        if (hasPendingMove(segment, copy)) {
            pending.remove(segment.segmentNumber());
        }
        change(() -> ArchiveIntentLog.remove(device, segment, copy));
    }

    private void discardAfter(IOException failure, SegmentId segment, ArchivedSegmentFile copy) {
        try {
            copy.delete(device);
            removeNote(segment, copy);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private void link(SegmentId segment, ArchivedSegmentFile copy) throws IOException {
        try {
            change(() -> ArchiveIntentLog.link(device, segment, copy));
        } finally {
            onReplaced(segment);
        }
        refreshLink(segment);
    }

    /** Renames a file over a locked segment's data file, unless the store is closed. */
    public void replaceSegmentFile(SegmentId segment, String path) throws IOException {
        change(() -> {
            device.createDirectories(segment.directory());
            ArchiveIntentLog.recordReplaceIntent(device, segment);
            device.rename(path, segment.dataFile());
        });
    }

    /** Returns true if cold storage is available, but lacks the segment's file. */
    public boolean isArchivedFileMissing(int segmentNumber) throws IOException {
        ArchivedSegmentFile file = archived.get(segmentNumber);
        return file != null && !file.exists(device);
    }

    /** Makes readers reopen a replaced file, which releases the disk space of the old file. */
    public void onReplaced(SegmentId segment) {
        files.mappings().invalidate(segment.dataFile());
        hasReplaced.set(true);
    }

    /** Modifies the data directory, unless the store was closed while cold storage was hanging. */
    private synchronized void change(IoRunnable change) throws IOException {
        if (closed) {
            throw new IOException("the store is closed");
        }
        device.requireLockHeld();
        change.run();
    }

    /**
     * Links the copies whose grace period has passed, and cleans up after a crash, a failure or a
     * repair. Copies in their grace period are not read.
     */
    public void completeDueMoves(BooleanSupplier isCancelled) throws IOException {
        for (int number : ArchiveIntentLog.segments(device, bucketId)) {
            if (isInGracePeriod(number)) {
                continue;
            }
            try (SegmentLock _ = lockSegment(number, isCancelled)) {
                boolean wasPending = hasPendingMove(number);
                completeDueMoves(segmentId(number), isCancelled);
                if (wasPending && !hasPendingMove(number) && !isArchived(number)) {
                    LOG.warn(
                            "the copy of segment {} of bucket {} in cold storage is missing or"
                                    + " differs after the grace period; keeping the local file",
                            number,
                            bucketId);
                }
            }
        }
    }

    /** Verifies or deletes the segment's archived files that have {@link ArchiveIntentLog}. */
    public void completeDueMoves(SegmentId segment, BooleanSupplier isCancelled)
            throws IOException {
        refreshLink(segment);
        if (!device.exists(segment.dataFile())) {
            pending.remove(segment.segmentNumber());
            return; // a noted file may be the only remaining copy
        }
        for (ArchivedSegmentFile copy : ArchiveIntentLog.pendingFilesOf(device, segment)) {
            stalls.startWatchingThread();
            ArchiveIntentLog.syncLink(device, segment); // or a crash could restore a dangling link
            if (copy.isLinkedIn(device, segment)) {
                removeNote(segment, copy);
                continue;
            }
            requireOwnerOfNoted(segment, copy);
            boolean isDuplicate =
                    hasPendingMove(segment.segmentNumber()) && !hasPendingMove(segment, copy);
            if (!isDuplicate
                    && isComplete(copy, segment, stalls.withProgressTracking(isCancelled))) {
                onVerified(segment, copy); // a snapshot of this store may already link to it
            } else {
                copy.delete(device);
                removeNote(segment, copy);
            }
        }
    }

    private void requireOwnerOfNoted(SegmentId segment, ArchivedSegmentFile copy)
            throws IOException {
        String remedy = "delete " + device.describe(ArchiveIntentLog.pathOf(segment, copy));
        try {
            copy.requireOwner(device, remedy);
        } catch (StorageUnavailableException e) {
            // A mount that loses the first uploads of a store also loses their directory.
            Destination archive = settings.destination();
            if (archive == null || archived.values().stream().anyMatch(copy::sharesDirectoryWith)) {
                throw e;
            }
            copy.createDirectoryIn(archive.open());
            copy.requireOwner(device, remedy);
        }
    }

    /** Returns true if the copy is durable and equals the segment's local file. */
    private boolean isComplete(
            ArchivedSegmentFile copy, SegmentId segment, BooleanSupplier isCancelled)
            throws IOException {
        if (isArchived(segment.segmentNumber())) {
            return false;
        }
        try (DeviceFile source = device.openForReading(segment.dataFile())) {
            boolean isComplete = copy.isCopyOf(device, source.physicalFile(), isCancelled);
            if (isComplete) {
                copy.sync(device);
            }
            return isComplete;
        }
    }

    /** Throws if any archived file belongs to another data directory, which may delete it. */
    public void requireOwnership() throws IOException {
        for (ArchivedSegmentFile file : oneFilePerDirectory()) {
            file.requireOwner(device, COPY_WITHOUT_LINKS);
        }
    }

    /** Keeps other accounts from the files that releases up to 0.10.0 have archived. */
    public void restrictAccess() throws IOException {
        for (ArchivedSegmentFile file : oneFilePerDirectory()) {
            file.restrictAccess(device);
        }
    }

    /** Binds the files that a restore has archived to the current place of the data directory. */
    public void claimOwnership() throws IOException {
        for (ArchivedSegmentFile file : oneFilePerDirectory()) {
            file.bindOwner(device, COPY_WITHOUT_LINKS);
        }
    }

    private List<ArchivedSegmentFile> oneFilePerDirectory() {
        Set<String> directories = new HashSet<>();
        return archived.values().stream()
                .filter(file -> directories.add(file.directoryPath()))
                .toList();
    }

    /**
     * Reads the start of one archived file, round robin. After a failure, the next call probes the
     * same file again. Not thread-safe.
     *
     * @throws IOException if the file is missing, unreadable or of the wrong length
     */
    public void probeNextFile() throws IOException {
        Map.Entry<Integer, ArchivedSegmentFile> next = archived.ceilingEntry(nextToProbe);
        next = next == null ? archived.firstEntry() : next;
        if (next == null) {
            return;
        }
        SegmentId segment = segmentId(next.getKey());
        try {
            next.getValue().probe(device, segment);
        } catch (IOException e) {
            if (next.getValue()
                    .isLinkedIn(device, segment)) { // else compaction has replaced the file
                throw e;
            }
        }
        nextToProbe = next.getKey() + 1;
    }

    /** Throws if a compaction of the segment would not be allowed to delete its archived file. */
    public void beforeCompaction(int segmentNumber) throws IOException {
        ArchivedSegmentFile file = archived.get(segmentNumber);
        if (file != null) {
            file.requireOwner(device, COPY_WITHOUT_LINKS);
        }
    }

    /**
     * Deletes the archived files that a compaction has replaced, including a copy in its grace
     * period. Archives the new file immediately, or erasing a long stream would bring every segment
     * back to the local disk. The caller has the segment's {@link SegmentLock}.
     *
     * @throws IOException if erased bytes may remain in cold storage
     */
    public void afterCompaction(SegmentId segment, BooleanSupplier isCancelled) throws IOException {
        boolean wasArchived = isArchived(segment.segmentNumber());
        completeDueMoves(segment, isCancelled);
        try {
            if (wasArchived) {
                startMove(segment, isCancelled);
            }
        } catch (IOException e) {
            LOG.warn(
                    "cannot move {} back to cold storage, so it remains on the local disk for now:"
                            + " {}",
                    segment.dataFile(),
                    e.toString());
        }
    }

    /** Makes the next reads reopen archived files, whose handles go stale if a mount is lost. */
    public void invalidateOpenFiles() {
        archived.keySet()
                .forEach(number ->
                        files.mappings().invalidate(files.segmentId(bucketId, number).dataFile()));
        hasReplaced.set(true);
    }

    /** Returns true if a data file was replaced after the previous call; clears that flag. */
    public boolean getAndClearFileReplaced() {
        return hasReplaced.get() && hasReplaced.getAndSet(false);
    }

    /** Prevents any further change to the data directory. */
    public synchronized void close() {
        closed = true;
    }

    /**
     * Returns the length that a link's target has according to its name; 0 if the name has none.
     */
    public static long parseLengthBytes(String linkTarget) {
        return new ArchivedSegmentFile(linkTarget).lengthBytes();
    }
}
