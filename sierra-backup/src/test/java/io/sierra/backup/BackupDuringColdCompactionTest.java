package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.restore.DirectRestore;
import io.sierra.storage.EventStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** On NFS and FUSE mounts, an open file becomes unreadable when compaction deletes it. */
final class BackupDuringColdCompactionTest {
    private final List<String> reported = new ArrayList<>();

    private static ArchiveFixture archivedStore() throws IOException {
        ArchiveFixture cold = new ArchiveFixture(/* grace= */ Duration.ZERO);
        assertThat(cold.runArchiver().archivedSegments()).isEqualTo(2);
        return cold;
    }

    private BackupManifest backUp(ArchiveFixture cold, MemoryDevice target) throws IOException {
        BackupListener listener =
                new BackupListener() {
                    @Override
                    public void onCorruption(String problem) {
                        reported.add(problem);
                    }
                };
        StoreMetadata meta = cold.store.engine().metadata();
        try (BackupTarget backups = BackupTarget.openOrCreate(target, meta.storeId())) {
            return UncheckedBackup.make(
                            StoreFiles.of(cold.disk, meta), backups, listener, () -> cold.now)
                    .manifest();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OPEN", "SIZE", "READ"})
    @SystemTest
    void backup_staysIntactIfCompactionDeletesAnArchivedFile(Operation access) throws IOException {
        long accesses;
        try (ArchiveFixture cold = archivedStore()) {
            long before = cold.archiveFaults.count(access);
            backUp(cold, new MemoryDevice());
            accesses = cold.archiveFaults.count(access) - before;
        }
        assertThat(accesses).isPositive();
        for (int earlier = 0; earlier < accesses; earlier += TestScale.sampled(3, 1)) {
            try (ArchiveFixture cold = archivedStore()) {
                cold.archiveFaults.runBefore(access, earlier, () -> {});
                cold.archiveFaults.runBefore(access, 1, () -> compactFirstSegment(cold));
                MemoryDevice target = new MemoryDevice();

                BackupManifest manifest = backUp(cold, target);

                assertThat(reported).as("after %d accesses", earlier).isEmpty();
                assertThat(manifest.corruptions()).isEmpty();
                assertThat(DiskContentSearcher.in(target, "EVTS"))
                        .noneMatch(name -> name.endsWith(".tmp"));
                assertThat(restoredPayloads(target, manifest))
                        .isIn(cold.payloads, TestStore.payloads(cold.store, 0));
            }
        }
    }

    @Test
    void backup_unreadableFileThatIsStillLinked_reportsCorruption() throws IOException {
        try (ArchiveFixture cold = archivedStore()) {
            cold.archiveFaults.makeUnreadable(cold.copies().getFirst(), 50_000, 50_001);

            assertThat(backUp(cold, new MemoryDevice()).corruptions()).isNotEmpty();
            assertThat(reported).anyMatch(problem -> problem.contains("Input/output error"));
        }
    }

    private static void compactFirstSegment(ArchiveFixture cold) throws IOException {
        String old = cold.copies().getFirst();
        cold.erase();
        cold.compact();
        assertThat(cold.copies()).doesNotContain(old);
        cold.archiveFaults.makeUnreadable(old, 0, Long.MAX_VALUE);
        cold.archiveFaults.failAt(Operation.SIZE, old);
    }

    private static List<String> restoredPayloads(MemoryDevice target, BackupManifest manifest)
            throws IOException {
        MemoryDevice restored = new MemoryDevice();
        DirectRestore.restore(BackupTarget.open(target), manifest, restored, BackupListener.NONE);
        try (EventStore store = EventStore.open(restored, TestOptions.smallSegments(1, 1))) {
            return TestStore.payloads(store, 0);
        }
    }
}
