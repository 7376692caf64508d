package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The bytes of one file of a {@link MemoryDevice}: as reads and maps see them, and, for each sector
 * written since the last sync, as they may be on the disk.
 *
 * <p>After a failed sync, the system takes unwritten sectors for written: they are
 * <em>forgotten</em>, and no later sync makes them durable unless they are written once more
 * (Rebello et al., Can Applications Recover from fsync Failures?, 2020).
 *
 * <p>Growth beyond the reserved bytes moves to a block twice as large. Writes go to the old blocks
 * too, so that an earlier map keeps seeing what is written within its range.
 */
final class MemoryFileImage {
    static final int SECTOR_BYTES = 512;
    private static final long SMALLEST_BLOCK = 4 * 1024;
    private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[64 * 1024]);

    /** Keeps the memory under a map as long as the map's arena holds on to this clean-up. */
    private record KeptReachable(MemorySegment block) implements Consumer<MemorySegment> {
        @Override
        public void accept(MemorySegment map) {}
    }

    private final List<MemorySegment> blocks = new ArrayList<>();
    private final NavigableMap<Long, SectorHistory> unsyncedSectors = new TreeMap<>();
    private final Set<Long> forgottenSectors = new HashSet<>();

    /** Parts of the file that take room on the disk, in units of {@link MemoryDiskSpace#UNIT_BYTES}. */
    private final BitSet occupied = new BitSet();

    /** Occupied units written since the last sync: rewriting them takes no room. */
    private final BitSet written = new BitSet();

    /** Units that the next sync frees: the old ones of what was copied on write. */
    private int superseded;

    private MemoryDiskSpace room;
    private long size;
    private long syncedSize;

    /**
     * A sector boundary from which the file has never held anything but zeros. Preallocated space
     * after it needs no history and no copying.
     */
    private long zerosFrom;

    private int failedSyncs;

    /** Smallest size since the last sync, if it was ever made smaller. */
    private long cutAt = Long.MAX_VALUE;

    MemoryFileImage(MemoryDiskSpace room) {
        this.room = room;
    }

    synchronized long size() {
        return size;
    }

    synchronized void setSize(long sizeBytes) {
        if (sizeBytes < size) {
            rememberSectors(sizeBytes, size);
            cutSectors(sizeBytes);
            cutAt = Math.min(cutAt, sizeBytes);
            giveUp(MemoryDiskSpace.unitsOf(sizeBytes));
            for (MemorySegment block : blocks) {
                long end = Math.min(Math.min(size, zerosFrom), block.byteSize());
                if (sizeBytes < end) block.asSlice(sizeBytes, end - sizeBytes).fill((byte) 0);
            }
        }
        reserve(sizeBytes);
        size = sizeBytes;
    }

    /** Writes what there is room for; false if that is not all of it. */
    synchronized boolean write(ByteBuffer source, long fileOffset) {
        long wanted = fileOffset + source.remaining();
        long end = occupy(fileOffset, wanted);
        if (end > fileOffset) {
            int length = Math.toIntExact(end - fileOffset);
            writeAll(source.slice(source.position(), length), fileOffset);
            source.position(source.position() + length);
        }
        return end >= wanted;
    }

    private void writeAll(ByteBuffer source, long fileOffset) {
        long end = fileOffset + source.remaining();
        reserve(end);
        size = Math.max(size, end);
        MemorySegment bytes = MemorySegment.ofBuffer(source);
        if (fileOffset >= zerosFrom && isZeros(bytes)) return;
        markUsed(end);
        rememberSectors(fileOffset, end);
        for (MemorySegment block : blocks) {
            long length = Math.min(bytes.byteSize(), block.byteSize() - fileOffset);
            if (length > 0) MemorySegment.copy(bytes, 0, block, fileOffset, length);
        }
    }

    private static boolean isZeros(MemorySegment bytes) {
        for (long at = 0; at < bytes.byteSize(); at += ZEROS.byteSize()) {
            long length = Math.min(ZEROS.byteSize(), bytes.byteSize() - at);
            if (MemorySegment.mismatch(bytes, at, at + length, ZEROS, 0, length) >= 0) return false;
        }
        return true;
    }

    private void markUsed(long end) {
        zerosFrom = Math.max(zerosFrom, Math.ceilDiv(end, SECTOR_BYTES) * SECTOR_BYTES);
    }

    /** Copies the content to a new image of at least this size. */
    private void copyContentTo(MemoryFileImage image) {
        long used = Math.min(size, zerosFrom);
        image.markUsed(used);
        if (used > 0) image.current().copyFrom(current().asSlice(0, used));
    }

    /** Takes room for holes; returns the end of what there is room for. */
    private long occupy(long start, long end) {
        int lastUnit = MemoryDiskSpace.unitsOf(end);
        for (int unit = (int) (start / MemoryDiskSpace.UNIT_BYTES); unit < lastUnit; unit++) {
            boolean isCopied = occupied.get(unit) && room.copiesOnWrite() && !written.get(unit);
            if (!occupied.get(unit) || isCopied) {
                if (!room.tryTake()) return Math.max(start, unit * MemoryDiskSpace.UNIT_BYTES);
                occupied.set(unit);
                written.set(unit);
                superseded += isCopied ? 1 : 0;
            }
        }
        return end;
    }

    private void giveUp(int firstUnit) {
        int before = occupied.cardinality();
        occupied.clear(firstUnit, Math.max(firstUnit, occupied.length()));
        room.give(before - occupied.cardinality());
    }

    /** Frees the room of a file that has lost its name. */
    synchronized void delete() {
        giveUp(0);
        room = MemoryDiskSpace.unlimited();
    }

    /** Moves the file to another disk. */
    private MemoryFileImage on(MemoryDiskSpace newRoom) {
        room = newRoom;
        room.take(occupied.cardinality());
        return this;
    }

    synchronized int read(ByteBuffer target, long fileOffset) {
        int length = (int) Math.max(0, Math.min(target.remaining(), size - fileOffset));
        if (length == 0) return 0;
        target.put(current().asSlice(fileOffset, length).asByteBuffer());
        return length;
    }

    synchronized void sync() {
        written.clear();
        room.give(superseded);
        superseded = 0;
        if (forgottenSectors.isEmpty()) {
            unsyncedSectors.clear();
        } else {
            unsyncedSectors.keySet().retainAll(forgottenSectors);
            unsyncedSectors.values().forEach(SectorHistory::keepCut);
        }
        syncedSize = size;
        cutAt = Long.MAX_VALUE;
    }

    synchronized int failedSyncs() {
        return failedSyncs;
    }

    /** Forgets, after a failed sync, that these sectors are unwritten. */
    synchronized void forget() {
        failedSyncs++;
        forgottenSectors.addAll(unsyncedSectors.keySet());
    }

    /** A copy of the file, with everything synced. */
    synchronized MemoryFileImage copy(MemoryDiskSpace newRoom) {
        MemoryFileImage image = new MemoryFileImage(MemoryDiskSpace.unlimited());
        image.setSize(size);
        copyContentTo(image);
        image.sync();
        image.occupied.or(occupied);
        return image.on(newRoom);
    }

    /** A view that lives as long as {@code arena}. */
    @SuppressWarnings("restricted")
    synchronized MemorySegment map(String name, long fileOffset, long lengthBytes, Arena arena)
            throws IOException {
        if (lengthBytes > size - fileOffset) {
            throw new IOException(
                    name
                            + ": cannot map "
                            + lengthBytes
                            + " bytes at "
                            + fileOffset
                            + " of "
                            + size);
        }
        reserve(1);
        MemorySegment block = current();
        return block.asSlice(fileOffset, lengthBytes)
                .reinterpret(arena, new KeptReachable(block))
                .asReadOnly();
    }

    /** The file after a power loss, with nothing left to sync; this one must not be used again. */
    synchronized MemoryFileImage crash(CrashPolicy survival, MemoryDiskSpace newRoom) {
        if (unsyncedSectors.isEmpty() && cutAt == Long.MAX_VALUE && size == syncedSize) {
            return on(newRoom);
        }
        boolean cutIsLost = cutAt < syncedSize && !survival.survives();
        MemoryFileImage image = new MemoryFileImage(MemoryDiskSpace.unlimited());
        image.setSize(Math.max(size, syncedSize));
        copyContentTo(image);
        unsyncedSectors.forEach((sector, history) -> {
            byte[] content = history.afterCrash(survival, cutIsLost);
            if (content != null) image.restore(sector, content);
        });
        long oldSize = Math.min(syncedSize, cutAt);
        image.setSize(cutIsLost ? syncedSize : survival.size(oldSize, size));
        image.sync();
        image.occupied.or(occupied);
        image.giveUp(MemoryDiskSpace.unitsOf(image.size));
        return image.on(newRoom);
    }

    /** Flips bits on the disk itself: reads see it at once, and a crash does not undo it. */
    synchronized void flip(long fileOffset, int mask) {
        markUsed(fileOffset + 1);
        for (MemorySegment block : blocks) {
            if (fileOffset < block.byteSize()) {
                byte old = block.get(ValueLayout.JAVA_BYTE, fileOffset);
                block.set(ValueLayout.JAVA_BYTE, fileOffset, (byte) (old ^ mask));
            }
        }
    }

    private void restore(long sector, byte[] content) {
        long offset = sector * SECTOR_BYTES;
        reserve(offset + SECTOR_BYTES);
        markUsed(offset + SECTOR_BYTES);
        current().asSlice(offset, SECTOR_BYTES).copyFrom(MemorySegment.ofArray(content));
    }

    private void rememberSectors(long start, long end) {
        long usedEnd = Math.min(end, zerosFrom);
        for (long sector = start / SECTOR_BYTES; sector * SECTOR_BYTES < usedEnd; sector++) {
            long offset = sector * SECTOR_BYTES;
            unsyncedSectors
                    .computeIfAbsent(sector, _ -> new SectorHistory())
                    .add(current().asSlice(offset, SECTOR_BYTES));
            if (!forgottenSectors.isEmpty()) forgottenSectors.remove(sector);
        }
    }

    private void cutSectors(long sizeBytes) {
        unsyncedSectors
                .tailMap(sizeBytes / SECTOR_BYTES)
                .forEach((sector, history) ->
                        history.cut((int) Math.max(0, sizeBytes - sector * SECTOR_BYTES)));
    }

    /** Invariant: blocks hold zeros from the size of the file on. */
    private void reserve(long bytes) {
        long reserved = blocks.isEmpty() ? 0 : current().byteSize();
        if (bytes <= reserved) return;
        long sectors = Math.ceilDiv(Math.max(bytes, 2 * reserved), SECTOR_BYTES);
        MemorySegment block =
                Arena.ofAuto().allocate(Math.max(SMALLEST_BLOCK, sectors * SECTOR_BYTES), 8);
        if (reserved > 0) block.copyFrom(current().asSlice(0, Math.min(reserved, zerosFrom)));
        blocks.add(block);
    }

    private MemorySegment current() {
        return blocks.getLast();
    }
}
