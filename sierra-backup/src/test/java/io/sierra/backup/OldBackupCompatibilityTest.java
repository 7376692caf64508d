package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.restore.DirectRestore;
import io.sierra.storage.EventStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.OldStoreCompatibilityTestBase;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores the backups that earlier releases have written. */
@IntegrationTest
final class OldBackupCompatibilityTest extends OldStoreCompatibilityTestBase {
    @ParameterizedTest
    @ValueSource(strings = {"e30364e", "7fcc902"})
    void oldBackup_restoresAllEventsAndAcceptsAppends(String commit) throws IOException {
        Device disk = new MemoryDevice();
        BackupTarget target = BackupTarget.open(unpack(commit, "backup/"));
        BackupManifest manifest = target.manifest(Optional.empty());
        assertThat(DirectRestore.restore(target, manifest, disk, BackupListener.NONE)).isEmpty();

        long[] ends = new long[manifest.store().partitionCount()];
        manifest.partitions().forEach(end -> ends[end.partitionId()] = end.lastSequence() + 1);
        List<OldEvent> old =
                events(commit).stream()
                        .filter(event -> event.partitionSequence() < ends[event.partitionId()])
                        .toList();
        try (EventStore store = open(disk)) {
            assertThat(eventsOf(store)).hasSize((int) manifest.sequenceCount()).isEqualTo(old);
            assertIndexesFind(store, old);
            appendMore(store, old);
        }
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }
}
