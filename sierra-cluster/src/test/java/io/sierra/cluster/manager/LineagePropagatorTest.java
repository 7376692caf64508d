package io.sierra.cluster.manager;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each new {@link LineagePropagator} stands for a restart of its node. */
final class LineagePropagatorTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final UUID OTHER_CLUSTER = new UUID(3, 4);
    private static final UUID ID = StoreLineage.idOfCluster(CLUSTER);

    private final MemoryDevice founder = new MemoryDevice();
    private final MemoryDevice second = new MemoryDevice();
    private UUID original;

    private static LineagePropagator unjoined(Device device) {
        return new LineagePropagator(device, /* clusterId= */ null);
    }

    private static LineagePropagator member(Device device) {
        return new LineagePropagator(device, CLUSTER);
    }

    private static StoreLineage lineageOf(Device device) {
        return requireNonNull(member(device).lineage());
    }

    @BeforeEach
    void createStore() throws IOException {
        StoreMetadata meta = StoreMetadata.openOrCreate(founder, StoreOptions.defaults());
        original = StoreLineageFile.ofSingleServer(founder, meta).id();
    }

    @Test
    void cluster_descendsFromItsFounder_evenIfThatIsEmpty() throws IOException {
        unjoined(founder).found(CLUSTER);

        assertThat(lineageOf(founder).ids()).containsExactly(ID, original);
    }

    @Test
    void interruptedFounding_leavesNoAncestor() throws IOException {
        StoreLineageFile.fork(founder, StoreLineage.of(original));
        UUID restored = StoreLineageFile.ofSingleServer(founder, StoreMetadata.read(founder)).id();

        unjoined(founder).found(OTHER_CLUSTER);
        unjoined(founder).found(CLUSTER);

        assertThat(lineageOf(founder).ids()).containsExactly(ID, restored, original);
    }

    @Test
    void interruptedJoin_leavesNoAncestor() throws IOException {
        unjoined(second).join(OTHER_CLUSTER, Set.of());
        unjoined(second).join(CLUSTER, Set.of());

        assertThat(lineageOf(second).ids()).containsExactly(ID);
    }

    @Test
    void memberWithoutTheFile_getsItFromAnother_andErasesNoAncestor() throws IOException {
        unjoined(founder).found(CLUSTER);

        member(founder).adopt(member(second).names());
        member(second).adopt(member(founder).names());

        assertThat(lineageOf(founder).ids()).containsExactly(ID, original);
        assertThat(lineageOf(second).ids()).containsExactly(ID, original);
    }

    @Test
    void memberThatCannotSaveTheLineage_reportsIt() throws IOException {
        unjoined(founder).found(CLUSTER);
        FaultyDevice failing = new FaultyDevice(second);
        LineagePropagator node = member(failing);
        failing.faults().crashAfter(0);

        assertThatIOException().isThrownBy(() -> node.adopt(member(founder).names()));

        assertThat(node.lineage()).isEqualTo(lineageOf(founder));
    }
}
