package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes zeros ahead of a segment's writer.
 *
 * <p>Overwriting bytes that the disk already has costs one write to sync; extending a file, or
 * filling a hole in it, costs the file system's journal as well (measured on ext4: 99 against 171
 * to 226 µs). As the writer never leaves the allocated range, a disk that fills up is noticed here,
 * before a frame is half written.
 */
final class SegmentAllocator implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentAllocator.class);

    /** Bytes written and synced at a time: a sync of the writer waits for at most so much. */
    static final int STEP_BYTES = 1 << 20;

    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(STEP_BYTES);

    /** Distance ahead of the writer up to which zeros are kept. */
    private static final long AHEAD_BYTES = 8L * STEP_BYTES;

    /**
     * Allocated room that appends leave to votes: promises and entries that begin a leadership,
     * some hundred of them, so that there can be a leader although all disks are full.
     */
    private static final int VOTES_BYTES = 64 << 10;

    /**
     * Free space that appends leave for indexes, votes, deletion (see {@link Reserve}) and the
     * operator.
     */
    static final long RESERVED_BYTES = 32L * STEP_BYTES;

    /**
     * Bytes by which the file grows at a time. With less its mappings would be renewed more often;
     * with more, recovery would have more to look through.
     */
    private static final long GROWTH_BYTES = 16L * STEP_BYTES;

    /**
     * Messages of Linux for lack of room; the JDK tells nothing else. In another language only the
     * free room tells it, and others may have freed some by then.
     */
    private static final List<String> NO_ROOM =
            List.of("No space left on device", "Disk quota exceeded");

    private final Device device;
    private final MappingCache mappings;
    private final String path;

    /** Its own handle, so that an error of its syncs does not hide one from the writer's. */
    private final DeviceFile file;

    private final long capacity;

    /** Initial size of the file: one made of a spare has all that it should need. */
    private final long firstSize;

    private long fileSize;
    private final Executor background;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    @Published private volatile long allocatedEnd;

    /** Reason why there is no more room, null if the last attempt made some. */
    @Published private volatile @Nullable Shortage shortage;

    /** Reason why a segment cannot grow; its text is for people. */
    sealed interface Shortage {
        /** Lack of room on the disk. */
        record DiskFull() implements Shortage {
            @Override
            public String toString() {
                return "disk full";
            }
        }

        /** Refusal of the disk for another reason, in its words. */
        record Refused(String reason) implements Shortage {
            @Override
            public String toString() {
                return reason;
            }
        }

        /** Reason for a failed operation: a disk without room is full, whatever it said. */
        static Shortage of(IOException failure, Device device, long neededBytes) {
            try {
                return hasRoom(device, neededBytes)
                        ? new Refused(failure.toString())
                        : new DiskFull();
            } catch (IOException _) {
                return new Refused(failure.toString());
            }
        }
    }

    /**
     * An allocator for an existing file that is zero from {@code allocatedEnd} on.
     *
     * @param path of the file
     * @param capacity size that the file may have
     */
    SegmentAllocator(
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
        this.firstSize = fileSize;
        this.allocatedEnd = allocatedEnd;
        this.capacity = capacity;
        this.background = background;
    }

    /** Whether a disk has room for so many more bytes and for the reserve. */
    static boolean hasRoom(Device device, long lengthBytes) throws IOException {
        return device.usableBytes() >= RESERVED_BYTES + lengthBytes;
    }

    /** Exclusive end of the allocated bytes. */
    long allocatedEnd() {
        return allocatedEnd;
    }

    /**
     * Whether next to nothing is left to allocate for a writer that gets to {@code end}. After a
     * restart the allocated part of a file is unknown, but ending a file that has its full size
     * would waste the rest of it.
     */
    boolean isComplete(long end) {
        return end <= firstSize || capacity - allocatedEnd < STEP_BYTES;
    }

    /** Reason why the last allocation failed; null if it did not, or if there is room now. */
    @Nullable Shortage shortage() {
        Shortage found = shortage;
        try {
            return found instanceof Shortage.DiskFull && hasRoom(device, STEP_BYTES) ? null : found;
        } catch (IOException e) {
            return new Shortage.Refused(e.toString());
        }
    }

    /**
     * Makes sure that the file is allocated up to {@code end}; called by the writer before it
     * writes there.
     *
     * @return false if there is no room, see {@link #shortage}
     */
    boolean allocate(long end) {
        assert end <= capacity : end + " is beyond the segment's " + capacity;
        // A file that has its size is not made longer before its writer gets to the end of it.
        long wantedEnd = end <= firstSize ? firstSize : capacity;
        if (end + AHEAD_BYTES / 2 > allocatedEnd && allocatedEnd < wantedEnd) {
            extendInBackground(Math.min(end + AHEAD_BYTES, wantedEnd));
        }
        return end <= allocatedEnd || extendTo(end);
    }

    /** Whether there is room for votes after {@code end}, or for more than that. */
    boolean leavesRoomForVotes(long end) {
        try {
            return end + VOTES_BYTES <= allocatedEnd
                    || hasRoom(device, STEP_BYTES)
                    || refuseFullDisk(end);
        } catch (IOException e) {
            return refuse(end, new Shortage.Refused(e.toString()), e.toString());
        }
    }

    /** Does the same as {@link #allocate} for a vote, which may take what is left on the disk. */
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
            LOG.debug("{}: no room for a vote", file.name(), e);
            return false;
        }
    }

    /**
     * Allocates from the reserve of a full disk. Keeps room for votes after {@code end}, but none
     * that an append could use.
     *
     * @return false if the reserve is used up
     */
    boolean allocateInReserve(long end, Reserve reserve) {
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
            LOG.debug("{}: no room in the reserve", file.name(), e);
            return false;
        }
    }

    /** Writes zeros up to {@code end}, whatever space is left on the disk. */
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
     * Whether so many allocated bytes up to {@code end} can be written. To be asked before each
     * batch: a file system that copies on write needs room for them.
     *
     * @return false if there is none, see {@link #shortage}
     */
    boolean isWritable(long end, long lengthBytes) {
        return device.overwritesInPlace() || hasRoomToCopy(end, lengthBytes);
    }

    /** Answers the same for a disk that has refused such a write, whatever its file system is. */
    boolean hasRoomToCopy(long end, long lengthBytes) {
        try {
            if (!hasRoom(device, lengthBytes)) {
                return refuseFullDisk(end);
            }
        } catch (IOException e) {
            return refuse(end, new Shortage.Refused(e.toString()), e.toString());
        }
        noteRoom();
        return true;
    }

    /**
     * Notes that allocated bytes could not be written for lack of room, as may happen where the
     * file system copies on write.
     *
     * @param failure of the write
     * @throws IOException the failure, if it has another reason
     */
    void noteFullDisk(long end, IOException failure) throws IOException {
        Shortage found = Shortage.of(failure, device, STEP_BYTES);
        String text = String.valueOf(failure.getMessage());
        if (found instanceof Shortage.Refused && NO_ROOM.stream().noneMatch(text::contains)) {
            throw failure;
        }
        refuse(end, found, failure.toString());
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
            return true; // which says nothing of the room that is left
        }
        try {
            while (allocatedEnd < end) {
                int step = (int) Math.min(STEP_BYTES, capacity - allocatedEnd);
                if (!hasRoom(device, step)) {
                    return refuseFullDisk(end);
                }
                fillTo(allocatedEnd + step);
            }
        } catch (IOException e) {
            return refuse(end, Shortage.of(e, device, STEP_BYTES), e.toString());
        }
        noteRoom();
        return true;
    }

    private void noteRoom() {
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

    private boolean refuseFullDisk(long end) throws IOException {
        String left = "only " + device.usableBytes() + " bytes are left";
        return refuse(end, new Shortage.DiskFull(), left);
    }

    private boolean refuse(long end, Shortage found, String reason) {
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
        allocatedEnd = capacity; // a task that still waits finds nothing to do
        file.close();
    }
}
