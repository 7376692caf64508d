package io.sierra.storage.meta;

import static io.sierra.storage.meta.DirectoryRole.CLUSTER_NODE;
import static io.sierra.storage.meta.DirectoryRole.IDENTITY;
import static io.sierra.storage.meta.DirectoryRole.INDEPENDENT;
import static io.sierra.storage.meta.DirectoryRole.LOST_IDENTITY;
import static io.sierra.storage.meta.DirectoryRole.UNMARKED_COPY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which data directories may act without their cluster. */
final class DirectoryRoleTest {
    private final MemoryDevice disk = new MemoryDevice();

    private StoreMetadata createStore() throws IOException {
        return StoreMetadata.openOrCreate(disk, StoreOptions.defaults());
    }

    private void createReplica() throws IOException {
        createStore().withAddedFeature(FormatFeatures.REPLICAS).write(disk);
    }

    private void create(String path) throws IOException {
        AtomicFile.write(disk, path, new byte[0]);
    }

    @Test
    void emptyDirectoryAndSingleServer_areIndependent() throws IOException {
        assertThat(DirectoryRole.of(disk)).isEqualTo(INDEPENDENT);
        createStore();
        assertThat(DirectoryRole.of(disk)).isEqualTo(INDEPENDENT);
    }

    @Test
    void replicaWithoutAnyClusterFile_mayRunAloneButNotInACluster() throws IOException {
        createReplica();
        assertThat(DirectoryRole.of(disk)).isEqualTo(UNMARKED_COPY);
        DirectoryRole.requireMayRunStandalone(disk);
        assertThatIOException().isThrownBy(() -> DirectoryRole.requireMayRunInCluster(disk));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster-size.json", "cluster-protocol.json", "cluster.reserve"})
    void replicaWithAnotherClusterFile_mayNotRun(String clusterFile) throws IOException {
        createReplica();
        create(clusterFile);
        assertThatIOException().isThrownBy(() -> DirectoryRole.requireMayRunStandalone(disk));
        assertThatIOException().isThrownBy(() -> DirectoryRole.requireMayRunInCluster(disk));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster-size.json", "cluster.reserve"})
    void restoredReplica_isIndependentUntilItRunsInACluster(String clusterFile) throws IOException {
        createReplica();
        HistoryIdFile.HISTORY.create(disk);
        create("cluster.keys");
        assertThat(DirectoryRole.of(disk)).isEqualTo(INDEPENDENT);

        create(clusterFile);
        assertThat(DirectoryRole.of(disk)).isEqualTo(LOST_IDENTITY);
    }

    @Test
    void founderThatHasLostAllClusterFiles_foundsNoSecondCluster() throws IOException {
        createReplica();
        StoreLineageFile.fork(disk, StoreLineage.of(new UUID(0, 1)));
        assertThat(DirectoryRole.of(disk)).isEqualTo(INDEPENDENT);

        StoreLineageFile.write(
                disk, StoreLineageFile.PATH, StoreLineageFile.ofClusterNode(disk, new UUID(0, 2)));

        assertThat(DirectoryRole.of(disk)).isEqualTo(UNMARKED_COPY);
    }

    @Test
    void crashWhileLeavingTheCluster_leavesTheOldRoleOrTheNew() throws IOException {
        createReplica();
        create(IDENTITY);
        boolean isFinished = false;
        for (int operations = 0; !isFinished; operations++) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            device.faults().crashAfter(operations);
            try {
                DirectoryRole.leaveCluster(device);
                isFinished = true;
            } catch (IOException _) {
                // the injected crash
            }
            assertThat(DirectoryRole.of(copy.crash(new Random(operations))))
                    .isIn(INDEPENDENT, isFinished ? INDEPENDENT : CLUSTER_NODE);
        }
    }
}
