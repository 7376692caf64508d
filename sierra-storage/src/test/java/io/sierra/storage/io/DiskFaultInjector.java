package io.sierra.storage.io;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into a {@link FaultyDevice}, and counts its operations. An {@code nth} argument is
 * relative to the call: 1 means the next operation. Thread-safe.
 */
public final class DiskFaultInjector {
    /** Kinds of operation that can be counted and made to fail. */
    public enum Operation {
        LOCK,
        CREATE,
        EXISTS,
        OPEN,
        LIST,
        CREATE_DIRECTORIES,
        RENAME,
        DELETE,
        SYNC_DIRECTORY,
        SIZE,
        SET_SIZE,
        READ,
        WRITE,
        SYNC,
        MAP;

        /** Returns true if a read-only file system rejects this operation. */
        boolean changesTheDisk() {
            return switch (this) {
                case LOCK, CREATE, CREATE_DIRECTORIES, RENAME, DELETE, SET_SIZE, WRITE, SYNC ->
                        true;
                case EXISTS, OPEN, LIST, SYNC_DIRECTORY, SIZE, READ, MAP -> false;
            };
        }

        /** Returns true if this operation can change what a crash leaves on disk. */
        private boolean affectsCrashState() {
            return changesTheDisk() ? this != LOCK : this == SYNC_DIRECTORY;
        }
    }

    /** A hook that runs before an operation. If it throws, the operation fails. */
    public interface Action {
        void run() throws IOException;
    }

    /** Fails the operations of one kind whose ordinal is in an inclusive range. */
    private record FailureRule(Operation operation, String pathPart, long first, long last) {
        boolean hits(Operation tried, String path, long number) {
            return operation == tried
                    && path.contains(pathPart)
                    && first <= number
                    && number <= last;
        }
    }

    /** A range of a file that cannot be read, either permanently or transiently. */
    private record BadSectors(String path, long start, long end, boolean isTransient) {
        boolean overlaps(String read, long readStart, long readEnd) {
            return path.equals(read) && readStart < end && start < readEnd;
        }
    }

    private static final String NOWHERE = "\0";

    private final Map<Operation, Long> counts = new EnumMap<>(Operation.class);
    private final BitSet steps = new BitSet();
    private final List<FailureRule> failures = new ArrayList<>();
    private final List<BadSectors> badSectors = new ArrayList<>();
    private final Map<Operation, Deque<Action>> actions = new EnumMap<>(Operation.class);
    private long readOnlyAfterTotal = Long.MAX_VALUE;
    private long hits;
    private long total;
    private long crashAfterTotal = Long.MAX_VALUE;
    private long shortWrite = Long.MAX_VALUE;
    private int shortWriteBytes;
    private long budgetBytes = Long.MAX_VALUE;
    private String unreadableMappings = NOWHERE;
    private int blockBytes = 1;

    DiskFaultInjector() {}

    /** Fails only the {@code nth} operation of a kind. */
    public synchronized void failOnce(Operation operation, long nth) {
        fail(operation, nth, /* times= */ 1);
    }

    /** Fails {@code times} consecutive operations of a kind, starting with the {@code nth}. */
    public synchronized void fail(Operation operation, long nth, int times) {
        long first = count(operation) + nth;
        failures.add(new FailureRule(operation, "", first, first + times - 1));
    }

    /** Fails the {@code nth} operation of a kind, and all later ones. */
    public synchronized void failFrom(Operation operation, long nth) {
        failures.add(new FailureRule(operation, "", count(operation) + nth, Long.MAX_VALUE));
    }

    /** Fails all operations of a kind whose path contains {@code pathPart}. */
    public synchronized void failAt(Operation operation, String pathPart) {
        failures.add(new FailureRule(operation, pathPart, 0, Long.MAX_VALUE));
    }

    /** Makes the {@code nth} write fail after writing only {@code bytes} bytes. */
    public synchronized void shortenWrite(long nth, int bytes) {
        shortWrite = count(Operation.WRITE) + nth;
        shortWriteBytes = bytes;
    }

    /** Makes the disk full after this many more bytes are written. Replaces any earlier limit. */
    public synchronized void setUsableBytes(long bytes) {
        budgetBytes = bytes;
    }

    /**
     * Makes mappings unreadable if their path contains {@code pathPart}, like sparse files on a
     * full tmpfs. Ordinary reads still work.
     */
    public synchronized void makeMappingsUnreadable(String pathPart) {
        unreadableMappings = pathPart;
    }

    synchronized boolean isMappingReadable(String path) {
        return !path.contains(unreadableMappings);
    }

    /** Sets the alignment that files opened for direct I/O require from now on. */
    public synchronized void setBlockBytes(int bytes) {
        blockBytes = bytes;
    }

    synchronized int blockBytes() {
        return blockBytes;
    }

    /** Fails every read that overlaps the range [start, end) of a file. */
    public synchronized void makeUnreadable(String path, long start, long end) {
        badSectors.add(new BadSectors(path, start, end, /* isTransient= */ false));
    }

    /** Like {@link #makeUnreadable}, until a reader calls {@link DeviceFile#backOffBeforeRetry}. */
    public synchronized void makeUnreadableForAWhile(String path, long start, long end) {
        badSectors.add(new BadSectors(path, start, end, /* isTransient= */ true));
    }

    synchronized void endTransientErrors() {
        badSectors.removeIf(BadSectors::isTransient);
    }

    synchronized void requireReadable(DeviceFile file, String path, long start, int lengthBytes)
            throws IOException {
        for (BadSectors bad : badSectors) {
            if (bad.overlaps(path, start, start + lengthBytes)) {
                hits++;
                throw new IOException(
                        "%s: cannot read at %d: Input/output error"
                                .formatted(file.name(), Math.max(start, bad.start())));
            }
        }
    }

    /** Simulates a crash: everything fails after this many more operations, or at once for 0. */
    public synchronized void crashAfter(long operations) {
        crashAfterTotal = total + operations;
    }

    /**
     * Returns the {@link #crashAfter} values that leave distinct disk states when the operations so
     * far are repeated: one before each modifying operation, and one after the last operation.
     */
    public synchronized int[] crashPoints() {
        return IntStream.concat(steps.stream(), IntStream.of(Math.toIntExact(total))).toArray();
    }

    /** Blocks the next operation of a kind until the returned pause is released. */
    public DiskOperationPause pauseNext(Operation operation) {
        DiskOperationPause pause = new DiskOperationPause();
        runBefore(operation, /* times= */ 1, pause::await);
        return pause;
    }

    /** Runs an action synchronously before the next {@code times} operations of a kind. */
    public synchronized void runBefore(Operation operation, int times, Action action) {
        actions.computeIfAbsent(operation, _ -> new ArrayDeque<>())
                .addAll(Collections.nCopies(times, action));
    }

    /** Turns the file system read-only after this many more operations, or at once for 0. */
    public synchronized void setReadOnlyAfter(long operations) {
        readOnlyAfterTotal = total + operations;
    }

    /** Returns the number of operations that injected faults have failed, excluding a crash. */
    public synchronized long hits() {
        return hits;
    }

    /** Clears all injected faults, except for a crash, pauses and actions. */
    public synchronized void heal() {
        failures.clear();
        badSectors.clear();
        readOnlyAfterTotal = Long.MAX_VALUE;
        shortWrite = Long.MAX_VALUE;
        budgetBytes = Long.MAX_VALUE;
        unreadableMappings = NOWHERE;
    }

    /** Returns the number of operations of a kind so far, including failed ones. */
    public synchronized long count(Operation operation) {
        return counts.getOrDefault(operation, 0L);
    }

    /** Returns the total number of operations so far, including failed ones. */
    public synchronized long count() {
        return total;
    }

    /** Returns the number of bytes that can be written before the simulated disk is full. */
    synchronized long usableBytes() {
        return budgetBytes;
    }

    /** Counts an operation, throws if a fault applies to it, and runs its pending action. */
    void before(Operation operation, String path) throws IOException {
        Action action = count(operation, path);
        if (action != null) action.run();
    }

    private synchronized @Nullable Action count(Operation operation, String path)
            throws IOException {
        requireRunning();
        if (operation.affectsCrashState()) {
            steps.set(Math.toIntExact(total));
        }
        total++;
        long number = counts.merge(operation, 1L, Long::sum);
        if (isReadOnly() && operation.changesTheDisk()) {
            hits++;
            throw new IOException(path + ": Read-only file system");
        }
        for (FailureRule failure : failures) {
            if (failure.hits(operation, path, number)) {
                hits++;
                throw new IOException(path + ": " + operation + " fails as told");
            }
        }
        Deque<Action> waiting = actions.get(operation);
        return waiting == null ? null : waiting.poll();
    }

    /** Returns how many of its bytes the current write may write before it must fail. */
    synchronized int allowedBytes(int bytes) {
        boolean isShort = count(Operation.WRITE) == shortWrite;
        int wanted = isShort ? Math.min(bytes, shortWriteBytes) : bytes;
        int allowed = (int) Math.min(wanted, budgetBytes);
        budgetBytes -= allowed;
        if (allowed < bytes) hits++;
        return allowed;
    }

    synchronized boolean isReadOnly() {
        return total > readOnlyAfterTotal;
    }

    public synchronized boolean isRunning() {
        return total < crashAfterTotal;
    }

    synchronized void requireRunning() throws IOException {
        if (!isRunning()) throw new IOException("crashed as told");
    }
}
