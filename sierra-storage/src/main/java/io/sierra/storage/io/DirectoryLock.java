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
 * One process in a directory at a time: the system's lock on the file {@value #NAME}, which also
 * ends with the process. The file stays, with the number of the last process for people to read.
 *
 * <p>A POSIX lock is lost as soon as its process closes <em>any</em> descriptor of the file, as a
 * copy of the directory does. Three things make up for that:
 *
 * <ul>
 *   <li>Within this process a lock on the directory itself decides, before the file is touched. The
 *       JVM has one table of such locks for all class loaders, and what the system makes of this
 *       one does not matter.
 *   <li>The file names the process that has the directory, and who gets the lock while that process
 *       runs is refused.
 *   <li>Where that process cannot be seen, as from another container, it finds its text replaced:
 *       see {@link #requireHeld}.
 * </ul>
 */
final class DirectoryLock {
    static final String NAME = "LOCK";

    /** Far after the text: where locks are mandatory, others can still read who has it. */
    private static final long LOCKED_OFFSET = Long.MAX_VALUE - 1;

    /**
     * Part of the text that older programs read and write, and all that is left of it at the end.
     * They put the line break last, so their text differs even if the number is the same.
     */
    private static final int PID_BYTES = 20;

    /** The text has a fixed length, so that it needs no new block when the disk is full. */
    private static final int TEXT_BYTES = 200;

    private static final long PID = ProcessHandle.current().pid();

    private final Path directory;
    private final Closeable lockedHere;

    /** No channel: an interrupt would close that, and so end the lock. */
    private final RandomAccessFile file;

    /** What the file says until another process takes the directory. */
    private final String text;

    private DirectoryLock(Path directory, Closeable lockedHere, RandomAccessFile file)
            throws IOException {
        this.directory = directory;
        this.lockedHere = lockedHere;
        this.file = file;
        this.text = read(file);
    }

    /**
     * Takes a directory, given by its real path.
     *
     * @throws IOException if it is taken
     */
    static DirectoryLock take(Path directory) throws IOException {
        try {
            Closeable lockedHere = lockHere(directory);
            try {
                return take(directory, lockedHere);
            } catch (IOException | RuntimeException | Error e) {
                lockedHere.close();
                throw e;
            }
        } catch (OverlappingFileLockException e) {
            String here = PID + ": this process has already opened it";
            throw new IOException(directory + " is in use by process " + here, e);
        }
    }

    private static DirectoryLock take(Path directory, Closeable lockedHere) throws IOException {
        RandomAccessFile file = open(directory, "rw", CREATE, READ, WRITE);
        try {
            boolean isLocked = file.getChannel().tryLock(LOCKED_OFFSET, 1, false) == null;
            String before = read(file);
            if (isLocked || isOfRunningProcess(before, directory)) {
                throw new IOException(directory + " is in use by process " + pidIn(before));
            }
            write(file, directory);
            return new DirectoryLock(directory, lockedHere, file);
        } catch (IOException | RuntimeException | Error e) {
            file.close();
            throw e;
        }
    }

    /**
     * The number of the process that has taken a directory, given by its real path; empty if none
     * has. Another process that takes it in this very moment may be refused.
     */
    static Optional<String> holder(Path directory) throws IOException {
        try (Closeable _ = lockHere(directory);
                RandomAccessFile file = open(directory, "r", READ)) {
            boolean isLocked = file.getChannel().tryLock(LOCKED_OFFSET, 1, true) == null;
            String text = read(file);
            return isLocked || isOfRunningProcess(text, directory)
                    ? Optional.of(pidIn(text))
                    : Optional.empty();
        } catch (OverlappingFileLockException _) {
            return Optional.of(Long.toString(PID));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /**
     * Locks the directory itself, until this is closed.
     *
     * @throws OverlappingFileLockException if this process has done so already
     */
    private static Closeable lockHere(Path directory) throws IOException {
        if (!FileDevice.DIRECTORIES_CAN_BE_FORCED) {
            return () -> {}; // nor opened; there the lock on the file lasts, and is enough
        }
        FileChannel channel = FileChannel.open(directory, READ);
        try {
            var _ = channel.tryLock(0, 1, /* shared= */ true);
        } catch (OverlappingFileLockException e) {
            channel.close();
            throw e;
        } catch (IOException _) {
            // A file system that refuses this must not keep a store from opening.
        }
        return channel;
    }

    private static RandomAccessFile open(Path directory, String mode, OpenOption... options)
            throws IOException {
        Path path = directory.resolve(NAME);
        FileChannel.open(path, options).close(); // its exceptions tell more than those that follow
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
        // Written by hand: a start would wait for the numbers of the user's language to be loaded.
        String pid = padded(PID + "\n", PID_BYTES);
        String text = pid + nameOf(PID, directory) + " " + UUID.randomUUID();
        file.seek(0);
        try {
            file.write((padded(text, TEXT_BYTES - 1) + "\n").getBytes(ISO_8859_1));
        } catch (IOException _) {
            // A full disk must not keep a store from opening, and the lock itself is held.
        }
    }

    private static String padded(String text, int length) {
        return text + " ".repeat(length - text.length());
    }

    private static String pidIn(String text) {
        String pid = text.substring(0, PID_BYTES).trim();
        return pid.isEmpty() ? "unknown" : pid;
    }

    /** Whether the text is that of another process, which still runs. */
    private static boolean isOfRunningProcess(String text, Path directory) throws IOException {
        try {
            long pid = Long.parseLong(pidIn(text));
            String name = nameOf(pid, directory);
            return pid != PID && !name.isEmpty() && text.startsWith(name, PID_BYTES);
        } catch (NumberFormatException _) {
            return false;
        }
    }

    /**
     * Names a running process, and the file: a copy of it does not tell who has the copy. Empty if
     * one of them cannot be told from others.
     */
    private static String nameOf(long pid, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        String life = ProcessIdentity.of(pid);
        return key == null || life.isEmpty() ? "" : key + " " + life;
    }

    /**
     * Fails if another process has taken the directory since. Any thread.
     *
     * @throws IOException also if that cannot be told
     */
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
        try (lockedHere;
                file) {
            cutText();
        }
    }

    /** Leaves the number for people: this process may run on without the directory. */
    private void cutText() {
        try {
            if (read(file).equals(text)) {
                file.setLength(PID_BYTES);
            }
        } catch (IOException _) {
            // Others are refused until this process ends.
        }
    }
}
