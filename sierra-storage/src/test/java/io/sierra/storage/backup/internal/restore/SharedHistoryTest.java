package io.sierra.storage.backup.internal.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.EventStore;
import io.sierra.storage.MetaFile;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestEventFactory;
import io.sierra.storage.TestOptions;
import io.sierra.storage.backup.Backup;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.bucket.internal.BucketSwap;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.repair.RepairPlanner;
import io.sierra.storage.repair.RepairRun;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SharedHistoryTest {
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(1, 1);
    private static final Instant NOON = Instant.parse("2027-01-04T12:00:00Z");

    private final MemoryDevice disk = new MemoryDevice();

    @Test
    void sequencesThatALossHasSkipped_takeNoSpace() throws IOException {
        EventStore.open(disk, OPTIONS).close();
        BucketSwap.deleteTree(disk, "buckets");
        StoreFiles files = StoreFiles.open(disk);
        RepairRun.carryOut(
                files,
                RepairPlanner.plan(files, Optional.empty(), Optional.of(NOON), _ -> {}),
                NOON,
                _ -> {});
        long end;
        try (EventStore store = EventStore.open(disk, OPTIONS)) {
            for (int i = 0; i < 300; i++) { // more than one page of fingerprints
                store.append(TestEventFactory.event("order-" + i, "placed"));
            }
            end = store.reader().watermark(0);
        }

        try (BackupTarget target =
                BackupTarget.openOrCreate(new MemoryDevice(), MetaFile.read(disk).storeId())) {
            BackupManifest backup =
                    Backup.make(StoreFiles.open(disk), target, BackupListener.NONE, () -> NOON)
                            .manifest();
            SharedHistory shared = new SharedHistory(disk, backup, target, backup, Set.of());

            assertThat(end).isGreaterThan(1_000_000_000_000L);
            assertThat(shared.includes(0, end - 1)).isTrue();
            assertThat(shared.includes(0, end)).isFalse();
        }
    }
}
