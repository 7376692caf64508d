package io.sierra.storage.selection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.selection.SelectionIndexFile.StoredChunk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the lookups in a file with three chunks of ten events for each partition. */
final class SparseChunkTableTest {
    private static final int PARTITIONS = 25;
    private static final UUID STORE_ID = new UUID(1, 2);
    private static final String PATH = "index.sel";

    private final MemoryDevice disk = new MemoryDevice();

    private SelectionIndexFile writeUnsorted() throws IOException {
        List<EncodedIndexChunk> chunks = new ArrayList<>();
        for (int id = 0; id < PARTITIONS; id++) {
            for (long first = 0; first < 30; first += 10) {
                IndexChunkBuilder chunk = new IndexChunkBuilder(id, first);
                chunk.add(IndexTerms.SERVER_TIMES, chunk.extend(10));
                chunks.add(chunk.build());
            }
        }
        Collections.shuffle(chunks, new Random(1));
        return SelectionIndexFile.write(disk, STORE_ID, PATH, chunks);
    }

    private static void assertFindsAllChunks(SelectionIndexFile file) throws IOException {
        SparseChunkTable table = file.sparseTable();
        for (StoredChunk stored : file.chunks()) {
            SelectionIndexChunk chunk = stored.chunk();
            assertThat(table.chunkAt(chunk.partitionId(), chunk.first())).isEqualTo(stored);
            assertThat(table.chunkAt(chunk.partitionId(), chunk.end() - 1)).isEqualTo(stored);
        }
        assertThat(table.chunkAt(0, 30)).isNull();
        assertThat(table.chunkAt(PARTITIONS, 0)).isNull();
    }

    @Test
    void unsortedFile_isSearchable_beforeAndAfterItIsRewritten() throws IOException {
        SelectionIndexFile unsorted = writeUnsorted();
        assertThat(unsorted.isSorted()).isFalse();
        assertFindsAllChunks(unsorted);

        SelectionIndexBuilder builder = new SelectionIndexBuilder();
        builder.add(unsorted);
        SelectionIndexFile sorted = builder.writeTo(disk, STORE_ID, PATH);

        assertThat(sorted.isSorted()).isTrue();
        assertThat(sorted.chunks()).hasSameSizeAs(unsorted.chunks());
        sorted.verify();
        assertFindsAllChunks(sorted);
    }

    @Test
    void corruptEntry_failsTheLookup() throws IOException {
        SelectionIndexFile file = writeUnsorted();
        SelectionIndexChunk last = file.chunks().getLast().chunk();
        disk.flipBits(PATH, AtomicFile.read(disk, PATH).length - SelectionIndexChunk.BYTES, 1);

        assertThatThrownBy(() -> file.sparseTable().chunkAt(last.partitionId(), last.first()))
                .isInstanceOf(CorruptSelectionIndexException.class);
    }
}
