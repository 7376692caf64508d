package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.testing.CatalogueTestBase;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that a repair discards the stream catalogue of the partitions that it brings online. */
final class CatalogueRepairTest extends CatalogueTestBase {
    /** A catalogue that was built during read errors lacks streams. */
    @Test
    void partitionThatIsOnlineAgain_isListedCompletely() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-%02d".formatted(n), n);
        List<String> before = list(StreamNameRange.ALL, 100);
        for (int id = 0; id < OPTIONS.partitioning().partitionCount(); id++) {
            store.engine().reportCorruption(id, "read badly");
        }
        close();
        for (String name : disk.list(DIRECTORY)) disk.delete(DIRECTORY + "/" + name);
        String data = "buckets/00000/segments/0000000001/data.evts";
        long offset = StoreOptions.MIN_SEGMENT_BYTES / 2;
        flip(data, offset);
        open();
        settle();
        close();
        flip(data, offset);

        StoreFiles files = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.empty(), _ -> {});
        assertThat(plan.segments()).isEmpty();
        RepairExecutor.execute(
                files, plan, Instant.EPOCH, RestoreSettings.DEFAULT, BackupListener.NONE);
        open();
        settle();
        assertThat(list(StreamNameRange.ALL, 100)).isEqualTo(before);
    }
}
