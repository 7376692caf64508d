package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.storage.EventStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.LongStreamIdFeatureTestBase;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Tests that a repaired {@code meta.json} lists the long-id feature if the store needs it. */
final class LongStreamIdRepairTest extends LongStreamIdFeatureTestBase {
    @Test
    void metaJsonRestoredFromAnOlderBackup_regainsTheLongIdFeature() throws IOException {
        MemoryDevice target = new MemoryDevice();
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, StoreMetadata.read(disk).storeId())) {
            UncheckedBackup.make(StoreFiles.open(disk), backups, BackupListener.NONE, Instant::now);
        }
        assertThat(restoredMeta(target).features()).doesNotContain(FormatFeatures.LONG_IDS);
        try (EventStore store = open(disk)) {
            store.append(eventOf(LONG));
            store.append(eventOf(SHORT));
        }
        assertThat(restoredMeta(target).features()).contains(FormatFeatures.LONG_IDS);
    }

    private StoreMetadata restoredMeta(MemoryDevice target) throws IOException {
        MemoryDevice corrupted = disk.copy();
        corrupted.flipBits(StoreMetadata.PATH, 0, 1);
        try (StoreFiles store = StoreMetadataPatcher.open(corrupted, BackupTarget.open(target))) {
            return store.metadata();
        }
    }
}
