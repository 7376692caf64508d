package io.sierra.storage.io;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.sierra.storage.concurrent.Published;
import java.io.File;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotLinkException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Device} backed by a directory of the local file system.
 *
 * <p>Interrupting a writing thread closes the {@link FileChannel} for all threads. Only the store's
 * own threads write, and they are never interrupted.
 */
public final class FileDevice implements Device {
    private static final long LARGE_FILE_BYTES = 16 << 20;

    /**
     * An odd multiplier with evenly spread bits, so that changes of two attributes do not cancel
     * out.
     */
    private static final long VERSION_FACTOR = 0x9E3779B97F4A7C15L;

    /** False on Windows, which cannot sync a directory but writes its entries through. */
    static final boolean DIRECTORIES_CAN_BE_FORCED = File.separatorChar == '/';

    private static final Set<String> COPY_ON_WRITE_TYPES =
            Set.of("apfs", "bcachefs", "btrfs", "zfs");

    private static final OpenOption[] UNCACHED_WRITE = uncached(WRITE);
    private static final OpenOption[] UNCACHED_READ = uncached(READ);

    private final Path directory;
    private final String directoryText;
    private final boolean overwritesInPlace;
    private final BlockSize blockSize;
    @Published private volatile @Nullable DirectoryLock lock;

    /** Looks up the alignment that direct I/O requires. */
    interface BlockSize {
        /** Returns the block size of the file system that holds a file. */
        long of(Path file) throws IOException;
    }

    private FileDevice(Path directory, BlockSize blockSize) throws IOException {
        this.directory = directory;
        this.blockSize = blockSize;
        this.directoryText = directory.toString();
        this.overwritesInPlace = overwritesInPlace(directory);
    }

    /** Returns false only for file systems that are known to be copy-on-write. */
    private static boolean overwritesInPlace(Path directory) {
        try {
            return !COPY_ON_WRITE_TYPES.contains(Files.getFileStore(directory).type());
        } catch (IOException _) {
            return true; // in a plain chroot, the JDK cannot determine the mount
        }
    }

    /** Opens a directory, creating it and its parents if necessary. Does not lock it. */
    public static FileDevice open(Path directory) throws IOException {
        // Look up per file, because a bucket may be a link to another disk.
        return open(directory, file -> Files.getFileStore(file).getBlockSize());
    }

    static FileDevice open(Path directory, BlockSize blockSize) throws IOException {
        createRoot(directory);
        return new FileDevice(directory.toRealPath(), blockSize);
    }

    @Override
    public synchronized void lock() throws IOException {
        DirectoryLock taken = DirectoryLock.acquire(directory);
        if (lock != null)
            throw new IllegalStateException("this device already holds the lock on " + directory);
        lock = taken;
        FileAccess.restrictAccessToContents(directory);
    }

    @Override
    public void requireLockHeld() throws IOException {
        DirectoryLock held = lock;
        if (held != null) held.requireHeld();
    }

    @Override
    public Optional<String> lockHolder() throws IOException {
        return DirectoryLock.holder(directory);
    }

    @Override
    public DeviceFile create(String path) throws IOException {
        DeviceFile file =
                InodeExhaustionDetector.runWithDiagnosis(
                        () -> openChannel(path, CREATE_NEW, READ, WRITE));
        FileOwnership.assignOwner(resolve(path));
        return file;
    }

    @Override
    public DeviceFile createUncached(String path) throws IOException {
        create(path).close();
        DeviceFile file = openUncached(path, UNCACHED_WRITE);
        return file == null ? open(path) : file;
    }

    @Override
    public DeviceFile openUncachedForReading(String path) throws IOException {
        DeviceFile cached = openForReading(path);
        DeviceFile file =
                cached instanceof PackedSegmentFile ? null : openUncached(path, UNCACHED_READ);
        if (file == null) {
            return cached;
        }
        if (!cached.isStillAtPath()) {
            file.close(); // the file was just replaced, possibly in another format
            return cached;
        }
        CompressedSegment compression = cached.compressedSegment();
        if (compression != null) {
            return new CompressedFile(cached.physicalFile(), file, compression);
        }
        cached.close();
        return file;
    }

    /** Opens a file for direct I/O; returns null if that is unsupported or needs huge blocks. */
    private @Nullable DeviceFile openUncached(String path, OpenOption... options) {
        try {
            long bytes = blockSize.of(resolve(path));
            boolean isUsable = bytes > 0 && bytes <= MAX_BLOCK_BYTES; // a FUSE mount may report 0
            return isUsable ? openChannel(path, (int) bytes, options) : null;
        } catch (UnsupportedOperationException | IOException _) {
            return null; // the buffered fallback reports any other error
        }
    }

    @Override
    public DeviceFile open(String path) throws IOException {
        return openChannel(path, READ, WRITE);
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return PackedSegmentFile.wrapIfPacked(openChannel(path, READ), path);
    }

    private DeviceFile openChannel(String path, OpenOption... options) throws IOException {
        return openChannel(path, /* blockBytes= */ 1, options);
    }

    private DeviceFile openChannel(String path, int blockBytes, OpenOption... options)
            throws IOException {
        Path file = resolve(path);
        try {
            return new ChannelFile(file, blockBytes, options);
        } catch (NoSuchFileException _) {
            SymlinkChecker.requireTarget(file);
            throw new NoSuchFileException(file.toString(), null, "no such file");
        } catch (FileSystemException e) {
            SymlinkChecker.requireTarget(file); // a dead network mount fails with other errors
            throw StorageUnavailableException.isOutOfFileDescriptors(e)
                    ? new StorageUnavailableException(String.valueOf(e.getMessage()))
                    : e;
        }
    }

    @Override
    public boolean exists(String path) throws IOException {
        try {
            // Not Files.exists, which also returns false on an I/O error.
            Files.readAttributes(
                    resolveDirectory(path), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            return true;
        } catch (NoSuchFileException _) {
            SymlinkChecker.requireTarget(resolveDirectory(path));
            return false;
        }
    }

    @Override
    public List<String> list(String path) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(resolveDirectory(path))) {
            entries.forEach(entry -> names.add(String.valueOf(entry.getFileName())));
        } catch (NoSuchFileException _) {
            SymlinkChecker.requireTarget(resolveDirectory(path));
            return List.of();
        }
        names.removeIf(OsGeneratedFileFilter::isOsGenerated);
        Collections.sort(names);
        return List.copyOf(names);
    }

    @Override
    public void createDirectories(String path) throws IOException {
        Path current = directory;
        for (String part : DevicePath.parts(DevicePath.check(path))) {
            Path parent = current;
            current = parent.resolve(part);
            FileOwnership.createPrivateDirectory(current);
            // Sync even if the directory existed, because its creator may have crashed first.
            force(parent);
        }
    }

    @Override
    public void restrictAccess(String path) {
        FileAccess.restrictAccess(resolveDirectory(path));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(resolve(from), resolve(to), StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(String path) throws IOException {
        DirectoryRemover.deleteIfExists(resolve(path));
    }

    /** Frees a large file on a background thread, because that takes about 0.5 s per gigabyte. */
    @Override
    public void deleteInBackground(String path) throws IOException {
        if (resolve(path).toFile().length() < LARGE_FILE_BYTES) {
            delete(path);
            return;
        }
        DeviceFile file = openForReading(path);
        try {
            delete(path);
        } finally {
            Thread.ofPlatform().daemon().name("sierra-discard").start(() -> closeQuietly(file));
        }
    }

    private static void closeQuietly(DeviceFile file) {
        try {
            file.close();
        } catch (IOException _) {
            // nothing was written, so nothing is lost
        }
    }

    @Override
    public Optional<String> linkTarget(String path) throws IOException {
        Path link = resolve(path);
        try {
            return Files.readAttributes(link, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                            .isSymbolicLink()
                    ? Optional.of(link.resolveSibling(Files.readSymbolicLink(link)).toString())
                    : Optional.empty();
        } catch (NoSuchFileException | NotLinkException _) {
            return Optional.empty(); // NotLinkException: the link was just replaced
        }
    }

    @Override
    public void createLink(String path, String target) throws IOException {
        FileOwnership.assignOwner(
                InodeExhaustionDetector.runWithDiagnosis(
                        () -> Files.createSymbolicLink(resolve(path), Path.of(target))));
    }

    /** Opens another directory without resolving symbolic links, which may be redirected. */
    @Override
    public Device openExternalDirectory(String other) throws IOException {
        Path path = Path.of(other).toAbsolutePath();
        boolean isDirectory;
        try {
            isDirectory = Files.readAttributes(path, BasicFileAttributes.class).isDirectory();
        } catch (IOException e) {
            throw StorageUnavailableException.of(path.toString(), e);
        }
        if (!isDirectory) {
            throw new StorageUnavailableException(
                    path + " cannot be reached: it is not a directory");
        }
        return new FileDevice(path, blockSize);
    }

    /** Identifies a directory without its device number, which may change at a reboot. */
    @Override
    public String directoryIdentityOf(String path) throws IOException {
        return identityBeforeTime(path)
                + Files.readAttributes(resolveDirectory(path), BasicFileAttributes.class)
                        .creationTime();
    }

    /**
     * Ignores the time on a file system without birth times. Java then reports the modification
     * time, which any foreign file changes, and which most copies preserve anyway.
     */
    @Override
    public boolean hasIdentity(String path, String identity) throws IOException {
        Path found = resolveDirectory(path);
        BasicFileAttributes attributes = Files.readAttributes(found, BasicFileAttributes.class);
        boolean lacksBirthTime = attributes.creationTime().equals(attributes.lastModifiedTime());
        if (lacksBirthTime && FileAccess.isUnix(found)) {
            return identity.startsWith(identityBeforeTime(path));
        }
        return identity.equals(directoryIdentityOf(path));
    }

    private String identityBeforeTime(String path) throws IOException {
        Path found = resolveDirectory(path);
        Object inode = FileAccess.isUnix(found) ? Files.getAttribute(found, "unix:ino") : "unknown";
        return "%s, inode %s, made at ".formatted(describe(path), inode);
    }

    /** Combines the inode, the length and the modification time. */
    @Override
    public long modificationStampOf(String path) throws IOException {
        Path file = resolve(path);
        BasicFileAttributes attributes =
                Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        long inode =
                FileAccess.isUnix(file)
                        ? (Long) Files.getAttribute(file, "unix:ino", LinkOption.NOFOLLOW_LINKS)
                        : 0;
        return (inode * VERSION_FACTOR + attributes.size()) * VERSION_FACTOR
                + attributes.lastModifiedTime().to(TimeUnit.NANOSECONDS);
    }

    @Override
    public long storedLengthOf(String path) throws IOException {
        try {
            return Files.size(resolve(path));
        } catch (FileSystemException e) {
            SymlinkChecker.requireTarget(resolve(path));
            throw e;
        }
    }

    @Override
    public void syncDirectory(String path) throws IOException {
        force(resolveDirectory(path));
    }

    @Override
    public long usableBytes() throws IOException {
        return disk().getUsableSpace();
    }

    @Override
    public long totalBytes() throws IOException {
        return disk().getTotalSpace();
    }

    /** Returns a handle for space queries; throws if the JDK reports 0, which means unknown. */
    private File disk() throws IOException {
        File disk = directory.toFile();
        if (disk.getTotalSpace() == 0) {
            throw new IOException("cannot determine the free disk space in " + directory);
        }
        return disk;
    }

    @Override
    public boolean overwritesInPlace() {
        return overwritesInPlace;
    }

    @Override
    public String describe(String path) {
        return path.isEmpty() ? directoryText : directoryText + File.separator + path;
    }

    @Override
    public synchronized void close() throws IOException {
        if (lock != null) lock.close();
        lock = null;
    }

    private Path resolve(String path) {
        return directory.resolve(DevicePath.check(path));
    }

    private Path resolveDirectory(String path) {
        return directory.resolve(DevicePath.checkDirectory(path));
    }

    /** Adds the DIRECT option by reflection, because not every runtime includes its module. */
    private static OpenOption[] uncached(OpenOption access) {
        try {
            Class<?> options = Class.forName("com.sun.nio.file.ExtendedOpenOption");
            for (Object option : options.getEnumConstants()) {
                if (option.toString().equals("DIRECT")) {
                    return new OpenOption[] {access, (OpenOption) option};
                }
            }
        } catch (ClassNotFoundException _) {
            // fall back to buffered I/O
        }
        return new OpenOption[] {access};
    }

    /** Durably creates a private directory, and its parents with the usual mode. */
    public static void createRoot(Path path) throws IOException {
        Path directory = path.toAbsolutePath().normalize();
        Path parent = directory.getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            createWithParents(parent);
            FileOwnership.createPrivateDirectory(directory);
            force(parent);
        }
    }

    private static void createWithParents(Path directory) throws IOException {
        if (Files.isDirectory(directory)) return;
        Path parent = directory.getParent();
        if (parent != null) createWithParents(parent);
        FileOwnership.createDirectories(directory);
        if (parent != null) force(parent);
    }

    private static void force(Path directory) throws IOException {
        if (!DIRECTORIES_CAN_BE_FORCED) return;
        // May run on an application thread; this kind of channel is not closed by an interrupt.
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(directory, READ)) {
            channel.force(true);
        }
    }
}
