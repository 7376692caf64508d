package io.sierra.storage.bucket;

import io.sierra.storage.bucket.internal.ArchiveTiming;
import io.sierra.storage.bucket.internal.StallDetector;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.HashSet;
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
 * Moves sealed segments of a bucket to an archive, and knows which ones are there: their {@code
 * data.evts} is a link. Indexes stay in the store. May be used from any thread.
 *
 * <pre>
 * step                                    after a crash
 * the name of the copy is noted           the note goes
 * the copy is written and verified        it is verified again, and deleted if it differs
 * the grace period passes                 the same, and the grace period starts again
 * the copy is verified again              the same
 * a link takes the place of the file      one of them is there, both are whole
 * the note goes
 * </pre>
 *
 * <p>The grace period is for mounts that acknowledge a write before they have uploaded it.
 *
 * <p>Whoever replaces a link {@linkplain ArchiveNotes#beforeReplacing notes} its target first,
 * which is deleted by the same rule, and only by its {@link ArchiveOwner}.
 */
public final class BucketArchive {
    private static final Logger LOG = LoggerFactory.getLogger(BucketArchive.class);

    /** Pause between two looks whether a wait is still wanted. */
    private static final long LOOK_MILLIS = 100;

    /** Remedy for a copy of a data directory that has the links of the original. */
    private static final String COPY_WITHOUT_LINKS =
            "stop the server and make the copy again with cp -rL";

    private final int bucketId;
    private final BucketFiles files;
    private final Device device;

    /** Archived files, by the numbers of their segments. */
    private final ConcurrentNavigableMap<Integer, ArchivedFile> archived =
            new ConcurrentSkipListMap<>();

    /** Segments whose file somebody is about to replace; under the lock. */
    private final Set<Integer> held = new HashSet<>();

    /** Copies in their grace period, by segment number. Changed with the segment's {@link Hold}. */
    private final Map<Integer, PendingCopy> pending = new ConcurrentHashMap<>();

    /** Watches the owner of a {@link Hold} once its work involves the archive. */
    private final StallDetector stalls = new StallDetector(() -> timing().nowNanos());

    /** The segment at which {@link #probeNext} continues. Only for its thread. */
    private int nextToProbe;

    private final AtomicBoolean hasReplaced = new AtomicBoolean();

    @Published
    private volatile Setup setup = new Setup(/* destination= */ null, ArchiveTiming.DEFAULT);

    @Published private volatile boolean closed;

    /** The archive that segments are moved to. */
    @FunctionalInterface
    public interface Destination {
        /**
         * Its directory.
         *
         * @throws IOException if it is not there now
         */
        Device open() throws IOException;
    }

    private record Setup(@Nullable Destination destination, ArchiveTiming timing) {}

    /** A verified copy that is not linked yet. */
    private record PendingCopy(ArchivedFile file, long verifiedAtNanos) {}

    /** The right to replace a segment's file. */
    interface Hold extends AutoCloseable {
        @Override
        void close();
    }

    /** Finds the links among the sealed segments, without a look at the archive. */
    BucketArchive(int bucketId, BucketFiles files, int openSegment) throws IOException {
        this.bucketId = bucketId;
        this.files = files;
        this.device = files.device();
        for (int number = 0; number < openSegment; number++) {
            lookAtLink(files.segment(bucketId, number));
        }
    }

    private void lookAtLink(SegmentId segment) throws IOException {
        device.linkTarget(segment.dataFile())
                .ifPresentOrElse(
                        target -> archived.put(segment.segmentNumber(), new ArchivedFile(target)),
                        () -> archived.remove(segment.segmentNumber()));
    }

    /** Sets the archive; without one nothing is moved. */
    public void moveTo(Destination archive) {
        configure(archive, timing());
    }

    /** Sets the archive, or null for none, and the grace period. */
    public void configure(@Nullable Destination archive, ArchiveTiming timing) {
        setup = new Setup(archive, timing);
    }

    private ArchiveTiming timing() {
        return setup.timing();
    }

    /** Detects a copy or a compaction that hangs in the archive. */
    public StallDetector stalls() {
        return stalls;
    }

    /** Whether a segment has a verified copy in the archive that is not linked yet. */
    public boolean isPending(int segmentNumber) {
        return pending.containsKey(segmentNumber);
    }

    /** A segment of the bucket. */
    public SegmentId segment(int segmentNumber) {
        return files.segment(bucketId, segmentNumber);
    }

    /** Whether a segment is in an archive. */
    public boolean has(int segmentNumber) {
        return !archived.isEmpty() && archived.containsKey(segmentNumber);
    }

    /** Number of the first segment behind all archived ones. */
    int end() {
        Map.Entry<Integer, ArchivedFile> last = archived.lastEntry();
        return last == null ? 0 : last.getKey() + 1;
    }

    /** Number of archived segments. */
    public int segments() {
        return archived.size();
    }

    /** Length of their files. */
    public long lengthBytes() {
        return archived.values().stream().mapToLong(ArchivedFile::lengthBytes).sum();
    }

    /** Waits until nobody else is about to replace a segment's file. */
    synchronized Hold hold(int segmentNumber, BooleanSupplier isCancelled) throws IOException {
        while (!held.add(segmentNumber)) {
            if (isCancelled.getAsBoolean()) {
                throw new IOException("the store is closed");
            }
            try {
                wait(LOOK_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }
        if (has(segmentNumber)) {
            stalls.begin();
        }
        return () -> release(segmentNumber);
    }

    private synchronized void release(int segmentNumber) {
        stalls.end();
        held.remove(segmentNumber);
        notifyAll();
    }

    /**
     * Copies a sealed segment to the archive. The first {@link #settle} after the grace period
     * replaces the local file by a link; without a grace period this method does.
     *
     * @throws IOException if that has failed; the segment can be read as before
     */
    public void move(int segmentNumber, BooleanSupplier isCancelled) throws IOException {
        try (Hold _ = hold(segmentNumber, isCancelled)) {
            SegmentId segment = files.segment(bucketId, segmentNumber);
            settle(segment, isCancelled);
            move(segment, isCancelled);
        }
    }

    private void move(SegmentId segment, BooleanSupplier cancellation) throws IOException {
        Destination archive = setup.destination();
        if (archive == null || has(segment.segmentNumber()) || isPending(segment.segmentNumber())) {
            return;
        }
        stalls.begin();
        BooleanSupplier isCancelled = stalls.reporting(cancellation);
        ArchivedFile copy;
        try (DeviceFile opened = device.openForReading(segment.dataFile())) {
            DeviceFile source = opened.stored();
            copy = ArchivedFile.in(archive.open(), files, segment, source.size());
            copy.requireOwner(device, COPY_WITHOUT_LINKS);
            change(() -> ArchiveNotes.add(device, segment, copy));
            try {
                copy.write(device, source, isCancelled);
                copy.sync(device);
                if (!copy.isCopyOf(device, source, isCancelled)) {
                    throw new IOException(
                            copy.target()
                                    + " failed verification: the data read back differs from the"
                                    + " data written");
                }
                var _ = archive.open(); // else all this may have gone into an empty mount point
            } catch (IOException e) {
                discardAfter(e, segment, copy); // a full archive needs the room
                throw e;
            }
        }
        onVerified(segment, copy);
    }

    /** Starts the grace period of a copy that was just verified, or links it if that is over. */
    private void onVerified(SegmentId segment, ArchivedFile copy) throws IOException {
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

    private boolean isPending(SegmentId segment, ArchivedFile copy) {
        PendingCopy known = pending.get(segment.segmentNumber());
        return known != null && known.file().equals(copy);
    }

    private void removeNote(SegmentId segment, ArchivedFile copy) throws IOException {
        if (isPending(segment, copy)) {
            pending.remove(segment.segmentNumber());
        }
        change(() -> ArchiveNotes.remove(device, segment, copy));
    }

    private void discardAfter(IOException failure, SegmentId segment, ArchivedFile copy) {
        try {
            copy.delete(device);
            removeNote(segment, copy);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private void link(SegmentId segment, ArchivedFile copy) throws IOException {
        try {
            change(() -> ArchiveNotes.link(device, segment, copy));
        } finally {
            files.mappings().invalidate(segment.dataFile()); // the disk gets its room back
            hasReplaced.set(true);
        }
        lookAtLink(segment);
    }

    private interface Change {
        void make() throws IOException;
    }

    /**
     * Changes the store's directory, unless the archive has held this thread up beyond its close.
     */
    private synchronized void change(Change change) throws IOException {
        if (closed) {
            throw new IOException("the store is closed");
        }
        device.requireLock();
        change.make();
    }

    /**
     * Links the copies whose grace period is over, and finishes what a crash, a failure or a repair
     * has left. Copies in their grace period are not read.
     */
    public void settle(BooleanSupplier isCancelled) throws IOException {
        for (int number : ArchiveNotes.segments(device, bucketId)) {
            if (isInGracePeriod(number)) {
                continue;
            }
            try (Hold _ = hold(number, isCancelled)) {
                boolean wasPending = isPending(number);
                settle(segment(number), isCancelled);
                if (wasPending && !isPending(number) && !has(number)) {
                    LOG.warn(
                            "the copy of segment {} of bucket {} in cold storage is missing or"
                                    + " differs after the grace period; keeping the local file",
                            number,
                            bucketId);
                }
            }
        }
    }

    /** Verifies or deletes each noted file of a segment, even during its grace period. */
    private void settle(SegmentId segment, BooleanSupplier isCancelled) throws IOException {
        lookAtLink(segment);
        if (!device.exists(segment.dataFile())) {
            pending.remove(segment.segmentNumber());
            return; // a noted file may be all that is left of it
        }
        for (ArchivedFile copy : ArchiveNotes.of(device, segment)) {
            stalls.begin();
            ArchiveNotes.syncLink(device, segment); // or a link may come back without its target
            if (copy.isLinkedIn(device, segment)) {
                removeNote(segment, copy);
                continue;
            }
            requireOwnerOfNoted(segment, copy);
            boolean isDuplicate = isPending(segment.segmentNumber()) && !isPending(segment, copy);
            if (!isDuplicate && isWhole(copy, segment, stalls.reporting(isCancelled))) {
                onVerified(segment, copy); // a snapshot of this store may have linked it already
            } else {
                copy.delete(device);
                removeNote(segment, copy);
            }
        }
    }

    private void requireOwnerOfNoted(SegmentId segment, ArchivedFile copy) throws IOException {
        String remedy = "delete " + device.describe(ArchiveNotes.pathOf(segment, copy));
        try {
            copy.requireOwner(device, remedy);
        } catch (UnreachableException e) {
            // A mount that loses the first uploads of a store also loses their directory.
            Destination archive = setup.destination();
            if (archive == null || archived.values().stream().anyMatch(copy::sharesDirectoryWith)) {
                throw e;
            }
            copy.createDirectoryIn(archive.open());
            copy.requireOwner(device, remedy);
        }
    }

    /** Whether a file is a durable copy of a segment that is still in the store. */
    private boolean isWhole(ArchivedFile copy, SegmentId segment, BooleanSupplier isCancelled)
            throws IOException {
        if (has(segment.segmentNumber())) {
            return false;
        }
        try (DeviceFile source = device.openForReading(segment.dataFile())) {
            boolean isWhole = copy.isCopyOf(device, source.stored(), isCancelled);
            if (isWhole) {
                copy.sync(device);
            }
            return isWhole;
        }
    }

    /** Fails if archived files belong to another data directory, which may delete them. */
    public void requireOwner() throws IOException {
        Set<String> directories = new HashSet<>();
        for (ArchivedFile file : archived.values()) {
            if (directories.add(file.directoryPath())) {
                file.requireOwner(device, COPY_WITHOUT_LINKS);
            }
        }
    }

    /**
     * Reads the start of one archived file, the next one at each call. A file that fails is tried
     * again by the next call. For one thread.
     *
     * @throws IOException if the file is missing, unreadable or of the wrong length
     */
    public void probeNext() throws IOException {
        Map.Entry<Integer, ArchivedFile> next = archived.ceilingEntry(nextToProbe);
        next = next == null ? archived.firstEntry() : next;
        if (next == null) {
            return;
        }
        SegmentId segment = segment(next.getKey());
        try {
            next.getValue().probe(device, segment);
        } catch (IOException e) {
            if (next.getValue().isLinkedIn(device, segment)) { // else a compaction has replaced it
                throw e;
            }
        }
        nextToProbe = next.getKey() + 1;
    }

    /**
     * To be called before a segment is written again.
     *
     * @throws IOException if its old file could not be deleted afterwards
     */
    void beforeErasing(int segmentNumber) throws IOException {
        ArchivedFile file = archived.get(segmentNumber);
        if (file != null) {
            file.requireOwner(device, COPY_WITHOUT_LINKS);
        }
    }

    /**
     * Deletes from the archive what an erasure has replaced, including a copy in its grace period.
     * Copies the new file of an archived segment at once: a long stream would else bring all of the
     * archive back. With the segment's {@link Hold}.
     *
     * @throws IOException if erased bytes may still be in the archive
     */
    void afterErasing(SegmentId segment, BooleanSupplier isCancelled) throws IOException {
        boolean wasArchived = has(segment.segmentNumber());
        settle(segment, isCancelled);
        try {
            if (wasArchived) {
                move(segment, isCancelled);
            }
        } catch (IOException e) {
            LOG.warn("{} remains on the local disk for now: {}", segment.dataFile(), e.toString());
        }
    }

    /** Has archived files opened anew by the next read: those of a lost mount may stay stale. */
    public void forgetFiles() {
        archived.keySet()
                .forEach(number ->
                        files.mappings().invalidate(files.segment(bucketId, number).dataFile()));
        hasReplaced.set(true);
    }

    /** Whether a file was replaced since the last call: whoever has it open has to let it go. */
    boolean takeReplaced() {
        return hasReplaced.get() && hasReplaced.getAndSet(false);
    }

    /** Changes nothing in the store from now on. */
    synchronized void close() {
        closed = true;
    }
}
