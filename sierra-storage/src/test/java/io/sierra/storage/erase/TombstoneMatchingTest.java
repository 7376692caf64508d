package io.sierra.storage.erase;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class TombstoneMatchingTest {
    private static final StreamId STREAM = StreamId.of("order-7");
    private static final int MANY = 60_000;

    private static Tombstone erasure(int partitionId, long number, long first, long last) {
        return new Tombstone(
                partitionId, number, 0, 0, STREAM, first, last, first, last, /* expiry= */ null);
    }

    /** The bucket thread adds and removes tombstones between appends, so both must be fast. */
    @Test
    @Timeout(value = 10, unit = TimeUnit.SECONDS)
    void manyTombstonesForOneStream_areAddedAndRemovedQuickly() {
        TombstoneSet erasures = new TombstoneSet();
        for (int i = 0; i < MANY; i++) {
            assertThat(erasures.add(erasure(0, i, i, i))).isTrue();
        }
        assertThat(erasures.inMemoryCount()).isEqualTo(MANY);
        for (int i = 0; i < MANY; i++) {
            erasures.remove(erasure(0, i, i, i));
        }
        assertThat(erasures.isEmpty()).isTrue();
    }

    @Test
    void tombstoneIndex_matchesTheSameEventsAsALinearSearch() {
        Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            TombstonesByStream erasures = new TombstonesByStream();
            List<Tombstone> all = new ArrayList<>();
            for (int i = random.nextInt(24); i >= 0; i--) {
                long first = random.nextInt(40);
                long last = first + random.nextInt(random.nextBoolean() ? 1 : 30);
                all.add(erasure(random.nextInt(2), i, first, last));
                erasures.add(all.getLast());
            }
            all.add(erasure(1, 99, 38, Long.MAX_VALUE));
            erasures.add(all.getLast());
            erasures.remove(all.removeFirst());
            if (all.size() > 1) {
                erasures.remove(all.remove(random.nextInt(all.size() - 1)));
            }
            for (int version = 0; version < 80; version++) {
                int at = version;
                for (int partition = 0; partition < 2; partition++) {
                    int id = partition;
                    assertThat(
                                    erasures.concern(
                                            all.getLast().streamId(),
                                            id,
                                            at,
                                            at,
                                            Long.MAX_VALUE,
                                            TombstoneSet.NO_START))
                            .isEqualTo(all.stream().anyMatch(e -> e.concerns(id, at, at)));
                }
            }
        }
    }
}
