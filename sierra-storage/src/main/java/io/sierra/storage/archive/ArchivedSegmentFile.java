package io.sierra.storage.archive;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The copy of a segment's data file in cold storage. The copy is written once, sequentially, under
 * a name that is never reused, because object stores can neither rename nor modify a file.
 *
 * <pre>
 * ARCHIVE/STORE_ID-HASH/data-directory                     the {@link ArchiveOwnershipGuard}
 * ARCHIVE/STORE_ID-HASH/BUCKET-SEGMENT-LENGTH-RANDOM.evts  a copy
 * </pre>
 *
 * @param target path of the copy, as stored in the segment's link
 */
record ArchivedSegmentFile(String target) {
    private static final int CHUNK_BYTES = 1 << 20;
    private static final Pattern DIRECTORY_NAME = Pattern.compile("[-0-9a-f]{36}-[0-9a-f]{8}");
    private static final Pattern NAME =
            Pattern.compile("\\d{5}-\\d{10}-(\\d{1,18})-\\p{XDigit}{16}\\.evts");

    /** Chooses a name for a new copy, and creates the store's directory in cold storage. */
    static ArchivedSegmentFile in(
            Device archive, BucketFiles files, SegmentId segment, long lengthBytes)
            throws IOException {
        int owner = ArchiveOwnershipGuard.of(files.device()).hashCode();
        String directory = "%s-%08x".formatted(files.storeId(), owner);
        archive.createDirectories(directory);
        archive.restrictAccess(directory);
        return new ArchivedSegmentFile(
                archive.describe(
                        String.format(
                                Locale.ROOT,
                                "%s/%05d-%010d-%d-%016x.evts",
                                directory,
                                segment.bucketId(),
                                segment.segmentNumber(),
                                lengthBytes,
                                files.secrets().nextLong())));
    }

    private int nameStart() {
        return Math.max(target.lastIndexOf('/'), target.lastIndexOf(File.separatorChar)) + 1;
    }

    String name() {
        return target.substring(nameStart());
    }

    String directoryPath() {
        return target.substring(0, Math.max(1, nameStart() - 1));
    }

    boolean sharesDirectoryWith(ArchivedSegmentFile other) {
        return directoryPath().equals(other.directoryPath());
    }

    /** Creates this file's directory, unless the directory lies outside the given archive. */
    void createDirectoryIn(Device archive) throws IOException {
        String directory = new ArchivedSegmentFile(directoryPath()).name();
        if (archive.describe(directory).equals(directoryPath())) {
            archive.createDirectories(directory);
        }
    }

    /** Opens this file's directory. Throws on an empty mount point, which only hides files. */
    private Device directory(Device store) throws IOException {
        return store.openExternalDirectory(directoryPath());
    }

    /** Keeps other accounts out of this file's directory, unless an operator has named it. */
    void restrictAccess(Device store) throws IOException {
        if (DIRECTORY_NAME.matcher(new ArchivedSegmentFile(directoryPath()).name()).matches()) {
            directory(store).restrictAccess("");
        }
    }

    boolean exists(Device store) throws IOException {
        return directory(store).exists(name());
    }

    /** Returns the length encoded in the file name, without I/O; 0 if the name is nonstandard. */
    long lengthBytes() {
        Matcher name = NAME.matcher(name());
        return name.matches() ? Long.parseLong(name.group(1)) : 0;
    }

    /** Returns true if the segment links to a file of this name, in any directory. */
    boolean isLinkedIn(Device store, SegmentId segment) throws IOException {
        return store.linkTarget(segment.dataFile())
                .filter(found -> new ArchivedSegmentFile(found).name().equals(name()))
                .isPresent();
    }

    /** Copies the source to this file. Idles half of the time, to leave the disk to appends. */
    void write(Device store, DeviceFile source, BooleanSupplier isCancelled) throws IOException {
        long length = source.size();
        try (Arena arena = Arena.ofShared();
                DeviceFile copy = directory(store).create(name())) {
            ByteBuffer chunk = newChunk(arena);
            for (long offset = 0; offset < length; offset += CHUNK_BYTES) {
                checkNotCancelled(isCancelled);
                long start = System.nanoTime();
                source.read(chunk.clear(), offset);
                copy.write(chunk.flip(), offset);
                LockSupport.parkNanos(System.nanoTime() - start);
            }
            copy.sync(); // only at the end: a sync may complete an object store upload
        }
    }

    /** Returns true if this file exists and equals the source. Bypasses the cache if possible. */
    boolean isCopyOf(Device store, DeviceFile source, BooleanSupplier isCancelled)
            throws IOException {
        long length = source.size();
        try (Arena arena = Arena.ofShared();
                DeviceFile opened = directory(store).openUncachedForReading(name())) {
            DeviceFile copy = opened.physicalFile();
            ByteBuffer ours = newChunk(arena);
            ByteBuffer theirs = newChunk(arena);
            boolean isSame = copy.size() == length;
            for (long offset = 0; isSame && offset < length; offset += CHUNK_BYTES) {
                checkNotCancelled(isCancelled);
                source.read(ours.clear(), offset);
                copy.read(theirs.clear(), offset);
                isSame = ours.flip().equals(theirs.flip());
            }
            return isSame;
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /**
     * Checks this file's length and reads its first block through the segment's link. A mount may
     * serve anything except a read from its cache.
     */
    void probe(Device store, SegmentId segment) throws IOException {
        try (Arena arena = Arena.ofShared();
                DeviceFile opened = store.openUncachedForReading(segment.dataFile())) {
            DeviceFile file = opened.physicalFile();
            if (lengthBytes() > 0 && file.size() != lengthBytes()) {
                throw new IOException(
                        "%s has %d bytes instead of %d"
                                .formatted(target, file.size(), lengthBytes()));
            }
            try {
                file.read(newChunk(arena).limit(Device.MAX_BLOCK_BYTES), 0);
            } catch (IOException e) {
                throw new IOException(target + " cannot be read: " + e.getMessage(), e);
            }
        }
    }

    private static ByteBuffer newChunk(Arena arena) {
        return arena.allocate(CHUNK_BYTES, Device.MAX_BLOCK_BYTES).asByteBuffer();
    }

    private void checkNotCancelled(BooleanSupplier isCancelled) throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException(
                    target + ": copying was canceled and will resume at the next startup");
        }
    }

    /** Makes this file's contents and name durable, even if an earlier process wrote the file. */
    void sync(Device store) throws IOException {
        Device directory = directory(store);
        try (DeviceFile copy = directory.openForReading(name())) {
            copy.sync();
        }
        directory.syncDirectory("");
    }

    /**
     * Throws unless the store may delete this file. A file with a nonstandard name has no owner.
     *
     * @param remedy see {@link ArchiveOwnershipGuard#require}
     */
    void requireOwner(Device store, String remedy) throws IOException {
        if (NAME.matcher(name()).matches()) {
            ArchiveOwnershipGuard.require(store, directory(store), remedy);
        }
    }

    /**
     * Ends the time in which this file's directory follows a moved store; see {@link
     * ArchiveOwnershipTransferMarker}.
     */
    void bindOwner(Device store, String remedy) throws IOException {
        Device directory = directory(store);
        if (ArchiveOwnershipTransferMarker.existsIn(directory)) {
            requireOwner(store, remedy);
            ArchiveOwnershipTransferMarker.remove(directory);
        }
    }

    /** Durably deletes this file. The caller must have checked {@link #requireOwner}. */
    void delete(Device store) throws IOException {
        Device directory = directory(store);
        directory.delete(name());
        directory.syncDirectory("");
    }
}
