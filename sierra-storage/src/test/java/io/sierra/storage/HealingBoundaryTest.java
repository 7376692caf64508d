package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Heals corruption that spans the boundary between segments, after the indexes were rebuilt without
 * the corrupt entries. Nothing then shows which segment an entry was in.
 */
@IntegrationTest
final class HealingBoundaryTest {
    private static final int SECTOR_BYTES = 512;

    private final HealingCluster cluster = new HealingCluster();
    private final HealingNode node = cluster.follower;
    private final Random random = new Random(RandomTestSeeds.from(1, 1).findFirst().orElseThrow());

    /** Corruption that destroys the last entries of a segment. */
    enum LostEnd {
        LAST_SECTORS,
        FILE;

        void apply(HealingNode node, int segment) throws IOException {
            switch (this) {
                case LAST_SECTORS -> node.zero(segment, 2 * SECTOR_BYTES, Integer.MAX_VALUE);
                case FILE -> node.disk.delete(TestStore.dataFile(segment));
            }
        }
    }

    /** Corruption that destroys the checkpoint of a segment. */
    enum LostStart {
        CHECKPOINT,
        FIRST_SECTORS,
        CHECKPOINT_AND_LATER_SECTORS,
        FILE;

        void apply(HealingNode node, int segment) throws IOException {
            switch (this) {
                case CHECKPOINT -> node.flip(segment, SegmentHeader.LENGTH_BYTES);
                case FIRST_SECTORS -> node.zero(segment, 0, 4 * SECTOR_BYTES);
                case CHECKPOINT_AND_LATER_SECTORS -> {
                    CHECKPOINT.apply(node, segment);
                    node.zero(segment, 2 * SECTOR_BYTES, 4 * SECTOR_BYTES);
                }
                case FILE -> node.disk.delete(TestStore.dataFile(segment));
            }
        }
    }

    HealingBoundaryTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void missingPredecessor_heals(LostStart lostStart) throws IOException {
        cluster.fill(70, random);
        cluster.eraseAndTrim();
        node.close();
        LostEnd.FILE.apply(node, 1);
        lostStart.apply(node, 2);

        assertHealsWithoutIndexes();
    }

    @ParameterizedTest
    @EnumSource
    void predecessorWithACorruptEnd_heals(LostStart lostStart) throws IOException {
        cluster.fill(70, random);
        node.close();
        LostEnd.LAST_SECTORS.apply(node, 1);
        lostStart.apply(node, 2);

        assertHealsWithoutIndexes();
    }

    /** The predecessors have no free space for the entries of the later segment. */
    @ParameterizedTest
    @EnumSource
    void missingFullPredecessors_heal(LostStart lostStart) throws IOException {
        while (node.bucket().segments() < 5) {
            cluster.append(
                    random.nextInt(HealingNode.PARTITIONS), "x".repeat(random.nextInt(2_000)));
        }
        cluster.persistCommits();
        node.close();
        LostEnd.FILE.apply(node, 0);
        LostEnd.FILE.apply(node, 1);
        lostStart.apply(node, 2);

        assertHealsWithoutIndexes();
    }

    @Test
    void movedEvents_doNotAgeEarly_althoughTheOldTimesAreCached() throws IOException {
        for (int segment = 0; segment <= 3; segment++) {
            node.nowMillis += TimeUnit.HOURS.toMillis(20);
            for (int i = 0; i < 18; i++) {
                cluster.append(i % 2, "event " + i);
            }
            cluster.persistCommits();
            node.seal();
        }
        // Segment 2 was created 40 hours ago, but its events are only 20 hours old.
        Duration age = Duration.ofHours(30);
        SegmentAges ages =
                new SegmentAges(node.store, node.disk, () -> Instant.ofEpochMilli(node.nowMillis));
        assertThat(ages.agedEnd(1, age)).isEqualTo(18);

        try (HealingNode healed = node.copy()) {
            LostEnd.FILE.apply(healed, 1);
            LostStart.FILE.apply(healed, 2);
            IndexCorrupter.deleteAll(healed.disk);
            healed.start();
            assertThat(healed.healFrom(cluster.leader)).isEmpty();
            AtomicFile.write(node.disk, TestStore.dataFile(2), healed.storedBytes(2));
        }

        assertThat(ages.agedEnd(1, age)).isLessThanOrEqualTo(18);
        assertThat(ages.agedEnd(1, age)).isEqualTo(9);
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 5);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void randomLosses_heal_amongErasedAndExpiredEvents(long seed) throws IOException {
        Random dice = new Random(seed);
        cluster.fill(90, dice);
        cluster.eraseAndTrim();
        node.seal();
        for (HealingNode each : List.of(node, cluster.leader)) {
            if (dice.nextBoolean()) {
                each.compact();
            }
        }
        if (dice.nextInt(4) == 0) {
            node.compress();
        }
        node.close();
        int first = dice.nextInt(2);
        pick(LostEnd.values(), dice).apply(node, first);
        for (int segment = first + 1 + dice.nextInt(2); segment > first; segment--) {
            pick(LostStart.values(), dice).apply(node, segment);
        }

        assertHealsWithoutIndexes();
    }

    private static <T> T pick(T[] values, Random dice) {
        return values[dice.nextInt(values.length)];
    }

    private void assertHealsWithoutIndexes() throws IOException {
        IndexCorrupter.deleteAll(node.disk);
        node.start();
        node.settle();

        assertThat(node.healFrom(cluster.leader)).isEmpty();
        node.assertEquals(cluster.leader);
        node.restart();
        node.assertEquals(cluster.leader);
    }
}
