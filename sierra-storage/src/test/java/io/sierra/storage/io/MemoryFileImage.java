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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The contents of one {@link MemoryDevice} file: the bytes that reads and mappings see, and the
 * versions that the disk may hold of each sector written since the last sync.
 *
 * <p>After a failed sync, the OS treats dirty sectors as clean. Such <em>forgotten</em> sectors
 * become durable only if they are written again (Rebello et al., "Can Applications Recover from
 * fsync Failures?", 2020).
 *
 * <p>A growing file moves to a memory block of twice the size. Writes also go to the old blocks, so
 * that earlier mappings keep seeing them.
 */
final class MemoryFileImage {
    static final int SECTOR_BYTES = 512;
    private static final AtomicLong NEXT_INODE = new AtomicLong(1);
    private static final long SMALLEST_BLOCK = 4 * 1024;
    private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[64 * 1024]);

    /** A no-op cleanup action that keeps a block reachable for as long as a mapping's arena. */
    private record BlockKeepAlive(MemorySegment block) implements Consumer<MemorySegment> {
        @Override
        public void accept(MemorySegment map) {}
    }

    private final List<MemorySegment> blocks = new ArrayList<>();
    private final NavigableMap<Long, UnsyncedSectorHistory> unsyncedSectors = new TreeMap<>();
    private final Set<Long> forgottenSectors = new HashSet<>();

    /** The units of {@link MemoryDiskSpace#UNIT_BYTES} for which disk space is allocated. */
    private final BitSet occupied = new BitSet();

    /** The units written after the last sync; copy-on-write rewrites them without new space. */
    private final BitSet written = new BitSet();

    /** Number of units that were replaced by copy-on-write, and that the next sync frees. */
    private int superseded;

    private final long inode = NEXT_INODE.getAndIncrement();
    private MemoryDiskSpace space;
    private long size;
    private long syncedSize;

    /** Sector boundary after which the file has only ever held zeros, and needs no history. */
    private long zerosFrom;

    private int failedSyncs;

    /** The smallest size to which the file was truncated since the last sync, if any. */
    private long truncatedAt = Long.MAX_VALUE;

    MemoryFileImage(MemoryDiskSpace space) {
        this.space = space;
    }

    synchronized long version() {
        return (inode << Integer.SIZE) + size;
    }

    synchronized long size() {
        return size;
    }

    synchronized void setSize(long sizeBytes) {
        if (sizeBytes < size) {
            rememberSectors(sizeBytes, Math.min(size, zerosFrom));
            truncateSectors(sizeBytes);
            truncatedAt = Math.min(truncatedAt, sizeBytes);
            freeUnitsFrom(MemoryDiskSpace.unitsOf(sizeBytes));
            for (MemorySegment block : blocks) {
                long end = Math.min(Math.min(size, zerosFrom), block.byteSize());
                if (sizeBytes < end) block.asSlice(sizeBytes, end - sizeBytes).fill((byte) 0);
            }
        }
        reserve(sizeBytes);
        size = sizeBytes;
    }

    /** Writes as much as the disk has space for; returns false if the write is incomplete. */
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
        rememberSectors(fileOffset, end);
        markUsed(end);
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

    /** Allocates disk space for a range, and returns the offset up to which that succeeded. */
    private long occupy(long start, long end) {
        int lastUnit = MemoryDiskSpace.unitsOf(end);
        for (int unit = (int) (start / MemoryDiskSpace.UNIT_BYTES); unit < lastUnit; unit++) {
            boolean isCopied = occupied.get(unit) && space.copiesOnWrite() && !written.get(unit);
            if (!occupied.get(unit) || isCopied) {
                if (!space.tryTake()) return Math.max(start, unit * MemoryDiskSpace.UNIT_BYTES);
                occupied.set(unit);
                written.set(unit);
                superseded += isCopied ? 1 : 0;
            }
        }
        return end;
    }

    private void freeUnitsFrom(int firstUnit) {
        int before = occupied.cardinality();
        occupied.clear(firstUnit, Math.max(firstUnit, occupied.length()));
        space.release(before - occupied.cardinality());
    }

    /** Frees the disk space of a deleted file. */
    synchronized void delete() {
        freeUnitsFrom(0);
        space = MemoryDiskSpace.unlimited();
    }

    /** Charges this file's space to another disk, and returns the file. */
    private MemoryFileImage on(MemoryDiskSpace newSpace) {
        space = newSpace;
        space.take(occupied.cardinality());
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
        space.release(superseded);
        superseded = 0;
        if (forgottenSectors.isEmpty()) {
            unsyncedSectors.clear();
        } else {
            unsyncedSectors.keySet().retainAll(forgottenSectors);
            unsyncedSectors.values().forEach(UnsyncedSectorHistory::commitTruncation);
        }
        syncedSize = size;
        truncatedAt = Long.MAX_VALUE;
    }

    synchronized int failedSyncs() {
        return failedSyncs;
    }

    /** Simulates a failed sync, by marking all dirty sectors as forgotten. */
    synchronized void failSync() {
        failedSyncs++;
        forgottenSectors.addAll(unsyncedSectors.keySet());
    }

    /** Returns a fully synced copy of the file. */
    synchronized MemoryFileImage copy(MemoryDiskSpace newSpace) {
        MemoryFileImage image = new MemoryFileImage(MemoryDiskSpace.unlimited());
        image.setSize(size);
        copyContentTo(image);
        image.sync();
        image.occupied.or(occupied);
        return image.on(newSpace);
    }

    /** Returns a read-only view that stays valid until {@code arena} is closed. */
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
                .reinterpret(arena, new BlockKeepAlive(block))
                .asReadOnly();
    }

    /** Returns the file as it survives a power loss. This image must not be used afterwards. */
    synchronized MemoryFileImage crash(CrashPolicy policy, MemoryDiskSpace newSpace) {
        if (unsyncedSectors.isEmpty() && truncatedAt == Long.MAX_VALUE && size == syncedSize) {
            return on(newSpace);
        }
        boolean truncationIsLost = truncatedAt < syncedSize && !policy.survives();
        MemoryFileImage image = new MemoryFileImage(MemoryDiskSpace.unlimited());
        image.setSize(Math.max(size, syncedSize));
        copyContentTo(image);
        unsyncedSectors.forEach((sector, history) -> {
            byte[] content = history.afterCrash(policy, truncationIsLost);
            if (content != null) image.restore(sector, content);
        });
        long oldSize = Math.min(syncedSize, truncatedAt);
        image.setSize(truncationIsLost ? syncedSize : policy.size(oldSize, size));
        image.sync();
        image.occupied.or(occupied);
        image.freeUnitsFrom(MemoryDiskSpace.unitsOf(image.size));
        return image.on(newSpace);
    }

    /** Flips bits on the disk itself: reads see the change at once, and a crash keeps it. */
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
        for (long sector = start / SECTOR_BYTES; sector * SECTOR_BYTES < end; sector++) {
            long offset = sector * SECTOR_BYTES;
            byte[] content =
                    offset >= zerosFrom
                            ? UnsyncedSectorHistory.ZEROS
                            : current()
                                    .asSlice(offset, SECTOR_BYTES)
                                    .toArray(ValueLayout.JAVA_BYTE);
            unsyncedSectors.computeIfAbsent(sector, _ -> new UnsyncedSectorHistory()).add(content);
            if (!forgottenSectors.isEmpty()) forgottenSectors.remove(sector);
        }
    }

    private void truncateSectors(long sizeBytes) {
        unsyncedSectors
                .tailMap(sizeBytes / SECTOR_BYTES)
                .forEach((sector, history) ->
                        history.truncate((int) Math.max(0, sizeBytes - sector * SECTOR_BYTES)));
    }

    /** Ensures that memory is reserved. Blocks always hold zeros beyond the end of the file. */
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
