package io.sierra.storage.io;

import io.sierra.storage.io.MemoryDirectoryTree.RegularFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk that simulates the loss of unsynced data.
 *
 * <p>{@link #crash} returns the disk as the next startup finds it: all synced data and a random
 * subset of the rest. Each 512-byte sector, file length and directory entry survives independently.
 * A sector that was written repeatedly may hold any of its versions, and a rename is atomic. The
 * crashed device and its files then fail all operations, but their mappings stay readable. It
 * shares its synced data with its successor, and must not be crashed again.
 *
 * <p>{@link #close} only releases the lock, so a test can reopen a store on the same device. Files
 * take their full size in memory, even if they are sparse.
 */
public final class MemoryDevice implements Device {
    private final MemoryDirectoryTree names;

    /** Mounted disks, by mount point. A crashed or copied device has none. */
    private final Map<String, Device> mounts = new ConcurrentHashMap<>();

    private String identity = "original";
    private boolean locked;
    private volatile boolean crashed;

    public MemoryDevice() {
        this(new MemoryDirectoryTree(MemoryDiskSpace.unlimited()));
    }

    /** Creates a copy-on-write disk, where an overwrite needs extra space until the next sync. */
    public static MemoryDevice copyingOnWrite() {
        return new MemoryDevice(
                new MemoryDirectoryTree(MemoryDiskSpace.unlimited(/* copiesOnWrite= */ true)));
    }

    private MemoryDevice(MemoryDirectoryTree names) {
        this.names = names;
    }

    /** Simulates a power loss, and returns the disk that survives it. */
    public MemoryDevice crash(RandomGenerator random) {
        return crash(new CrashPolicy.RandomSubset(random));
    }

    /** Like {@link #crash}, but loses all unsynced data. */
    public MemoryDevice crashLosingAllUnsynced() {
        return crash(new CrashPolicy.LoseAll());
    }

    /** Like {@link #crash}, but keeps all unsynced data, as when only the process dies. */
    public MemoryDevice crashKeepingAllUnsynced() {
        return crash(new CrashPolicy.KeepAll());
    }

    private synchronized MemoryDevice crash(CrashPolicy policy) {
        crashed = true;
        return new MemoryDevice(names.crash(policy));
    }

    /** Mounts a disk at a directory for {@link #openExternalDirectory}; a null disk unmounts it. */
    public void mount(String directory, @Nullable Device disk) {
        mounts.compute(directory, (_, _) -> disk);
    }

    /** Mounts what another disk has mounted, because a crash or a copy has no mounts. */
    public MemoryDevice withMountsOf(MemoryDevice other) {
        mounts.putAll(other.mounts);
        return this;
    }

    /** Returns the disk that is mounted at a directory. */
    public Device mountedAt(String directory) {
        return Objects.requireNonNull(mounts.get(directory));
    }

    /** Returns an independent copy of this disk, with everything synced. */
    public synchronized MemoryDevice copy() {
        return new MemoryDevice(names.copy());
    }

    /** Returns a copy with a new identity, like {@code cp -a}. A crash resets the identity. */
    public MemoryDevice copyOfFiles() {
        MemoryDevice copy = copy();
        copy.identity = "copy of " + identity;
        return copy;
    }

    /** A file keeps its version through a crash only if the file was synced. */
    @Override
    public synchronized long modificationStampOf(String path) throws IOException {
        Optional<String> target = linkTarget(path);
        return target.isPresent() ? target.get().hashCode() : names.file(path).version();
    }

    @Override
    public String directoryIdentityOf(String directory) {
        return identity;
    }

    /**
     * Sets the free space, as if other programs had used or freed the rest. Only new blocks and new
     * directory entries need space. A crash removes the limit.
     */
    public synchronized void setUsableBytes(long bytes) {
        names.space().setUsableBytes(bytes);
    }

    /**
     * Flips the bits of {@code mask} in one byte, to simulate bit rot.
     *
     * @return false if a {@link PackedSegmentFile} omits the byte; its redundant head is corrupted
     *     instead
     */
    public synchronized boolean flipBits(String path, long fileOffset, int mask)
            throws IOException {
        MemoryFileImage file = names.file(DevicePath.check(path));
        DeviceFile stored = new MemoryFile(this, describe(path), file, /* writable= */ false);
        ByteBuffer head = ExtentTable.readHead(stored);
        CompressedFileHeader compressed = head == null ? null : CompressedFileHeader.decode(head);
        if (compressed != null) {
            return RecordCorrupter.corrupt(stored, file, compressed, fileOffset, mask);
        }
        ExtentTable pieces = head == null ? null : ExtentTable.read(stored, head);
        if (pieces == null) {
            file.flip(fileOffset, mask);
            return true;
        }
        int piece = pieces.extentIndexAt(fileOffset);
        long place = pieces.physicalStartOf(piece) + fileOffset - pieces.logicalStartOf(piece);
        boolean isHere = place < pieces.physicalEndOf(piece);
        file.flip(isHere ? place : fileOffset % ExtentTable.HEAD_BYTES, mask);
        return isHere;
    }

    /** Returns true if a name, as returned by {@link #describe}, still refers to this file. */
    synchronized boolean refersTo(String name, MemoryFileImage image) {
        return names.get(name.substring(describe("").length())) instanceof RegularFile file
                && file.image == image;
    }

    @Override
    public synchronized void lock() throws IOException {
        requirePower();
        if (locked) {
            throw new IOException("memory is in use by process " + ProcessHandle.current().pid());
        }
        locked = true;
    }

    @Override
    public synchronized DeviceFile create(String path) throws IOException {
        requirePower();
        return new MemoryFile(this, describe(path), names.create(DevicePath.check(path)), true);
    }

    @Override
    public synchronized DeviceFile open(String path) throws IOException {
        requirePower();
        return new MemoryFile(this, describe(path), names.file(DevicePath.check(path)), true);
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        String target = linkTarget(path).orElse(null);
        if (target == null) {
            return openOwnForReading(path);
        }
        try {
            return openExternalDirectory(DevicePath.parent(target))
                    .openForReading(DevicePath.name(target));
        } catch (NoSuchFileException | StorageUnavailableException e) {
            throw StorageUnavailableException.ofLink(describe(path), target, e);
        }
    }

    @Override
    public synchronized Optional<String> linkTarget(String path) throws IOException {
        requirePower();
        return names.get(DevicePath.check(path)) instanceof MemoryDirectoryTree.Link link
                ? Optional.of(link.target)
                : Optional.empty();
    }

    @Override
    public synchronized void createLink(String path, String target) throws IOException {
        requirePower();
        names.createLink(DevicePath.check(path), target);
    }

    @Override
    public Device openExternalDirectory(String directory) throws IOException {
        requirePower();
        for (Map.Entry<String, Device> mount : mounts.entrySet()) {
            if ((directory + "/").startsWith(mount.getKey() + "/")) {
                String below =
                        directory.substring(
                                Math.min(directory.length(), mount.getKey().length() + 1));
                if (mount.getValue().exists(below)) {
                    return new MountedDirectory(mount.getValue(), below, directory);
                }
            }
        }
        throw new StorageUnavailableException(directory + " cannot be reached: is it mounted?");
    }

    private synchronized DeviceFile openOwnForReading(String path) throws IOException {
        requirePower();
        return PackedSegmentFile.wrapIfPacked(
                new MemoryFile(this, describe(path), names.file(DevicePath.check(path)), false),
                path);
    }

    @Override
    public synchronized boolean exists(String path) throws IOException {
        requirePower();
        return names.get(DevicePath.checkDirectory(path)) != null;
    }

    @Override
    public synchronized List<String> list(String directory) throws IOException {
        requirePower();
        return names.list(DevicePath.checkDirectory(directory));
    }

    @Override
    public synchronized void createDirectories(String directory) throws IOException {
        requirePower();
        names.createDirectories(DevicePath.check(directory));
    }

    @Override
    public synchronized void rename(String from, String to) throws IOException {
        requirePower();
        names.rename(DevicePath.check(from), DevicePath.check(to));
    }

    @Override
    public synchronized void delete(String path) throws IOException {
        requirePower();
        names.delete(DevicePath.check(path));
    }

    @Override
    public synchronized void syncDirectory(String directory) throws IOException {
        requirePower();
        names.sync(DevicePath.checkDirectory(directory));
    }

    @Override
    public long usableBytes() throws IOException {
        requirePower();
        return names.space().usableBytes();
    }

    @Override
    public boolean overwritesInPlace() {
        return !names.space().copiesOnWrite();
    }

    @Override
    public String describe(String path) {
        return "memory:/" + DevicePath.checkDirectory(path);
    }

    @Override
    public synchronized void close() {
        locked = false;
    }

    void requirePower() throws IOException {
        if (crashed) throw new IOException("the power is off");
    }
}
