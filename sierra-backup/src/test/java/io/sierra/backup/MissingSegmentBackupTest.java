package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.stats.StatsReader;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.MissingSegmentTestBase;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a backup, like the other tools, reports a missing segment. */
final class MissingSegmentBackupTest extends MissingSegmentTestBase {
    /** An index proves that the segment existed, so no tool may treat the rest as complete. */
    @ParameterizedTest
    @ValueSource(strings = {"file", "directory", "zeros"})
    void missingNewestSegment_isReportedByEveryTool(String lost) throws IOException {
        switch (lost) {
            case "file" -> disk.disk().delete(TestStore.dataFile(3));
            case "directory" -> deleteDirectory(3);
            default -> disk.overwrite(3, 0, 1 << 18, 0);
        }

        List<StoreCheckFinding> findings =
                List.copyOf(CheckFindingRecorder.ofVerify(disk.disk()).findings);
        assertThat(findings).hasSize(1);
        assertThat(findings.getFirst().problem())
                .contains(TestStore.dataFile(3), "its contents are unknown");

        List<String> corruptions = new ArrayList<>();
        UUID storeId = StoreMetadata.read(disk.disk()).storeId();
        try (BackupTarget target = BackupTarget.openOrCreate(new MemoryDevice(), storeId)) {
            BackupManifest made =
                    UncheckedBackup.make(
                                    StoreFiles.open(disk.disk()),
                                    target,
                                    addingTo(corruptions),
                                    InstantSource.system())
                            .manifest();
            assertThat(made.corruptions()).hasSize(1);
            assertThat(made.partitions())
                    .as("as far as they are known")
                    .extracting(BackupManifest.PartitionEnd::partitionId)
                    .containsExactly(0, 1, 2, FILLER);
        }
        assertThat(corruptions).singleElement().asString().contains(TestStore.dataFile(3));

        assertThatThrownBy(() -> StatsReader.read(StoreFiles.open(disk.disk()), 1, _ -> {}))
                .hasMessageContainingAll(TestStore.dataFile(3), "is missing", "verify");
    }

    private static BackupListener addingTo(List<String> corruptions) {
        return new BackupListener() {
            @Override
            public void onCorruption(String problem) {
                corruptions.add(problem);
            }
        };
    }
}
