package io.sierra.storage.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.compaction.OffHeapRangeIndex.Range;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OffHeapRangeIndexTest {
    private static final int KEYS = 5;

    @ParameterizedTest
    @ValueSource(longs = {0, Long.MAX_VALUE / 2})
    void search_findsExactlyTheOverlappingRanges(long usableBytes) throws IOException {
        MemoryDevice disk = new MemoryDevice();
        disk.setUsableBytes(usableBytes);
        Random random = new Random(1);
        List<Range> ranges = new ArrayList<>();
        try (OffHeapRangeIndex index =
                new OffHeapRangeIndex(
                        new OffHeapRecordList(disk, "scratch.tmp", 1_000), /* slots= */ 2)) {
            for (int value = 0; value < 1_000; value++) {
                long first = (long) value - random.nextInt(random.nextInt(20) == 0 ? 500 : 5);
                ranges.add(new Range(first, first + random.nextInt(30)));
                index.add(value % KEYS, ranges.getLast(), value);

                int key = random.nextInt(KEYS);
                long point = random.nextInt(value + 40);
                Range wanted = new Range(point, point);
                List<Long> found = new ArrayList<>();
                index.search(key, wanted, each -> !found.add(each));

                assertThat(found.reversed())
                        .isEqualTo(
                                LongStream.rangeClosed(0, value)
                                        .filter(each -> each % KEYS == key)
                                        .filter(each -> ranges.get((int) each).overlaps(wanted))
                                        .boxed()
                                        .toList());
            }
            assertThat(disk.list("")).isEmpty();
        }
    }
}
