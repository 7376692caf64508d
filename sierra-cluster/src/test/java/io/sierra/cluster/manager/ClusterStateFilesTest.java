package io.sierra.cluster.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.cluster.membership.ClusterStateFile;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.RemovedReplicas;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Pins the contents of the cluster's JSON files, and the handling of corrupt files. */
final class ClusterStateFilesTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final String LOST_DISKS = "cluster-lost.json";
    private static final String PROTOCOL = "cluster-protocol.json";

    private final MemoryDevice disk = new MemoryDevice();

    private String contentsOf(String path) throws IOException {
        return new String(ChecksummedFile.read(disk, path), UTF_8).strip();
    }

    private void corrupt(String path) throws IOException {
        AtomicFile.write(disk, path, "{".getBytes(UTF_8));
    }

    @Test
    void identity_isIndented_andStopsTheNodeIfCorrupt() throws IOException {
        new NodeIdentity(1, 7, CLUSTER, /* isFounding= */ false).write(disk);
        assertThat(contentsOf(NodeIdentity.PATH).lines())
                .containsExactly(
                        "{",
                        "  \"node_index\" : 1,",
                        "  \"life\" : 7,",
                        "  \"cluster_id\" : \"" + CLUSTER + "\",",
                        "  \"is_founding\" : false",
                        "}");

        corrupt(NodeIdentity.PATH);
        assertThatIOException()
                .isThrownBy(() -> NodeIdentity.read(disk))
                .withMessage(
                        disk.describe(NodeIdentity.PATH)
                                + " is corrupt, so this node cannot join the cluster. Keep the data"
                                + " directory, which may have the last copy of some events. If"
                                + " other nodes have their data, restart this node with an empty"
                                + " data directory, and check `sierradb cluster status`. If no"
                                + " other node has survived, run `sierradb cluster recover`");
    }

    @Test
    void lostDisks_areCompact_andStopTheNodeIfCorrupt() throws IOException {
        new LostDisks(Set.of(new Member(1, 7))).write(disk);
        assertThat(contentsOf(LOST_DISKS))
                .isEqualTo("{\"members\":[{\"node\":1,\"incarnation\":7}]}");

        corrupt(LOST_DISKS);
        assertThatIOException()
                .isThrownBy(() -> LostDisks.read(disk))
                .withMessage(
                        disk.describe(LOST_DISKS) + " is corrupt: copy the file from another node");
    }

    @Test
    void floors_thatAreCorruptOrLost_stopTheNode() throws IOException {
        String path = ClusterStateFile.REMOVED_REPLICAS;
        assertThat(new RemovedReplicas().save(disk, CLUSTER, Map.of(3, new TermIndex(2, 17))))
                .isTrue();

        corrupt(path);
        assertThatIOException()
                .isThrownBy(() -> new RemovedReplicas().load(disk, CLUSTER))
                .withMessageContainingAll("is corrupt", "with an empty data directory");
        disk.delete(path);
        assertThatIOException()
                .isThrownBy(() -> new RemovedReplicas().load(disk, CLUSTER))
                .withMessageContainingAll("is missing", "delete cluster-removed-replicas.*");
        disk.delete(ClusterStateFile.FLOORS_MARK);
        new RemovedReplicas().load(disk, CLUSTER);
    }

    @Test
    void protocolAgreement_isCompact_andIsReplacedIfCorrupt() throws IOException {
        corrupt(PROTOCOL);

        new ProtocolVersionAgreement(disk).update(CLUSTER, Map.of(0, 8), Set.of(0));

        assertThat(contentsOf(PROTOCOL))
                .isEqualTo("{\"cluster_id\":\"" + CLUSTER + "\",\"number\":1,\"protocol\":8}");
    }
}
