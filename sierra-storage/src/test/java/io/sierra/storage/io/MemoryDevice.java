package io.sierra.storage.io;

import io.sierra.storage.io.MemoryDirectoryTree.RegularFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A disk in memory that loses what was not synced.
 *
 * <p>{@link #crash} gives the disk as the next start finds it: all synced data and a random part of
 * the rest. Each sector of 512 bytes, each length of a file and each name is decided about on its
 * own. A sector that was written several times may be as after any of these writes. A rename is
 * lost or kept as a whole. The crashed device, its files and what still hangs in them fail from
 * then on; its maps stay readable.
 *
 * <p>A crashed disk shares its synced data with its successor and must not be crashed again.
 *
 * <p>{@link #close} only releases the lock, so a test can open a store on the same device again.
 * Files take their full size in memory, holes included.
 */
public final class MemoryDevice implements Device {
    private final MemoryDirectoryTree names;

    /** Other disks by the names of their directories; a crash or a copy has none. */
    private final Map<String, Device> mounts = new ConcurrentHashMap<>();

    private String identity = "original";
    private boolean locked;
    private volatile boolean crashed;

    /** An empty disk. */
    public MemoryDevice() {
        this(new MemoryDirectoryTree(MemoryDiskSpace.unlimited()));
    }

    /**
     * An empty disk with a file system that copies on write: overwriting a file's data takes as
     * much room again until the next sync.
     */
    public static MemoryDevice copyingOnWrite() {
        return new MemoryDevice(new MemoryDirectoryTree(MemoryDiskSpace.unlimited(/* copiesOnWrite= */ true)));
    }

    private MemoryDevice(MemoryDirectoryTree names) {
        this.names = names;
    }

    /** Ends this device and returns it as it looks after a power loss. */
    public MemoryDevice crash(RandomGenerator random) {
        return crash(new CrashPolicy.Random(random));
    }

    /** Like {@link #crash}, without any unsynced data. */
    public MemoryDevice crashLosingAllUnsynced() {
        return crash(new CrashPolicy.Nothing());
    }

    /** Like {@link #crash}, with everything still there: the end of a process, not of the power. */
    public MemoryDevice crashKeepingAllUnsynced() {
        return crash(new CrashPolicy.Everything());
    }

    private synchronized MemoryDevice crash(CrashPolicy survival) {
        crashed = true;
        return new MemoryDevice(names.crash(survival));
    }

    /** Lets another disk be the directory {@link #outside} with this name; null takes it away. */
    public void mount(String directory, @Nullable Device disk) {
        mounts.compute(directory, (_, _) -> disk);
    }

    /** Another disk with the same files, everything on it synced. */
    public synchronized MemoryDevice copy() {
        return new MemoryDevice(names.copy());
    }

    /** A copy as {@code cp -a} makes it on another machine. A crash makes it the original. */
    public MemoryDevice copyOfFiles() {
        MemoryDevice copy = copy();
        copy.identity = "copy of " + identity;
        return copy;
    }

    @Override
    public String identityOf(String directory) {
        return identity;
    }

    /**
     * Leaves so much room from now on, as if others had taken or given back the rest. Only writes
     * to holes take room; new names need some too. A crash ends the shortage.
     */
    public synchronized void setUsableBytes(long bytes) {
        names.room().setUsableBytes(bytes);
    }

    /**
     * Flips the bits of {@code mask} in one byte, as a rotting disk does.
     *
     * @return false if the byte is a zero left out of a {@link PackedFile}. Bits of its head are
     *     flipped then, of which there is a copy.
     */
    public synchronized boolean flipBits(String path, long fileOffset, int mask)
            throws IOException {
        MemoryFileImage file = names.file(DevicePath.check(path));
        PackedTable pieces =
                PackedTable.read(new MemoryFile(this, describe(path), file, /* writable= */ false));
        if (pieces == null) {
            file.flip(fileOffset, mask);
            return true;
        }
        int piece = pieces.pieceAt(fileOffset);
        long place = pieces.placeOf(piece) + fileOffset - pieces.startOf(piece);
        boolean isHere = place < pieces.endOf(piece);
        file.flip(isHere ? place : fileOffset % PackedTable.HEAD_BYTES, mask);
        return isHere;
    }

    /** Whether a file has this name, which is that of {@link #describe}, and these bytes. */
    synchronized boolean leadsTo(String name, MemoryFileImage image) {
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
            return outside(DevicePath.parent(target)).openForReading(DevicePath.name(target));
        } catch (NoSuchFileException | UnreachableException e) {
            throw UnreachableException.ofLink(describe(path), target, e);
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
    public Device outside(String directory) throws IOException {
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
        throw new UnreachableException(directory + " cannot be reached: is it mounted?");
    }

    private synchronized DeviceFile openOwnForReading(String path) throws IOException {
        requirePower();
        return PackedFile.of(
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
        return names.room().usableBytes();
    }

    @Override
    public boolean overwritesInPlace() {
        return !names.room().copiesOnWrite();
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
