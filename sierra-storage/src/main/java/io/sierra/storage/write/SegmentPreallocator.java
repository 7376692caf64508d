package io.sierra.storage.write;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.resources.BulkWritePolicy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preallocates a segment by writing zeros ahead of its writer.
 *
 * <p>Syncing an overwrite costs one disk write, whereas extending a file or filling a hole also
 * costs a journal commit (measured on ext4: 99 versus 171 to 226 µs). The writer never leaves the
 * allocated range, so a full disk is detected here, before a frame is half written.
 */
public final class SegmentPreallocator implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentPreallocator.class);

    /** Bytes zeroed and synced per step. Bounds how long the writer's own sync can be delayed. */
    public static final int STEP_BYTES = 1 << 20;

    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(STEP_BYTES);

    /** How far the zeros are kept ahead of the writer. */
    static final long AHEAD_BYTES = 8L * STEP_BYTES;

    /**
     * Allocated space that appends leave for a few hundred votes (promises and first entries of a
     * term), so that a leader can be elected even if all disks are full.
     */
    private static final int VOTES_BYTES = 64 << 10;

    /** Free space that appends leave for indexes, votes, deletion and the operator. */
    public static final long RESERVED_BYTES = BulkWritePolicy.RESERVED_BYTES;

    /** Step by which the file grows. Smaller steps remap more often; larger steps slow recovery. */
    private static final long GROWTH_BYTES = 16L * STEP_BYTES;

    /**
     * Linux's messages for a full disk; the JDK exposes no error code. In other locales only the
     * free space indicates a full disk, and another process may have freed some by then.
     */
    private static final List<String> DISK_FULL_MESSAGES =
            List.of("No space left on device", "Disk quota exceeded");

    private final Device device;
    private final MappingCache mappings;
    private final String path;

    /** The allocator's own file handle, so that it cannot consume the writer's sync error. */
    private final DeviceFile file;

    private final long capacity;

    /** Initial size of the file. A file that was created from a spare should not need to grow. */
    private final long initialSize;

    private long fileSize;
    private final Executor background;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    @Published private volatile long allocatedEnd;

    /** Why the last allocation failed, or null if it succeeded. */
    @Published private volatile @Nullable Shortage shortage;

    /** The reason why a segment cannot grow. {@code toString} returns a message for the log. */
    sealed interface Shortage {
        record DiskFull() implements Shortage {
            @Override
            public String toString() {
                return "disk full";
            }
        }

        /** An I/O error other than a full disk. */
        record Rejected(String reason) implements Shortage {
            @Override
            public String toString() {
                return reason;
            }
        }

        /** Classifies a failure. If free space is low, any error counts as a full disk. */
        static Shortage of(IOException failure, Device device, long neededBytes) {
            try {
                return hasDiskSpace(device, neededBytes)
                        ? new Rejected(failure.toString())
                        : new DiskFull();
            } catch (IOException _) {
                return new Rejected(failure.toString());
            }
        }
    }

    /**
     * Creates an allocator for an existing file that is zero from {@code allocatedEnd} on.
     *
     * @param capacity maximum size of the file
     */
    SegmentPreallocator(
            Device device,
            MappingCache mappings,
            String path,
            long allocatedEnd,
            long capacity,
            Executor background)
            throws IOException {
        this.device = device;
        this.mappings = mappings;
        this.path = path;
        this.file = device.open(path);
        this.fileSize = file.size();
        this.initialSize = fileSize;
        this.allocatedEnd = allocatedEnd;
        this.capacity = capacity;
        this.background = background;
    }

    public static boolean hasDiskSpace(Device device, long lengthBytes) throws IOException {
        return device.usableBytes() >= RESERVED_BYTES + lengthBytes;
    }

    long allocatedEnd() {
        return allocatedEnd;
    }

    /**
     * Returns true if almost nothing remains to be allocated up to {@code end}. After a restart the
     * allocated range is unknown, but rolling a full-size file would waste the rest of it.
     */
    boolean isComplete(long end) {
        return end <= initialSize || capacity - allocatedEnd < STEP_BYTES;
    }

    /** Returns why the last allocation failed, or null if it succeeded or space has been freed. */
    @Nullable Shortage shortage() {
        Shortage found = shortage;
        try {
            return found instanceof Shortage.DiskFull && hasDiskSpace(device, STEP_BYTES)
                    ? null
                    : found;
        } catch (IOException e) {
            return new Shortage.Rejected(e.toString());
        }
    }

    /**
     * Ensures that the file is allocated up to {@code end}, before the writer writes there.
     *
     * @return false if there is no space, see {@link #shortage}
     */
    boolean allocate(long end) {
        assert end <= capacity : "offset " + end + " exceeds the segment size " + capacity;
        // Do not grow a preallocated file before the writer reaches its end.
        long wantedEnd = end <= initialSize ? initialSize : capacity;
        if (end + AHEAD_BYTES / 2 > allocatedEnd && allocatedEnd < wantedEnd) {
            extendInBackground(Math.min(end + AHEAD_BYTES, wantedEnd));
        }
        return end <= allocatedEnd || extendTo(end);
    }

    /** Returns true if disk space for election votes remains after offset {@code end}. */
    boolean leavesSpaceForVotes(long end) {
        try {
            return end + VOTES_BYTES <= allocatedEnd
                    || hasDiskSpace(device, STEP_BYTES)
                    || recordFullDisk(end);
        } catch (IOException e) {
            return recordShortage(end, new Shortage.Rejected(e.toString()), e.toString());
        }
    }

    /** Like {@link #allocate}, for an election vote, which may use the last free space. */
    boolean allocateForVote(long end) {
        try {
            if (!device.overwritesInPlace() && device.usableBytes() < STEP_BYTES) {
                return false;
            }
            if (end > allocatedEnd) {
                fillTo(Math.min(allocatedEnd + VOTES_BYTES, capacity));
            }
            return end <= allocatedEnd;
        } catch (IOException e) {
            LOG.debug("{}: cannot allocate disk space for an election vote", file.name(), e);
            return false;
        }
    }

    /**
     * Allocates from the reserve of a full disk. Leaves space for votes after {@code end}, but none
     * that an append could use.
     *
     * @return false if the reserve is used up
     */
    boolean allocateInReserve(long end, ReservedSpaceWriteKind reserve) {
        try {
            long wantedEnd = Math.min(end + VOTES_BYTES, capacity);
            boolean isAllocated = Math.min(end + VOTES_BYTES / 2, capacity) <= allocatedEnd;
            if (isAllocated && device.overwritesInPlace()) {
                return true;
            }
            if (!reserve.allows(device.usableBytes(), Math.max(0, wantedEnd - allocatedEnd))) {
                return false;
            }
            if (!isAllocated) {
                fillTo(wantedEnd);
            }
            return true;
        } catch (IOException e) {
            LOG.debug("{}: cannot allocate space from the disk reserve", file.name(), e);
            return false;
        }
    }

    /** Writes zeros up to {@code end}, without checking the free space. */
    private synchronized void fillTo(long end) throws IOException {
        while (allocatedEnd < end) {
            int length = (int) Math.min(STEP_BYTES, end - allocatedEnd);
            growTo(allocatedEnd + length);
            file.write(ZEROS.slice(0, length), allocatedEnd);
            file.sync();
            allocatedEnd += length;
        }
    }

    /**
     * Returns true if already allocated bytes can be overwritten, which needs free space on a
     * copy-on-write file system. Call this before each batch. {@link #shortage} explains a failure.
     */
    boolean isWritable(long end, long lengthBytes) {
        return device.overwritesInPlace() || hasSpaceToOverwrite(end, lengthBytes);
    }

    /** Like {@link #isWritable}, but checks the free space on any file system. */
    boolean hasSpaceToOverwrite(long end, long lengthBytes) {
        try {
            if (!hasDiskSpace(device, lengthBytes)) {
                return recordFullDisk(end);
            }
        } catch (IOException e) {
            return recordShortage(end, new Shortage.Rejected(e.toString()), e.toString());
        }
        clearShortage();
        return true;
    }

    /**
     * Records that an overwrite failed on a full disk, as can happen with copy-on-write.
     *
     * @throws IOException the given failure, if its cause is not a full disk
     */
    void noteFullDisk(long end, IOException failure) throws IOException {
        Shortage found = Shortage.of(failure, device, STEP_BYTES);
        String text = String.valueOf(failure.getMessage());
        if (found instanceof Shortage.Rejected
                && DISK_FULL_MESSAGES.stream().noneMatch(text::contains)) {
            throw failure;
        }
        recordShortage(end, found, failure.toString());
    }

    private void extendInBackground(long end) {
        if (scheduled.compareAndSet(false, true)) {
            background.execute(() -> {
                scheduled.set(false);
                extendTo(end);
            });
        }
    }

    private synchronized boolean extendTo(long end) {
        if (end <= allocatedEnd) {
            return true; // the free space was not checked, so keep any shortage
        }
        try {
            while (allocatedEnd < end) {
                int step = (int) Math.min(STEP_BYTES, capacity - allocatedEnd);
                if (!hasDiskSpace(device, step)) {
                    return recordFullDisk(end);
                }
                fillTo(allocatedEnd + step);
            }
        } catch (IOException e) {
            return recordShortage(end, Shortage.of(e, device, STEP_BYTES), e.toString());
        }
        clearShortage();
        return true;
    }

    private void clearShortage() {
        if (shortage != null) {
            shortage = null;
            LOG.info("{}: disk space is available again; accepting appends", file.name());
        }
    }

    private void growTo(long end) throws IOException {
        if (fileSize < end) {
            long newSize = Math.min(capacity, Math.max(end, fileSize + GROWTH_BYTES));
            file.setSize(newSize);
            fileSize = newSize;
            mappings.invalidate(path);
        }
    }

    private boolean recordFullDisk(long end) throws IOException {
        String left = "only " + device.usableBytes() + " bytes are left";
        return recordShortage(end, new Shortage.DiskFull(), left);
    }

    private boolean recordShortage(long end, Shortage found, String reason) {
        if (!found.equals(shortage)) {
            LOG.warn(
                    "{}: cannot allocate disk space up to offset {}: {}; appends are rejected until"
                            + " space is available",
                    file.name(),
                    end,
                    reason);
            shortage = found;
        }
        return false;
    }

    @Override
    public synchronized void close() throws IOException {
        allocatedEnd = capacity; // turns a queued background task into a no-op
        file.close();
    }
}
