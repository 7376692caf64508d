package io.sierra.storage.selection;

import io.sierra.storage.selection.SelectionIndexFile.Handle;
import io.sierra.storage.selection.SelectionIndexFile.StoredChunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds a chunk in a {@link SelectionIndexFile} whose table of chunks is not on the heap. It
 * divides that table into blocks, and keeps one byte per chunk to locate and verify them. A lookup
 * reads only the blocks of its partition, however many partitions the file has. Immutable.
 */
public final class SparseChunkTable {
    private static final int CHUNKS_PER_BLOCK = 16;

    private final Handle file;
    private final int chunkCount;
    private final long tableOffset;

    // By block.
    private final int[] minPartitionIds;
    private final int[] maxPartitionIds;
    private final int[] postingOffsets;
    private final int[] checksums;

    /** Creates the table of all chunks of a file, which must be in the file's order. */
    SparseChunkTable(Handle file, List<StoredChunk> chunks) {
        this.file = file;
        chunkCount = chunks.size();
        tableOffset = chunks.stream().mapToLong(stored -> stored.chunk().lengthBytes()).sum();
        int blockCount = Math.ceilDiv(chunkCount, CHUNKS_PER_BLOCK);
        minPartitionIds = new int[blockCount];
        maxPartitionIds = new int[blockCount];
        postingOffsets = new int[blockCount];
        checksums = new int[blockCount];
        for (int block = 0; block < blockCount; block++) {
            int first = block * CHUNKS_PER_BLOCK;
            describe(block, chunks.subList(first, first + chunksIn(block)));
        }
    }

    private void describe(int block, List<StoredChunk> chunks) {
        ByteBuffer entries = PostingListCodec.allocate(chunks.size() * SelectionIndexChunk.BYTES);
        minPartitionIds[block] = Integer.MAX_VALUE;
        for (StoredChunk stored : chunks) {
            stored.chunk().write(entries);
            minPartitionIds[block] = Math.min(minPartitionIds[block], stored.chunk().partitionId());
            maxPartitionIds[block] = Math.max(maxPartitionIds[block], stored.chunk().partitionId());
        }
        postingOffsets[block] = Math.toIntExact(chunks.getFirst().fileOffset());
        checksums[block] = PostingListCodec.checksumOf(entries.flip());
    }

    private int chunksIn(int block) {
        return Math.min(CHUNKS_PER_BLOCK, chunkCount - block * CHUNKS_PER_BLOCK);
    }

    String path() {
        return file.path();
    }

    /** Returns the chunk that covers a sequence, or null if the file has none. */
    @Nullable StoredChunk chunkAt(int partitionId, long sequence) throws IOException {
        StoredChunk found = null;
        for (int block = 0; block < checksums.length && found == null; block++) {
            if (minPartitionIds[block] <= partitionId && partitionId <= maxPartitionIds[block]) {
                found = search(block, partitionId, sequence);
            }
        }
        return found;
    }

    private @Nullable StoredChunk search(int block, int partitionId, long sequence)
            throws IOException {
        long blockOffset = (long) block * CHUNKS_PER_BLOCK * SelectionIndexChunk.BYTES;
        ByteBuffer entries =
                PostingListCodec.verified(
                        file.read(
                                tableOffset + blockOffset,
                                chunksIn(block) * SelectionIndexChunk.BYTES),
                        checksums[block]);
        long fileOffset = postingOffsets[block];
        while (entries.hasRemaining()) {
            SelectionIndexChunk chunk = SelectionIndexChunk.read(entries);
            if (chunk.partitionId() == partitionId && chunk.covers(sequence)) {
                return new StoredChunk(chunk, file, fileOffset);
            }
            fileOffset += chunk.lengthBytes();
        }
        return null;
    }
}
