package io.sierra.storage.io;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.UUID;

/**
 * Restricts a directory to one process, using an OS lock on the file {@value #NAME}. The lock ends
 * with the process; the file remains, and shows the last holder's PID.
 *
 * <p>A process loses a POSIX lock when it closes <em>any</em> descriptor of the file, for example
 * while copying the directory. Three measures compensate:
 *
 * <ul>
 *   <li>Within this JVM, a lock on the directory itself is taken before the file is opened. Only
 *       the JVM's lock table, which all class loaders share, matters for that lock.
 *   <li>The file identifies the holder, and another process backs off while the holder is running.
 *   <li>If the holder is invisible, as in another container, it later detects that the file's text
 *       was replaced; see {@link #requireHeld}.
 * </ul>
 */
final class DirectoryLock {
    static final String NAME = "LOCK";

    /** The locked byte lies far beyond the text, which stays readable under mandatory locking. */
    private static final long LOCKED_OFFSET = Long.MAX_VALUE - 1;

    /**
     * Length of the lock file's PID field, the only field that older versions write. They end it
     * with the line break, so their text differs from this version's even for an equal PID.
     */
    private static final int PID_BYTES = 20;

    /** The text has a fixed length, so that rewriting it needs no new block on a full disk. */
    private static final int TEXT_BYTES = 200;

    private static final long PID = ProcessHandle.current().pid();

    private final Path directory;
    private final Closeable jvmLock;

    /** The lock file. Not a FileChannel, which an interrupt would close and so unlock. */
    private final RandomAccessFile file;

    /** The contents of the lock file, which change only if another process takes the lock. */
    private final String text;

    private DirectoryLock(Path directory, Closeable jvmLock, RandomAccessFile file)
            throws IOException {
        this.directory = directory;
        this.jvmLock = jvmLock;
        this.file = file;
        this.text = read(file);
    }

    /** Locks a directory, given by its real path; throws if the directory is already locked. */
    static DirectoryLock acquire(Path directory) throws IOException {
        try {
            Closeable jvmLock = lockInJvm(directory);
            try {
                return acquire(directory, jvmLock);
            } catch (IOException | RuntimeException | Error e) {
                jvmLock.close();
                throw e;
            }
        } catch (OverlappingFileLockException e) {
            String here = PID + ": this process has already opened it";
            throw new IOException(directory + " is in use by process " + here, e);
        }
    }

    private static DirectoryLock acquire(Path directory, Closeable jvmLock) throws IOException {
        RandomAccessFile file = open(directory, "rw", CREATE, READ, WRITE);
        try {
            boolean isLocked = file.getChannel().tryLock(LOCKED_OFFSET, 1, false) == null;
            String before = read(file);
            if (isLocked || isHeldByRunningProcess(before, directory)) {
                throw new IOException(directory + " is in use by process " + pidIn(before));
            }
            FileOwnership.assignOwner(directory.resolve(NAME));
            write(file, directory);
            return new DirectoryLock(directory, jvmLock, file);
        } catch (IOException | RuntimeException | Error e) {
            file.close();
            throw e;
        }
    }

    /**
     * Returns the PID of the process that has locked a directory (a real path), or empty. The probe
     * may briefly make another process's attempt to lock fail.
     */
    static Optional<String> holder(Path directory) throws IOException {
        try (Closeable _ = lockInJvm(directory);
                RandomAccessFile file = open(directory, "r", READ)) {
            boolean isLocked = file.getChannel().tryLock(LOCKED_OFFSET, 1, true) == null;
            String text = read(file);
            return isLocked || isHeldByRunningProcess(text, directory)
                    ? Optional.of(pidIn(text))
                    : Optional.empty();
        } catch (OverlappingFileLockException _) {
            return Optional.of(Long.toString(PID));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /**
     * Locks the directory itself within this JVM, until the result is closed.
     *
     * @throws OverlappingFileLockException if this JVM already holds the lock
     */
    private static Closeable lockInJvm(Path directory) throws IOException {
        if (!FileDevice.DIRECTORIES_CAN_BE_FORCED) {
            return () -> {}; // Windows: the lock on the file is sufficient
        }
        FileChannel channel = FileChannel.open(directory, READ);
        try {
            var _ = channel.tryLock(0, 1, /* shared= */ true);
        } catch (OverlappingFileLockException e) {
            channel.close();
            throw e;
        } catch (IOException _) {
            // A file system that cannot lock directories must not prevent opening the store.
        }
        return channel;
    }

    private static RandomAccessFile open(Path directory, String mode, OpenOption... options)
            throws IOException {
        Path path = directory.resolve(NAME);
        // A channel throws more specific exceptions.
        InodeExhaustionDetector.runWithDiagnosis(() -> FileAccess.open(path, options)).close();
        return new RandomAccessFile(path.toFile(), mode);
    }

    private static String read(RandomAccessFile file) throws IOException {
        byte[] text = new byte[TEXT_BYTES];
        synchronized (file) {
            file.seek(0);
            var _ = file.read(text);
        }
        return new String(text, ISO_8859_1);
    }

    private static void write(RandomAccessFile file, Path directory) throws IOException {
        // Avoids String.format, whose locale data would slow down startup.
        String pid = padded(PID + "\n", PID_BYTES);
        String text = pid + ownerToken(PID, directory) + " " + UUID.randomUUID();
        file.seek(0);
        try {
            file.write((padded(text, TEXT_BYTES - 1) + "\n").getBytes(ISO_8859_1));
        } catch (IOException _) {
            // A full disk must not prevent opening the store; the lock is held regardless.
        }
    }

    private static String padded(String text, int length) {
        return text + " ".repeat(length - text.length());
    }

    private static String pidIn(String text) {
        String pid = text.substring(0, PID_BYTES).trim();
        return pid.isEmpty() ? "unknown" : pid;
    }

    /** Returns true if the lock file's text identifies another process that is still running. */
    private static boolean isHeldByRunningProcess(String text, Path directory) throws IOException {
        try {
            long pid = Long.parseLong(pidIn(text));
            String name = ownerToken(pid, directory);
            return pid != PID && !name.isEmpty() && text.startsWith(name, PID_BYTES);
        } catch (NumberFormatException _) {
            return false;
        }
    }

    /**
     * Returns a token for a running process and this lock file's inode, so that a copied lock file
     * does not match. Returns an empty string if either cannot be identified.
     */
    private static String ownerToken(long pid, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        String identity = ProcessIdentity.of(pid);
        return key == null || identity.isEmpty() ? "" : key + " " + identity;
    }

    /** Throws if another process has taken the lock, or the file cannot be read. Thread-safe. */
    void requireHeld() throws IOException {
        String found = read(file);
        if (!found.equals(text)) {
            throw new IOException(
                    "another process has locked "
                            + directory
                            + " (process "
                            + pidIn(found)
                            + "), so this process has stopped writing to it");
        }
    }

    void close() throws IOException {
        try (jvmLock;
                file) {
            clearOwnerToken();
        }
    }

    /** Truncates the lock file to the PID, so that other processes see it as unlocked. */
    private void clearOwnerToken() {
        try {
            if (read(file).equals(text)) {
                file.setLength(PID_BYTES);
            }
        } catch (IOException _) {
            // Other processes then stay locked out until this process exits.
        }
    }
}
