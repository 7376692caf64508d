package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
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
 * the copy is written and read again      it is linked if it is whole, else deleted
 * a link takes the place of the file      one of them is there, both are whole
 * the note goes
 * </pre>
 *
 * <p>Whoever replaces a link {@linkplain ArchiveNotes#beforeReplacing notes} its target first,
 * which is deleted by the same rule, and only by its {@link ArchiveOwner}.
 */
public final class BucketArchive {
    private static final Logger LOG = LoggerFactory.getLogger(BucketArchive.class);

    /** Pause between two looks whether a wait is still wanted. */
    private static final long LOOK_MILLIS = 100;

    /** Remedy for a copy of a data directory that has the links of the original. */
    private static final String COPY_WITHOUT_LINKS = "stop it and copy it again with cp -rL";

    private final int bucketId;
    private final BucketFiles files;
    private final Device device;

    /** Archived files, by the numbers of their segments. */
    private final ConcurrentNavigableMap<Integer, ArchivedFile> archived =
            new ConcurrentSkipListMap<>();

    /** Segments whose file somebody is about to replace; under the lock. */
    private final Set<Integer> held = new HashSet<>();

    private final AtomicBoolean hasReplaced = new AtomicBoolean();
    @Published private volatile @Nullable Destination destination;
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
        destination = archive;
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
        return () -> release(segmentNumber);
    }

    private synchronized void release(int segmentNumber) {
        held.remove(segmentNumber);
        notifyAll();
    }

    /**
     * Moves a sealed segment to the archive.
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

    private void move(SegmentId segment, BooleanSupplier isCancelled) throws IOException {
        Destination archive = destination;
        if (archive == null || has(segment.segmentNumber())) {
            return;
        }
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
                    throw new IOException(copy.target() + " does not keep what is written");
                }
                var _ = archive.open(); // else all this may have gone into an empty mount point
            } catch (IOException e) {
                discardAfter(e, segment, copy); // a full archive needs the room
                throw e;
            }
        }
        link(segment, copy);
        change(() -> ArchiveNotes.remove(device, segment, copy));
    }

    private void discardAfter(IOException failure, SegmentId segment, ArchivedFile copy) {
        try {
            copy.delete(device);
            change(() -> ArchiveNotes.remove(device, segment, copy));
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

    /** Finishes what a crash, a failure or a repair has left. */
    public void settle(BooleanSupplier isCancelled) throws IOException {
        for (int number : ArchiveNotes.segments(device, bucketId)) {
            try (Hold _ = hold(number, isCancelled)) {
                settle(files.segment(bucketId, number), isCancelled);
            }
        }
    }

    private void settle(SegmentId segment, BooleanSupplier isCancelled) throws IOException {
        lookAtLink(segment);
        if (!device.exists(segment.dataFile())) {
            return; // a noted file may be all that is left of it
        }
        for (ArchivedFile copy : ArchiveNotes.of(device, segment)) {
            ArchiveNotes.syncLink(device, segment); // or a link may come back without its target
            if (!copy.isLinkedIn(device, segment)) {
                copy.requireOwner(
                        device, "delete " + device.describe(ArchiveNotes.pathOf(segment, copy)));
                if (isWhole(copy, segment, isCancelled)) {
                    link(segment, copy); // a snapshot of this store may have gone on, and linked it
                } else {
                    copy.delete(device);
                }
            }
            change(() -> ArchiveNotes.remove(device, segment, copy));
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
     * Deletes from the archive what an erasure has replaced, and moves the new file there at once:
     * a long stream would else bring all of the archive back. With the segment's {@link Hold}.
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
            LOG.warn("{} stays in the store for now: {}", segment.dataFile(), e.toString());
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
