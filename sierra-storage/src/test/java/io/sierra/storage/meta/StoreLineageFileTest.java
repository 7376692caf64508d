package io.sierra.storage.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the ids that a data directory reveals, also if an earlier release has written it. */
final class StoreLineageFileTest {
    private static final UUID CLUSTER = new UUID(1, 2);

    private final MemoryDevice disk = new MemoryDevice();

    private StoreLineage lineage() throws IOException {
        return StoreLineageFile.ofDirectory(disk, StoreMetadata.read(disk));
    }

    @BeforeEach
    void createStore() throws IOException {
        var _ = StoreMetadata.openOrCreate(disk, StoreOptions.defaults());
    }

    /** Upgraded stores and their old backups depend on the derivation. */
    @Test
    void id_neverChanges_andIsTheSameForALogicalCopy() {
        UUID id = StoreLineage.idOfCluster(CLUSTER);
        UUID copy = StoreMetadata.storeIdOfLogicalCopy(StoreMetadata.storeIdOfCluster(CLUSTER));

        assertThat(id).hasToString("0e9cbd66-a47c-3f5a-9527-50e78ceb27ac");
        assertThat(StoreLineage.idOfHistory(copy)).isEqualTo(id);
    }

    @Test
    void manyForks_keepTheNearestAncestorsAndTheRoot() throws IOException {
        List<UUID> earlier = new ArrayList<>();
        for (int i = 0; i < 2 * StoreLineage.MAX_ANCESTORS; i++) {
            earlier.addFirst(lineage().id());
            StoreLineageFile.fork(disk, lineage());
        }

        assertThat(earlier).doesNotHaveDuplicates();
        earlier.subList(StoreLineage.MAX_ANCESTORS - 1, earlier.size() - 1).clear();
        assertThat(lineage().ancestors()).isEqualTo(earlier);
    }

    @Test
    void truncatedOrMissingFile_keepsTheIdAndTheRoot() throws IOException {
        UUID root = lineage().id();
        StoreLineageFile.fork(disk, lineage());
        StoreLineageFile.fork(disk, lineage());
        UUID id = lineage().id();
        byte[] file = AtomicFile.read(disk, StoreLineageFile.PATH);

        for (int length = 0; length < file.length; length++) {
            AtomicFile.write(disk, StoreLineageFile.PATH, Arrays.copyOf(file, length));
            assertThat(lineage().ids()).as("%d bytes", length).containsExactly(id, root);
        }
        disk.delete(StoreLineageFile.PATH);
        assertThat(lineage().ids()).containsExactly(id, root);
    }

    @Test
    void restoreByAnEarlierRelease_hasTheAncestorsThatItsFilesName() throws IOException {
        UUID root = lineage().id();
        UUID history = new UUID(3, 4);
        RestoreOrigin origin =
                new RestoreOrigin(2, 1, new RestoreOrigin.Chain(history, "base", 1), 0);
        HistoryIdFile.HISTORY.create(disk);
        new RestoreStateFile(disk)
                .update(_ -> RestoreState.of(origin, /* holdsDeadlines= */ false));

        UUID parent = StoreLineage.idOfHistory(history);
        assertThat(lineage().ancestors()).containsExactly(parent, root);
        assertThat(StoreLineageFile.ofClusterNode(disk, CLUSTER).ancestors())
                .containsExactly(parent);
    }

    @Test
    void newStore_ignoresALeftoverFile() throws IOException {
        StoreLineageFile.write(disk, StoreLineageFile.PATH, StoreLineage.of(CLUSTER));

        assertThat(lineage().ancestors()).isEmpty();
    }

    @Test
    void clusterNode_hasItsClustersId_evenWithACorruptIdentityFile() throws IOException {
        StoreLineage cluster = StoreLineage.of(StoreLineage.idOfCluster(CLUSTER));
        AtomicFile.writeText(disk, DirectoryRole.IDENTITY, "{\"cluster_id\": \"" + CLUSTER + "\"}");
        assertThat(lineage()).isEqualTo(cluster);

        StoreLineageFile.write(disk, StoreLineageFile.PATH, cluster);
        AtomicFile.writeText(disk, DirectoryRole.IDENTITY, "{");

        assertThat(lineage()).isEqualTo(cluster);
    }
}
