package io.sierra.storage.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.HealingCluster;
import io.sierra.storage.testing.HealingNode;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Corrupts every sector of small stores in turn, and a sample of single bytes. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@SystemTest
final class HealingSweepTest {
    private static final int SECTOR_BYTES = 512;
    private static final int BYTES_PER_SEGMENT = 10;

    enum Layout {
        PLAIN,
        TOMBSTONES_PENDING,
        DONOR_COMPACTED,
        COMPACTED,
        COMPRESSED,
        COLD
    }

    private interface Corruption {
        void apply(HealingNode node) throws IOException;
    }

    private final Random random = new Random(RandomTestSeeds.from(1, 1).findFirst().orElseThrow());
    private final HealingCluster cluster = new HealingCluster();
    private int cases;
    private int leftToOperator;

    HealingSweepTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void corruption_heals_unlessStartupFindsItInTheOpenSegment(Layout layout) throws IOException {
        prepare(layout);
        int segments = cluster.follower.bucket().segmentCount();
        for (int number = 0; number < segments; number++) {
            int segment = number;
            boolean isOpen = segment == segments - 1;
            int length = usedBytes(cluster.follower.storedBytes(segment));
            for (int start = 0; start < length; start += SECTOR_BYTES) {
                int offset = start;
                check(
                        "sector at " + offset,
                        segment,
                        isOpen,
                        node -> node.zero(segment, offset, SECTOR_BYTES));
            }
            for (int offset : random.ints(BYTES_PER_SEGMENT, 0, length).toArray()) {
                check("byte " + offset, segment, isOpen, node -> node.flip(segment, offset));
            }
        }
        System.out.printf(
                "%s: %d of %d cases are left to the operator%n", layout, leftToOperator, cases);
        assertThat(cases).isGreaterThan(2 * leftToOperator);
    }

    private void prepare(Layout layout) throws IOException {
        HealingNode node = cluster.follower;
        cluster.fill(70, random);
        if (layout != Layout.PLAIN) {
            cluster.eraseAndTrim();
        }
        switch (layout) {
            case PLAIN, TOMBSTONES_PENDING -> {}
            case DONOR_COMPACTED -> cluster.leader.compact();
            case COMPACTED -> {
                node.compact();
                cluster.third.compact();
            }
            case COMPRESSED -> {
                node.compact();
                node.compress();
                cluster.leader.compact();
                cluster.leader.compress();
                assertThat(node.bucket().compressor().statusOf(0).compressedSegments()).isOne();
            }
            case COLD -> {
                node.compact();
                node.moveToColdStorage();
                cluster.leader.compact();
                cluster.leader.moveToColdStorage();
                assertThat(node.coldPathOf(0)).isPresent();
            }
        }
        for (int i = 0; i < 9; i++) {
            cluster.append(i % HealingNode.PARTITIONS, "latest " + i);
        }
        cluster.persistCommits();
    }

    private static int usedBytes(byte[] file) {
        int length = file.length;
        while (file[length - 1] == 0) {
            length--;
        }
        return length;
    }

    private void check(String place, int segment, boolean isOpen, Corruption corruption)
            throws IOException {
        for (boolean isRunning : List.of(true, false)) {
            if (random.nextInt(TestScale.sampled(12, 1)) > 0) {
                continue;
            }
            try (HealingNode node = cluster.follower.copy()) {
                if (isRunning) {
                    node.start();
                    corruption.apply(node);
                } else {
                    corruption.apply(node);
                    node.start();
                }
                node.store.engine().healer().scheduleCheck(0, segment);
                check(node, /* mayNeedOperator= */ isOpen && !isRunning);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError(
                        "%s of segment %d, running: %b: %s".formatted(place, segment, isRunning, e),
                        e);
            }
        }
    }

    private void check(HealingNode node, boolean mayNeedOperator) throws IOException {
        cases++;
        List<HealingStatus.Problem> problems = node.healFrom(cluster.leader, cluster.third);
        if (mayNeedOperator && !problems.isEmpty()) {
            assertThat(problems).allMatch(problem -> problem.remedy() == Remedy.REPLACE_NODE);
            assertThat(node.offlinePartitions()).isNotEmpty();
            leftToOperator++;
            return;
        }
        if (mayNeedOperator) {
            catchUp(node);
        }
        node.assertEquals(cluster.leader);
        for (int id = 0; id < HealingNode.PARTITIONS; id++) {
            assertThat(node.logs().promisedTerm(id))
                    .isEqualTo(cluster.follower.logs().promisedTerm(id));
        }
        if (cluster.follower.store.eraseStatus(null).waiting() > 0) {
            node.compact();
            node.assertEquals(cluster.leader);
        }
        if (node.store.engine().features().contains(FormatFeatures.ERASURES)) {
            assertThat(DiskContentSearcher.in(node.disk, HealingCluster.SECRET)).isEmpty();
            assertThat(DiskContentSearcher.in(node.archive, HealingCluster.SECRET)).isEmpty();
        }
    }

    /** Recovery takes the loss of the last sector for a torn write, which replication repairs. */
    private void catchUp(HealingNode node) throws IOException {
        for (int id = 0; id < HealingNode.PARTITIONS; id++) {
            for (EncodedEntry entry :
                    cluster.leader.logs().read(id, node.bucket().lastLogIndex(id) + 1, 1 << 20)) {
                assertThat(node.logs().append(entry)).isTrue();
            }
            node.commit(id);
        }
    }
}
