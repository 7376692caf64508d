package io.sierra.storage.compaction;

import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.write.SegmentPreallocator;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append-only list of checksummed records outside the heap, which ends with the process.
 *
 * <p>Records gather in a block of native memory. A full block is written to a file, which is mapped
 * and then deleted, so no other code and no later startup sees the file. A block that the disk
 * cannot take stays in native memory. Only reads may be concurrent.
 */
final class OffHeapRecordList implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OffHeapRecordList.class);

    /** The address of the first record. */
    static final long FIRST = 0;

    /** Each record starts with the length and the checksum of its contents. */
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private final Device device;
    private final String path;
    private final int blockBytes;
    private final Arena arena = Arena.ofShared();
    private final List<MemorySegment> fullBlocks = new ArrayList<>();
    private MemorySegment openBlock = MemorySegment.NULL;
    private int openBytes;
    private boolean hasWarned;

    /** Creates an empty list, whose blocks pass through the file {@code path}. */
    OffHeapRecordList(Device device, String path, int blockBytes) {
        this.device = device;
        this.path = path;
        this.blockBytes = blockBytes;
    }

    /** Appends a record, and returns its address. Addresses ascend. */
    long append(byte[] contents) {
        int length = HEADER_BYTES + contents.length;
        if (openBytes + length > openBlock.byteSize()) {
            beginBlock(length);
        }
        long address = addressOf(fullBlocks.size(), openBytes);
        openBlock
                .asSlice(openBytes, length)
                .asByteBuffer()
                .putInt(contents.length)
                .putInt(checksumOf(address, contents))
                .put(contents);
        openBytes += length;
        return address;
    }

    private void beginBlock(int neededBytes) {
        if (openBytes > 0) {
            MemorySegment full = openBlock.asSlice(0, openBytes);
            MemorySegment mapped = tryToWrite(full);
            fullBlocks.add(mapped == null ? full : mapped);
            openBlock = mapped == null ? MemorySegment.NULL : openBlock;
            openBytes = 0;
        }
        if (openBlock.byteSize() < neededBytes) {
            openBlock = arena.allocate(Math.max(blockBytes, neededBytes));
        }
    }

    /** Returns a mapped copy of a block, or null if the disk cannot take the block. */
    private @Nullable MemorySegment tryToWrite(MemorySegment block) {
        try {
            if (!SegmentPreallocator.hasDiskSpace(device, block.byteSize())) {
                throw new IOException("the disk is full");
            }
            device.delete(path);
            try (DeviceFile file = device.create(path)) {
                file.write(block.asByteBuffer(), /* fileOffset= */ 0);
                return file.map(/* fileOffset= */ 0, block.byteSize(), arena);
            } finally {
                device.delete(path);
            }
        } catch (IOException e) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn(
                        "cannot write {}, so its contents stay in memory outside the heap: {}",
                        device.describe(path),
                        e.getMessage());
            }
            return null;
        }
    }

    /** Returns a copy of a record's contents, or throws if the record is corrupt. */
    ByteBuffer read(long address) throws IOException {
        return MappedPageGuard.read(() -> {
            MemorySegment rest = blockOf(address).asSlice(offsetOf(address));
            ByteBuffer header = rest.asSlice(0, HEADER_BYTES).asByteBuffer();
            int length = header.getInt();
            if (length > 0 && length <= rest.byteSize() - HEADER_BYTES) {
                byte[] contents = rest.asSlice(HEADER_BYTES, length).toArray(ValueLayout.JAVA_BYTE);
                if (header.getInt() == checksumOf(address, contents)) {
                    return ByteBuffer.wrap(contents);
                }
            }
            throw new IOException(
                    "the temporary file %s is corrupt; restart the server to rebuild the file"
                            .formatted(device.describe(path)));
        });
    }

    /** Returns the address of the record that follows a record. That record must exist. */
    long addressAfter(long address) throws IOException {
        int end = offsetOf(address) + HEADER_BYTES + read(address).remaining();
        int block = blockNumberOf(address);
        boolean endsBlock = block < fullBlocks.size() && end == fullBlocks.get(block).byteSize();
        return endsBlock ? addressOf(block + 1, 0) : addressOf(block, end);
    }

    private MemorySegment blockOf(long address) {
        int block = blockNumberOf(address);
        return block < fullBlocks.size() ? fullBlocks.get(block) : openBlock;
    }

    private static long addressOf(int block, int offset) {
        return (long) block << Integer.SIZE | offset;
    }

    private static int blockNumberOf(long address) {
        return (int) (address >>> Integer.SIZE);
    }

    private static int offsetOf(long address) {
        return (int) address;
    }

    private static int checksumOf(long address, byte[] contents) {
        return (int) ChecksummedFile.checksumOf(contents) ^ Long.hashCode(address);
    }

    /** Frees the memory and the disk space. */
    @Override
    public void close() {
        arena.close();
    }
}
