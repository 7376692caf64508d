package io.sierra.storage.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class LogEntryOffsetIndexTest {
    private final LogEntryOffsetIndex offsets = new LogEntryOffsetIndex();

    @Test
    void put_withReplacementsAndGaps_keepsTheLastFrameOfEachIndex() {
        Random random = new Random(1);
        TreeMap<Long, Long> model = new TreeMap<>();
        long index = 100;
        long offset = 48;
        for (int i = 0; i < 20_000; i++) {
            if (random.nextInt(1_000) == 0) {
                index += 5;
                model.clear();
            } else if (random.nextInt(50) == 0) {
                index -= random.nextInt(20);
                model.tailMap(index).clear();
            }
            offset += 8L * (1 + random.nextInt(random.nextInt(10) == 0 ? 1_000_000 : 1_000));
            offsets.put(index, index, offset);
            model.put(index++, offset);

            long asked = index - random.nextInt(200);
            assertThat(offsets.contains(asked) ? Long.valueOf(offsets.fileOffset(asked)) : null)
                    .isEqualTo(model.get(asked));
        }
    }

    @Test
    void heapBytes_forAMillionEntries_areUnderThreeMegabytes() {
        for (long index = 1; index <= 1_000_000; index++) {
            offsets.put(index, index, index * 256);
        }
        assertThat(offsets.heapBytes()).isBetween(2_000_000L, 3_000_000L);
    }
}
