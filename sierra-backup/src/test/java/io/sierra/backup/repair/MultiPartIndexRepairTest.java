package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupListener;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.MultiPartSegmentIndexTestBase;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the repair of segments that are indexed in several parts. */
@SystemTest
final class MultiPartIndexRepairTest extends MultiPartSegmentIndexTestBase {
    @Test
    void zerosBeforeTheLastBookmark_areCorruptionNotTheEndOfTheLog() throws IOException {
        appendAndSettle(3 * PART_EVENTS + 5);
        kill();
        int from = offsetOf("event 25");
        try (DeviceFile file = disk.open(TestStore.dataFile(0))) {
            file.write(ByteBuffer.allocate(offsetOf("event 34") + 1_000 - from), from);
            file.sync();
        }

        for (int starts = 0; starts < 2; starts++) {
            start();
            assertThat(store.engine().bucket(0).corruptionOf(0)).isNotNull();
            assertThat(store.engine().bucket(0).corruptionOf(1)).isNotNull();
            kill();
        }
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isNotEmpty();

        acceptLoss();
        start();
        assertThat(store.engine().bucket(0).corruptionOf(0)).isNull();
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    @Test
    void lostVersionRecordedInAPartialIndex_isNotReused() throws IOException {
        appendAndSettle(3 * PART_EVENTS + 5);
        kill();
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 13"), 1);

        acceptLoss();
        start();
        assertThat(store.streamVersion(StreamId.of("größe-13"))).isZero();
    }

    @Test
    void repair_discardsAnIndexPartBuiltFromCorruptData() throws IOException {
        lengths = new SegmentSizeThresholds(Long.MAX_VALUE, Long.MAX_VALUE, 3_000, PARTS);
        kill();
        start();
        appendAndSettle(6_001);
        kill();
        int corrupted = offsetOf("event 3100");
        disk.flipBits(TestStore.dataFile(0), corrupted, 1);
        disk.flipBits(FIRST_SEGMENT + "/part-1.stream.sidx", 70_000, 1);
        start();
        assertThatThrownBy(this::check).isInstanceOfAny(IOException.class, AssertionError.class);
        assertThat(status().rebuilds()).isEqualTo(1);
        kill();
        disk.flipBits(TestStore.dataFile(0), corrupted, 1);

        StoreFiles files = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.empty(), _ -> {});
        RepairExecutor.execute(
                files, plan, Instant.EPOCH, RestoreSettings.DEFAULT, BackupListener.NONE);
        start();
        check();
    }

    @Test
    void repair_sealedSegmentIndexedOnlyInParts_rebuildsItsIndex() throws IOException {
        appendAndSettle(SEGMENT_EVENTS - 1);
        Map<String, byte[]> parts = new HashMap<>();
        for (String name : disk.list(FIRST_SEGMENT)) {
            if (name.startsWith("part-")) {
                parts.put(name, AtomicFile.read(disk, FIRST_SEGMENT + "/" + name));
            }
        }
        appendAndSettle(SEGMENT_EVENTS + 3 * PART_EVENTS);
        kill();
        TestStore.reindex(disk); // splits the merged index into one per segment
        // A crash can leave the first segment in parts although the second has its index.
        for (String name : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
            disk.delete(FIRST_SEGMENT + "/" + name);
        }
        for (Map.Entry<String, byte[]> part : parts.entrySet()) {
            AtomicFile.write(disk, FIRST_SEGMENT + "/" + part.getKey(), part.getValue());
        }
        byte[] third = AtomicFile.read(disk, TestStore.dataFile(2));
        int corrupt = new String(third, StandardCharsets.ISO_8859_1).indexOf("event 163");
        disk.flipBits(TestStore.dataFile(2), corrupt, 1);

        acceptLoss();

        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
        assertThat(disk.exists(FIRST_SEGMENT + "/stream.sidx")).isTrue();
    }

    private void acceptLoss() throws IOException {
        StoreFiles files = StoreFiles.open(disk);
        Instant now = Instant.ofEpochSecond(1);
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.of(now), _ -> {});
        RepairExecutor.execute(files, plan, now, RestoreSettings.DEFAULT, BackupListener.NONE);
    }
}
