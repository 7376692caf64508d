package io.sierra.storage.bucket;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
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
 * The copy of a segment's file in an archive. It is written once, from front to back, under a name
 * that is never used again: object stores can neither rename nor change a file.
 *
 * <pre>
 * ARCHIVE/STORE_ID-HASH/data-directory                     its {@link ArchiveOwner}
 * ARCHIVE/STORE_ID-HASH/BUCKET-SEGMENT-LENGTH-RANDOM.evts  a copy
 * </pre>
 *
 * @param target of the link that leads to it
 */
record ArchivedFile(String target) {
    private static final int CHUNK_BYTES = 1 << 20;
    private static final Pattern NAME =
            Pattern.compile("\\d{5}-\\d{10}-(\\d{1,18})-\\p{XDigit}{16}\\.evts");

    /** Chooses the name of a new copy, and makes the store's directory in the archive. */
    static ArchivedFile in(Device archive, BucketFiles files, SegmentId segment, long lengthBytes)
            throws IOException {
        int owner = ArchiveOwner.of(files.device()).hashCode();
        String directory = "%s-%08x".formatted(files.storeId(), owner);
        archive.createDirectories(directory);
        return new ArchivedFile(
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

    private String name() {
        return target.substring(nameStart());
    }

    /** Path of its directory. */
    String directoryPath() {
        return target.substring(0, Math.max(1, nameStart() - 1));
    }

    boolean sharesDirectoryWith(ArchivedFile other) {
        return directoryPath().equals(other.directoryPath());
    }

    /** Creates its directory, unless that belongs to another archive. */
    void createDirectoryIn(Device archive) throws IOException {
        String directory = new ArchivedFile(directoryPath()).name();
        if (archive.describe(directory).equals(directoryPath())) {
            archive.createDirectories(directory);
        }
    }

    /** Its directory, which an empty mount point lacks: so no file is taken for deleted there. */
    private Device directory(Device store) throws IOException {
        return store.outside(directoryPath());
    }

    /** Length that its name tells, so that nobody asks the archive; 0 if it was named by hand. */
    long lengthBytes() {
        Matcher name = NAME.matcher(name());
        return name.matches() ? Long.parseLong(name.group(1)) : 0;
    }

    /** Whether a segment's link leads to it, also if the archive has been moved since. */
    boolean isLinkedIn(Device store, SegmentId segment) throws IOException {
        return store.linkTarget(segment.dataFile())
                .filter(found -> new ArchivedFile(found).name().equals(name()))
                .isPresent();
    }

    /** Writes it. Rests as long as it works, which leaves the store's disk to appends. */
    void write(Device store, DeviceFile source, BooleanSupplier isCancelled) throws IOException {
        long length = source.size();
        try (Arena arena = Arena.ofShared();
                DeviceFile copy = directory(store).create(name())) {
            ByteBuffer chunk = newChunk(arena);
            for (long offset = 0; offset < length; offset += CHUNK_BYTES) {
                requireWanted(isCancelled);
                long start = System.nanoTime();
                source.read(chunk.clear(), offset);
                copy.write(chunk.flip(), offset);
                LockSupport.parkNanos(System.nanoTime() - start);
            }
            copy.sync(); // only now: a sync may end the upload to an object store
        }
    }

    /**
     * Whether it is there with just these bytes, read past the system's cache if that is possible.
     */
    boolean isCopyOf(Device store, DeviceFile source, BooleanSupplier isCancelled)
            throws IOException {
        long length = source.size();
        try (Arena arena = Arena.ofShared();
                DeviceFile opened = directory(store).openUncachedForReading(name())) {
            DeviceFile copy = opened.stored();
            ByteBuffer ours = newChunk(arena);
            ByteBuffer theirs = newChunk(arena);
            boolean isSame = copy.size() == length;
            for (long offset = 0; isSame && offset < length; offset += CHUNK_BYTES) {
                requireWanted(isCancelled);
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
     * Checks its length and reads its first block through a segment's link. A mount may answer
     * anything but a read from its cache.
     */
    void probe(Device store, SegmentId segment) throws IOException {
        try (Arena arena = Arena.ofShared();
                DeviceFile opened = store.openUncachedForReading(segment.dataFile())) {
            DeviceFile file = opened.stored();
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

    private void requireWanted(BooleanSupplier isCancelled) throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException(
                    target + ": copying was canceled and will resume at the next startup");
        }
    }

    /** Makes its bytes and its name durable, whoever has written it. */
    void sync(Device store) throws IOException {
        Device directory = directory(store);
        try (DeviceFile copy = directory.openForReading(name())) {
            copy.sync();
        }
        directory.syncDirectory("");
    }

    /**
     * Returns if a store may delete it. One that was named by hand has no owner.
     *
     * @param remedy for a copy of its {@link ArchiveOwner}
     */
    void requireOwner(Device store, String remedy) throws IOException {
        if (NAME.matcher(name()).matches()) {
            ArchiveOwner.require(store, directory(store), remedy);
        }
    }

    /** Deletes it for good. Only for its {@linkplain #requireOwner owner}. */
    void delete(Device store) throws IOException {
        Device directory = directory(store);
        directory.delete(name());
        directory.syncDirectory("");
    }
}
