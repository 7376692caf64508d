package io.sierra.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CommonHistoryFinderTest {
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(1, 1);
    private static final Instant NOON = Instant.parse("2027-01-04T12:00:00Z");

    private final MemoryDevice disk = new MemoryDevice();

    @Test
    void sequencesThatALossHasSkipped_takeNoSpace() throws IOException {
        EventStore.open(disk, OPTIONS).close();
        BucketDirectorySwap.deleteTree(disk, "buckets");
        StoreFiles files = StoreFiles.open(disk);
        RepairExecutor.execute(
                files,
                RepairPlanner.plan(files, Optional.empty(), Optional.of(NOON), _ -> {}),
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);
        long end;
        try (EventStore store = EventStore.open(disk, OPTIONS)) {
            for (int i = 0; i < 300; i++) { // more than one page of fingerprints
                store.append(TestEventFactory.event("order-" + i, "placed"));
            }
            end = store.engine().reader().watermark(0);
        }

        try (BackupTarget target =
                BackupTarget.openOrCreate(new MemoryDevice(), StoreMetadata.read(disk).storeId())) {
            BackupManifest backup =
                    UncheckedBackup.make(
                                    StoreFiles.open(disk), target, BackupListener.NONE, () -> NOON)
                            .manifest();
            CommonHistoryFinder shared =
                    new CommonHistoryFinder(disk, backup, target, backup, Set.of());

            assertThat(end).isGreaterThan(1_000_000_000_000L);
            assertThat(shared.includes(0, end - 1)).isTrue();
            assertThat(shared.includes(0, end)).isFalse();
        }
    }
}
