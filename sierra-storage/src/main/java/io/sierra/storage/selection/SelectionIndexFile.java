package io.sierra.storage.selection;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/**
 * An immutable file of the {@link SelectionIndex}, which lists events by name and stream category.
 * The file is open only during a read, so it may be replaced or deleted at any time: the read then
 * fails its checksums. Thread-safe.
 */
public final class SelectionIndexFile {
    /** The ASCII bytes "SEL1", as a little-endian int. */
    private static final int MAGIC = 0x314C4553;

    private static final int FOOTER_BYTES = 3 * Integer.BYTES;

    // Estimates, which include the entries in the maps that refer to a file or chunk.
    private static final int HEAP_BYTES_PER_FILE = 500;
    private static final int HEAP_BYTES_PER_CHUNK = 170;

    private final Handle file;
    private final List<StoredChunk> chunks = new ArrayList<>();

    /** Reads one version of a file. Compared by identity, because versions share their path. */
    static final class Handle {
        private final Device device;
        private final String path;

        private Handle(Device device, String path) {
            this.device = device;
            this.path = path;
        }

        String path() {
            return path;
        }

        private DeviceFile open() throws IOException {
            return device.openForReading(path);
        }

        ByteBuffer read(long fileOffset, int lengthBytes) throws IOException {
            try (DeviceFile in = open()) {
                return SelectionIndexFile.read(in, fileOffset, lengthBytes);
            }
        }
    }

    /** A chunk, and the location of its postings. */
    record StoredChunk(SelectionIndexChunk chunk, Handle file, long fileOffset) {
        /** See {@link PostingListCodec#decode}. */
        void decode(IntPredicate isWanted, ObjIntConsumer<BitSet> sink) throws IOException {
            try (DeviceFile in = file.open()) {
                PostingListCodec.decode(
                        chunk,
                        (offset, length) -> read(in, fileOffset + offset, length),
                        isWanted,
                        sink);
            }
        }
    }

    private SelectionIndexFile(Device device, String path, ByteBuffer table) {
        this.file = new Handle(device, path);
        for (long offset = 0;
                table.hasRemaining();
                offset += chunks.getLast().chunk().lengthBytes()) {
            chunks.add(new StoredChunk(SelectionIndexChunk.read(table), file, offset));
        }
    }

    static SelectionIndexFile write(
            Device device, UUID storeId, String path, List<EncodedIndexChunk> chunks)
            throws IOException {
        ByteBuffer table = PostingListCodec.allocate(chunks.size() * SelectionIndexChunk.BYTES);
        chunks.forEach(encoded -> encoded.chunk().write(table));
        int postingBytes = chunks.stream().mapToInt(encoded -> encoded.postings().length).sum();
        ByteBuffer out = PostingListCodec.allocate(postingBytes + table.capacity() + FOOTER_BYTES);
        chunks.forEach(encoded -> out.put(encoded.postings()));
        out.put(table.array()).putInt(table.capacity());
        out.putInt(PostingListCodec.checksumOf(table.flip()) ^ seedOf(storeId, path)).putInt(MAGIC);

        AtomicFile.write(device, path, out.array());
        return new SelectionIndexFile(device, path, table);
    }

    /** Reads and verifies the table of a file's chunks. */
    public static SelectionIndexFile open(Device device, UUID storeId, String path)
            throws IOException {
        try (DeviceFile in = device.openForReading(path)) {
            long tableEnd = in.size() - FOOTER_BYTES;
            ByteBuffer footer = read(in, Math.max(0, tableEnd), FOOTER_BYTES);
            int tableBytes = footer.getInt();
            int checksum = footer.getInt() ^ seedOf(storeId, path);
            if (footer.getInt() != MAGIC || tableBytes < 0 || tableBytes > tableEnd) {
                throw new CorruptSelectionIndexException(
                        "the file is incomplete or was written by another release");
            }
            return new SelectionIndexFile(
                    device,
                    path,
                    PostingListCodec.verified(
                            read(in, tableEnd - tableBytes, tableBytes), checksum));
        }
    }

    /** Returns false for an error that may pass, such as a lack of file descriptors. */
    public static boolean needsRebuild(IOException failure) {
        return failure instanceof CorruptSelectionIndexException
                || failure instanceof NoSuchFileException;
    }

    /** Makes a file invalid in another store or under another name. */
    private static int seedOf(UUID storeId, String path) {
        return PostingListCodec.checksumOf(StandardCharsets.UTF_8.encode(storeId + "/" + path));
    }

    private static ByteBuffer read(DeviceFile in, long fileOffset, int lengthBytes)
            throws IOException {
        ByteBuffer bytes = PostingListCodec.allocate(lengthBytes);
        if (in.read(bytes, fileOffset) != lengthBytes) {
            throw new CorruptSelectionIndexException("the file is truncated");
        }
        return bytes.flip();
    }

    public String path() {
        return file.path();
    }

    public long heapBytes() {
        return HEAP_BYTES_PER_FILE + (long) HEAP_BYTES_PER_CHUNK * chunks.size();
    }

    List<StoredChunk> chunks() {
        return chunks;
    }

    /** Returns what a retired file keeps on the heap. */
    public SparseChunkTable sparseTable() {
        return new SparseChunkTable(file, chunks);
    }

    /** Returns true if the chunks are in partition order, which 0.10.0 did not always write. */
    public boolean isSorted() {
        return IntStream.range(1, chunks.size())
                .allMatch(i ->
                        chunks.get(i - 1).chunk.partitionId() <= chunks.get(i).chunk.partitionId());
    }

    /** Verifies the checksums of all postings. */
    public void verify() throws IOException {
        for (StoredChunk stored : chunks) {
            stored.decode(_ -> true, (_, _) -> {});
        }
    }

    List<EncodedIndexChunk> readAll() throws IOException {
        List<EncodedIndexChunk> all = new ArrayList<>();
        try (DeviceFile in = file.open()) {
            for (StoredChunk stored : chunks) {
                all.add(
                        new EncodedIndexChunk(
                                stored.chunk,
                                read(in, stored.fileOffset, stored.chunk.lengthBytes()).array()));
            }
        }
        return all;
    }
}
