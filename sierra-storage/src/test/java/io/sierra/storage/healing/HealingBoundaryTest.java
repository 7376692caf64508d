package io.sierra.storage.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.HealingCluster;
import io.sierra.storage.testing.HealingNode;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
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
@SystemTest
public final class HealingBoundaryTest {
    private static final int SECTOR_BYTES = 512;

    private final HealingCluster cluster = new HealingCluster();
    private final HealingNode node = cluster.follower;
    private final Random random = new Random(RandomTestSeeds.from(1, 1).findFirst().orElseThrow());

    /** Corruption that destroys the last entries of a segment. */
    public enum LostEnd {
        LAST_SECTORS,
        FILE;

        public void apply(HealingNode node, int segment) throws IOException {
            switch (this) {
                case LAST_SECTORS -> node.zero(segment, 2 * SECTOR_BYTES, Integer.MAX_VALUE);
                case FILE -> node.disk.delete(TestStore.dataFile(segment));
            }
        }
    }

    /** Corruption that destroys the checkpoint of a segment. */
    public enum LostStart {
        CHECKPOINT,
        FIRST_SECTORS,
        CHECKPOINT_AND_LATER_SECTORS,
        FILE;

        public void apply(HealingNode node, int segment) throws IOException {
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
        while (node.bucket().segmentCount() < 5) {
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

    @ParameterizedTest
    @EnumSource(names = {"CHECKPOINT", "FIRST_SECTORS", "CHECKPOINT_AND_LATER_SECTORS"})
    void coldSegments_heal(LostStart lostStart) throws IOException {
        cluster.fill(70, random);
        node.moveToColdStorage();
        assertThat(node.coldPathOf(2)).isPresent();
        node.close();
        LostEnd.LAST_SECTORS.apply(node, 1);
        lostStart.apply(node, 2);

        assertHealsWithoutIndexes();
    }

    @ParameterizedTest
    @EnumSource
    void healing_continuesAfterAPowerLossAtAnyPoint(LostStart lostStart) throws IOException {
        corruptBoundary(lostStart);
        for (int operations : sampleOfHealing(DiskFaultInjector::count)) {
            try (HealingNode copy = startCopy()) {
                copy.device.faults().crashAfter(operations);
                try {
                    var _ = copy.healFrom(cluster.leader);
                } catch (IOException e) {
                    assertThat(copy.device.faults().isRunning()).as(e.toString()).isFalse();
                }
                copy.losePower(random);

                assertThat(copy.healFrom(cluster.leader)).as("after %d", operations).isEmpty();
                copy.assertEquals(cluster.leader);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void healing_continuesAfterTheDiskWasFullAtAnyWrite(LostStart lostStart) throws IOException {
        corruptBoundary(lostStart);
        for (int writes : sampleOfHealing(faults -> faults.count(Operation.WRITE))) {
            try (HealingNode copy = startCopy()) {
                DiskFaultInjector faults = copy.device.faults();
                faults.runBefore(Operation.WRITE, writes, () -> {});
                faults.runBefore(Operation.WRITE, 1, () -> copy.disk.setUsableBytes(0));
                var _ = copy.healFrom(cluster.leader);
                copy.disk.setUsableBytes(1L << 30);

                assertThat(copy.healFrom(cluster.leader)).as("after %d", writes).isEmpty();
                copy.assertEquals(cluster.leader);
            }
        }
    }

    private void corruptBoundary(LostStart lostStart) throws IOException {
        cluster.fill(70, random);
        node.close();
        LostEnd.FILE.apply(node, 1);
        lostStart.apply(node, 2);
        IndexCorrupter.deleteAll(node.disk);
    }

    /** Returns a sample of the values that a counter of file operations takes during healing. */
    private int[] sampleOfHealing(ToLongFunction<DiskFaultInjector> counter) throws IOException {
        try (HealingNode trial = startCopy()) {
            long before = counter.applyAsLong(trial.device.faults());
            assertThat(trial.healFrom(cluster.leader)).isEmpty();
            int count = Math.toIntExact(counter.applyAsLong(trial.device.faults()) - before);
            return TestScale.sample(IntStream.range(0, count).toArray(), count / 4);
        }
    }

    private HealingNode startCopy() throws IOException {
        HealingNode copy = node.copy();
        copy.start();
        copy.settle();
        return copy;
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
                new SegmentAges(
                        node.store.engine(), node.disk, () -> Instant.ofEpochMilli(node.nowMillis));
        assertThat(ages.endSequenceOlderThan(1, age)).isEqualTo(18);

        try (HealingNode healed = node.copy()) {
            LostEnd.FILE.apply(healed, 1);
            LostStart.FILE.apply(healed, 2);
            IndexCorrupter.deleteAll(healed.disk);
            healed.start();
            assertThat(healed.healFrom(cluster.leader)).isEmpty();
            AtomicFile.write(node.disk, TestStore.dataFile(2), healed.storedBytes(2));
        }

        assertThat(ages.endSequenceOlderThan(1, age)).isLessThanOrEqualTo(18);
        assertThat(ages.endSequenceOlderThan(1, age)).isEqualTo(9);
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
