package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.HealingCluster;
import io.sierra.storage.testing.HealingNode;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Healing moves entries within a segment, which must not separate a node from its backups. */
@IntegrationTest
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class BackupAcrossHealingTest {
    private static final int SECTOR_BYTES = 1_024;

    /** What happens to the segments between the backup and the corruption. */
    enum Layout {
        OPEN,
        SEALED,
        COMPRESSED,
        COLD,
        COMPACTED
    }

    private final HealingCluster cluster = new HealingCluster();
    private final HealingNode node = cluster.follower;
    private final Random random = new Random(RandomTestSeeds.from(1, 1).findFirst().orElseThrow());
    private final MemoryDevice target = new MemoryDevice();

    BackupAcrossHealingTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    static BackupManifest backUp(HealingNode from, MemoryDevice to) throws IOException {
        StoreFiles files = StoreFiles.of(from.disk, StoreMetadata.read(from.disk));
        try (BackupTarget open = BackupTarget.openOrCreate(to, files.metadata().storeId())) {
            return Backup.create(files, open, BackupListener.NONE, () -> Instant.EPOCH).manifest();
        }
    }

    private HealingNode restore(BackupManifest backup, MemoryDevice from) throws IOException {
        return restoreLike(node, backup, from);
    }

    static HealingNode restoreLike(HealingNode node, BackupManifest backup, MemoryDevice from)
            throws IOException {
        HealingNode restored = node.copy();
        restored.disk = new MemoryDevice();
        try (BackupTarget open = BackupTarget.open(from)) {
            DirectRestore.restore(open, backup, restored.disk, BackupListener.NONE);
        }
        assertVerifies(restored.disk);
        start(restored);
        return restored;
    }

    /** Starts a node, and commits its logs as a leader would. */
    static void start(HealingNode stopped) throws IOException {
        stopped.start();
        for (int id = 0; id < HealingNode.PARTITIONS; id++) {
            stopped.commit(id);
        }
        stopped.settle();
    }

    static RepairPlan repair(HealingNode stopped, MemoryDevice from) throws IOException {
        try (BackupTarget open = BackupTarget.open(from)) {
            StoreFiles files = StoreFiles.open(stopped.disk);
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(open), Optional.empty(), _ -> {});
            var _ =
                    RepairExecutor.execute(
                            files,
                            plan,
                            Instant.EPOCH,
                            RestoreSettings.DEFAULT,
                            BackupListener.NONE);
            return plan;
        }
    }

    /** Appends events of equal size, whose frames can take each other's offsets. */
    private void append(String prefix, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            cluster.append(i % HealingNode.PARTITIONS, "%s %02d".formatted(prefix, i));
        }
        cluster.persistCommits();
    }

    private HealingNode healedCopy(int segment, int offset, int length) throws IOException {
        HealingNode healed = node.copy();
        start(healed);
        heal(healed, segment, offset, length, cluster.leader);
        return healed;
    }

    private static void heal(
            HealingNode healed, int segment, int offset, int length, HealingNode donor)
            throws IOException {
        healed.zero(segment, offset, length);
        healed.store.engine().healer().scheduleCheck(0, segment);
        assertThat(healed.healFrom(donor)).isEmpty();
    }

    private void apply(Layout layout) throws IOException {
        if (layout == Layout.COMPACTED) {
            cluster.eraseAndTrim();
        }
        if (layout != Layout.OPEN) {
            node.seal();
        }
        switch (layout) {
            case OPEN, SEALED -> {}
            case COMPRESSED -> node.compress();
            case COLD -> node.moveToColdStorage();
            case COMPACTED -> {
                node.compact();
                cluster.leader.compact();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void healedSegment_continuesTheTarget_andIsRepairedFromEitherBackup(Layout layout)
            throws IOException {
        cluster.fill(28, random);
        append("before", 12);
        BackupManifest before = backUp(node, target);
        int segment = node.bucket().segmentCount() - 1;
        append("after", 6);
        apply(layout);
        int length =
                layout == Layout.OPEN
                        ? node.offsetOf(segment, "after")
                        : node.storedBytes(segment).length;
        int[] offsets =
                IntStream.iterate(
                                0, at -> at < Math.min(length, 16_384), at -> at + SECTOR_BYTES / 2)
                        .toArray();

        for (int offset : TestScale.sample(offsets, 4)) {
            try (HealingNode healed = healedCopy(segment, offset, SECTOR_BYTES)) {
                MemoryDevice continued = target.copy();
                BackupManifest after = backUp(healed, continued);

                assertThat(after.corruptions()).isEmpty();
                try (HealingNode restored = restore(after, continued)) {
                    restored.assertEquals(cluster.leader);
                }
                assertRepairs(healed, segment, "before 07", target.copy());
                assertRepairs(healed, segment, "after 03", continued);
                try (HealingNode restored = restore(before, continued)) {
                    assertThat(TestStore.payloads(restored.store, 2))
                            .contains("before 11")
                            .doesNotContain("after 02");
                }
            } catch (IOException | AssertionError e) {
                throw new AssertionError("sector at %d: %s".formatted(offset, e), e);
            }
        }
    }

    /** Corrupts an event in a copy of the node, repairs the copy, and backs it up again. */
    private void assertRepairs(HealingNode healed, int segment, String payload, MemoryDevice from)
            throws IOException {
        if (healed.store.engine().healingStatus().healedSegments() == 0) {
            return; // the sector was unused
        }
        try (HealingNode repaired = healed.copy()) {
            repaired.disk.mount(HealingNode.MOUNT, repaired.archive);
            repaired.flip(segment, repaired.offsetOf(segment, payload));
            RepairPlan plan = repair(repaired, from);

            assertThat(plan.lost()).as("%s", plan.problems()).isEmpty();
            start(repaired);
            repaired.assertEquals(cluster.leader);
            backUp(repaired, from);
        }
    }

    private void assertStaysLost(HealingNode healed, String payload) throws IOException {
        try (HealingNode corrupt = healed.copy()) {
            corrupt.flip(0, corrupt.offsetOf(0, payload));
            assertThat(repair(corrupt, target).lost()).isNotEmpty();
        }
    }

    @Test
    @SystemTest
    void everyEventOfTheBackup_isRepaired_afterTheWholeSegmentWasFetched() throws IOException {
        append("before", 9);
        HealingCluster.appendUncommitted(node, 1, "replaced");
        backUp(node, target);
        cluster.elect(1);
        append("after", 9);
        node.seal();

        try (HealingNode healed = healedCopy(0, 0, 1 << 20)) {
            MemoryDevice continued = target.copy();
            backUp(healed, continued);
            for (int i = 0; i < 9; i++) {
                assertRepairs(healed, 0, "before 0" + i, target.copy());
            }
            assertRepairs(healed, 0, "before 04", continued);

            assertStaysLost(healed, "after 04");
        }
    }

    @Test
    void restoreOfABackupBeforeTheHealing_appliesTheLaterErasures() throws IOException {
        cluster.fill(15, random);
        BackupManifest before = backUp(node, target);
        cluster.eraseAndTrim();
        node.seal();
        heal(node, 0, 0, 1 << 20, cluster.leader);
        backUp(node, target);

        try (HealingNode restored = restore(before, target)) {
            for (int id = 0; id < HealingNode.PARTITIONS; id++) {
                assertThat(TestStore.payloads(restored.store, id))
                        .noneMatch(text -> text.startsWith(HealingCluster.SECRET));
            }
        }
    }

    @Test
    @SystemTest
    void compactedCopy_repairs_afterTheLastSegmentOfItsBackupWasHealed() throws IOException {
        cluster.fill(15, random);
        cluster.append(0, "kept");
        cluster.eraseAndTrim();
        node.compact();
        append("before", 9);
        backUp(node, target);
        int last = node.bucket().segmentCount() - 1;
        heal(node, last, 0, 1 << 20, cluster.leader);
        node.close();
        node.disk.delete(TestStore.dataFile(0));

        RepairPlan plan = repair(node, target);

        assertThat(plan.lost()).as("%s", plan.problems()).isEmpty();
        start(node);
        node.assertEquals(cluster.leader);
    }

    @Test
    @SystemTest
    void lostEndOfTheOpenSegment_continuesTheTarget_onceReplicationHasRefilledIt()
            throws IOException {
        try (HealingNode lagging = node.copy()) {
            append("before", 9);
            backUp(node, target);
            start(lagging);
            for (int id = 0; id < HealingNode.PARTITIONS; id++) {
                assertThatThrownBy(() -> backUp(lagging, target))
                        .isInstanceOf(DivergedStoreException.class);
                for (EncodedEntry entry :
                        cluster.leader
                                .logs()
                                .read(id, lagging.bucket().lastLogIndex(id) + 1, 1 << 20)) {
                    assertThat(lagging.logs().append(entry)).isTrue();
                }
                lagging.commit(id);
            }

            try (HealingNode restored = restore(backUp(lagging, target), target)) {
                restored.assertEquals(cluster.leader);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 12})
    @SystemTest
    void divergedStore_isRejectedAndNotRepaired_evenAfterHealing(int ownEvents) throws IOException {
        append("shared", 6);
        try (HealingNode diverged = node.copy()) {
            append("theirs", 3);
            backUp(node, target);
            start(diverged);
            for (int i = 0; i < ownEvents; i++) {
                HealingCluster.appendUncommitted(diverged, i % HealingNode.PARTITIONS, "ours " + i);
                diverged.commit(i % HealingNode.PARTITIONS);
            }
            diverged.seal();
            try (HealingNode donor = diverged.copy()) {
                start(donor);
                heal(diverged, 0, 0, 1 << 20, donor);
            }

            assertThatThrownBy(() -> backUp(diverged, target))
                    .isInstanceOf(DivergedStoreException.class);

            if (ownEvents > 0) {
                assertStaysLost(diverged, "ours 0");
            }
        }
    }
}
