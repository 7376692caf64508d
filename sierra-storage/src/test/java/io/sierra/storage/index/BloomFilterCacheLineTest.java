package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BloomFilterCacheLineTest {

    @Test
    void lineNumber_increasesWithHashAndSpansAllLines() {
        assertThat(BloomFilterCacheLine.number(0, 10)).isZero();
        assertThat(BloomFilterCacheLine.number(-1, 10)).isEqualTo(9);
        assertThat(BloomFilterCacheLine.number(Long.MIN_VALUE, 10)).isEqualTo(5);
        assertThat(BloomFilterCacheLine.countFor(0)).isEqualTo(1);
        assertThat(BloomFilterCacheLine.countFor(29)).isEqualTo(2);
    }

    @Test
    void mayContain_hasLowFalsePositiveRate() throws IOException {
        Random random = new Random(1);
        MemoryDevice device = new MemoryDevice();
        OpenIndex index = new OpenIndex(0);
        for (int i = 0; i < 20_000; i++) {
            index.accept(
                    new Event(0, i, random.nextLong(), i, 0, false, random.nextLong(), i, 8L * i));
        }
        SegmentEventSource frames = (_, _) -> 0;
        IndexTableStore store =
                new IndexTableStore(device, new MappingCache(device, 10), "b", frames, () -> false);
        index.seal(0);
        IndexTable table = store.seal(index, () -> WritePace.PROMPT);
        try {
            int passed = 0;
            for (int i = 0; i < 100_000; i++) {
                if (table.file(IndexKind.EVENT).mayContain(random.nextLong())) passed++;
                if (table.file(IndexKind.STREAM).mayContain(random.nextLong())) passed++;
            }
            assertThat(passed).isLessThan(400);
        } finally {
            table.discard();
        }
    }
}
