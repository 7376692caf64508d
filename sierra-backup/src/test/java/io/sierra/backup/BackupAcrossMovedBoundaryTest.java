package io.sierra.backup;

import static io.sierra.backup.BackupAcrossHealingTest.backUp;
import static io.sierra.backup.BackupAcrossHealingTest.repair;
import static io.sierra.backup.BackupAcrossHealingTest.restoreLike;
import static io.sierra.backup.BackupAcrossHealingTest.start;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.repair.RepairPlan;
import io.sierra.storage.healing.HealingBoundaryTest.LostEnd;
import io.sierra.storage.healing.HealingBoundaryTest.LostStart;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.HealingCluster;
import io.sierra.storage.testing.HealingNode;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Backs up and repairs a node whose healing moves the boundary between segments 1 and 2. */
@SystemTest
final class BackupAcrossMovedBoundaryTest {
    private static final Pattern PAYLOAD = Pattern.compile("(first|last) of \\d \\d");

    private final HealingCluster cluster = new HealingCluster();
    private final HealingNode node = cluster.follower;
    private final MemoryDevice target = new MemoryDevice();
    private int usedPartitions = HealingNode.PARTITIONS;

    BackupAcrossMovedBoundaryTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    /** Writes four segments, and makes a backup in the middle of one of them. */
    private void fill(String stream, int lastOfBackup) throws IOException {
        for (int segment = 0; segment <= 3; segment++) {
            append(stream, "first of " + segment);
            if (segment == lastOfBackup) {
                backUp(node, target);
            }
            append(stream, "last of " + segment);
            node.seal();
        }
    }

    private void append(String stream, String prefix) throws IOException {
        for (int i = 0; i < 9; i++) {
            cluster.append(i % usedPartitions, stream, prefix + " " + i);
        }
        cluster.persistCommits();
    }

    private void corrupt(LostEnd lostEnd, LostStart lostStart) throws IOException {
        node.close();
        lostEnd.apply(node, 1);
        lostStart.apply(node, 2);
        IndexCorrupter.deleteAll(node.disk);
        node.start();
    }

    private void heal() throws IOException {
        assertThat(node.healFrom(cluster.leader)).isEmpty();
    }

    private void assertNextBackupRestores() throws IOException {
        BackupManifest backup = backUp(node, target);

        assertThat(backup.corruptions()).isEmpty();
        try (HealingNode restored = restoreLike(node, backup, target)) {
            restored.assertEquals(cluster.leader);
        }
    }

    static Stream<Arguments> corruptionsAndBackups() {
        List<Arguments> cases = new ArrayList<>();
        for (LostStart lostStart : LostStart.values()) {
            for (LostEnd lostEnd : LostEnd.values()) {
                for (int lastOfBackup = 1; lastOfBackup <= 3; lastOfBackup++) {
                    cases.add(Arguments.of(lostEnd, lostStart, lastOfBackup));
                }
            }
        }
        return cases.stream();
    }

    @ParameterizedTest
    @MethodSource("corruptionsAndBackups")
    void healedNode_continuesTheTarget(LostEnd lostEnd, LostStart lostStart, int lastOfBackup)
            throws IOException {
        fill("größe", lastOfBackup);
        corrupt(lostEnd, lostStart);
        heal();

        assertNextBackupRestores();
    }

    @Test
    void healedNode_continuesTheTarget_afterTheLastEventsOfTheBackupHaveExpired()
            throws IOException {
        fill("session", 2);
        corrupt(LostEnd.FILE, LostStart.FILE);
        heal();
        cluster.eraseAndTrim();
        node.seal();
        node.compact();

        assertNextBackupRestores();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void halfHealedNode_continuesTheTarget(int lastOfBackup) throws IOException {
        fill("größe", lastOfBackup);
        corrupt(LostEnd.FILE, LostStart.FILE);
        node.cutOffByFile = TestStore.dataFile(2);
        assertThat(node.healFrom(cluster.leader)).isNotEmpty();

        backUp(node, target);

        node.cutOffByFile = null;
        node.restart();
        heal();
        assertNextBackupRestores();
    }

    /** With one partition, entries move only to the later segment. */
    @ParameterizedTest
    @CsvSource({
        "CHECKPOINT, 3",
        "FIRST_SECTORS, 3",
        "CHECKPOINT_AND_LATER_SECTORS, 3",
        "FILE, 3",
        "FILE, 1"
    })
    void repair_losesNoIntactEvent_andSucceedsWithANewBackup(LostStart lostStart, int partitions)
            throws IOException {
        usedPartitions = partitions;
        fill("größe", 3);
        corrupt(LostEnd.FILE, lostStart);
        heal();
        MemoryDevice continued = target.copy();
        backUp(node, continued);
        node.close();

        for (int segment : List.of(1, 2)) {
            int lastEvent = node.offsetOf(segment, payloadsIn(node, segment).getLast());
            for (int offset : List.of(0, SegmentHeader.LENGTH_BYTES, lastEvent)) {
                assertRepairKeepsIntactEvents(segment, offset);
                assertRepairs(segment, offset, continued);
            }
        }
    }

    /** A compacted copy is used only if the store has the last entries of the copy's backup. */
    @ParameterizedTest
    @EnumSource
    void compactedCopy_repairs_afterTheLastEntriesOfItsBackupHaveMoved(LostStart lostStart)
            throws IOException {
        append("session", "expired");
        append("größe", "kept");
        cluster.eraseAndTrim();
        node.seal();
        node.compact();
        append("größe", "last of 1");
        node.seal();
        append("größe", "first of 2");
        backUp(node, target);
        append("größe", "last of 2");
        node.seal();
        corrupt(LostEnd.FILE, lostStart);
        heal();
        node.close();
        node.disk.delete(TestStore.dataFile(0));

        RepairPlan plan = repair(node, target);

        assertThat(plan.lost()).as("%s", plan.problems()).isEmpty();
        start(node);
        node.assertEquals(cluster.leader);
    }

    private void assertRepairKeepsIntactEvents(int segment, int offset) throws IOException {
        try (HealingNode copy = node.copy()) {
            copy.flip(segment, offset);
            List<String> intact = payloadsIn(copy, 1, 2);

            var _ = repair(copy, target);

            assertThat(payloadsIn(copy, 1, 2))
                    .as("segment %d at offset %d", segment, offset)
                    .containsAll(intact)
                    .doesNotHaveDuplicates();
        }
    }

    private void assertRepairs(int segment, int offset, MemoryDevice from) throws IOException {
        try (HealingNode copy = node.copy()) {
            copy.flip(segment, offset);

            assertThat(repair(copy, from).lost()).isEmpty();

            start(copy);
            copy.assertEquals(cluster.leader);
        }
    }

    private static List<String> payloadsIn(HealingNode of, int... segments) throws IOException {
        List<String> payloads = new ArrayList<>();
        for (int segment : segments) {
            String bytes = new String(of.storedBytes(segment), StandardCharsets.ISO_8859_1);
            PAYLOAD.matcher(bytes).results().map(MatchResult::group).forEach(payloads::add);
        }
        return payloads;
    }
}
