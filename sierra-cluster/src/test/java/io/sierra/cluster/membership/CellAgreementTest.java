package io.sierra.cluster.membership;

import static io.sierra.storage.meta.FormatFeatures.CELLS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Topology.Step;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Tests when nodes that exchange handshakes agree on cells. */
final class CellAgreementTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final Handshake.Layout LAYOUT = new Handshake.Layout(8, 1 << 20);
    private static final List<List<Integer>> TWO_CELLS =
            List.of(List.of(0, 1, 2), List.of(3, 4, 5));

    private final List<TestNode> nodes = new ArrayList<>();

    private static final class TestNode {
        final Device device = new MemoryDevice();
        final Membership membership;
        final TopologyAgreement agreement;

        boolean isDiskFull;

        TestNode(int index, String zone, int nodeCount) throws IOException {
            membership =
                    new Membership(
                            new NodeIdentity(index, index, CLUSTER, false),
                            LAYOUT,
                            ClusterSize.NONE,
                            ResizeRequest.NONE,
                            new Wanted(nodeCount, 3),
                            true);
            agreement = new TopologyAgreement(membership, device, zone, this::enable);
        }

        void enable(String feature) throws IOException {
            if (isDiskFull) {
                throw new IOException("no space left on device");
            }
            membership.setEnabledFeatures(Set.of(feature));
        }

        byte[] handshake() {
            return agreement.encodeHandshake(
                    new Handshake(
                            membership.identity().incarnation(),
                            CLUSTER,
                            true,
                            LAYOUT,
                            membership.targetSize(),
                            membership.size(),
                            membership.resizeRequest(),
                            0,
                            new Handshake.Room(0, 0, /* isFull= */ false),
                            "",
                            "",
                            "",
                            "0.12.0",
                            ProtocolVersionRange.OWN,
                            membership.announcedFeatures()),
                    NodeHealthReport.NONE);
        }

        void receive(TestNode from) throws IOException {
            int index = from.membership.identity().nodeIndex();
            var _ =
                    membership.onHandshake(
                            index, 1, agreement.decodeHandshake(index, from.handshake()));
        }

        void update() {
            ResizeRequest resize = membership.latestResizeRequest();
            if (!resize.equals(membership.resizeRequest())) {
                membership.setResizeRequest(resize, new Wanted(resize.nodeCount(), 3));
            }
            var _ = agreement.adoptLatestTopology();
            membership.setClusterSize(membership.latestSize());
        }

        boolean preventsDowngrade() {
            return membership.announcedFeatures().needed().contains(CELLS);
        }
    }

    /** Adds one node per zone letter; a space is a node without a zone. */
    private void add(String zones) throws IOException {
        int nodeCount = nodes.size() + zones.length();
        for (int i = 0; i < zones.length(); i++) {
            nodes.add(new TestNode(nodes.size(), zones.substring(i, i + 1).strip(), nodeCount));
        }
    }

    private void settle() throws IOException {
        for (int round = 0; round < 4; round++) {
            for (TestNode from : nodes) {
                for (TestNode to : nodes) {
                    if (!from.equals(to)) {
                        to.receive(from);
                        to.update();
                    }
                }
            }
        }
    }

    private void found(String zones) throws IOException {
        add(zones);
        settle();
    }

    private void resize(int nodeCount) throws IOException {
        Membership first = nodes.getFirst().membership;
        first.setResizeRequest(
                new ResizeRequest(first.latestResizeRequest().number() + 1, nodeCount),
                new Wanted(nodeCount, 3));
        settle();
        assertThat(nodes).allMatch(node -> node.membership.size().nodeCount() == nodeCount);
    }

    private void grow(String zones) throws IOException {
        add(zones);
        resize(nodes.size());
    }

    private TopologyAgreement first() {
        return nodes.getFirst().agreement;
    }

    private TopologyPlanner planner() {
        return new TopologyPlanner(nodes.getFirst().membership, first());
    }

    private void moveIntoCells() throws IOException {
        first().apply(planner().planCellMigration());
        Future<Boolean> outcome = first().whenAgreed(Step::hasCells);
        settle();
        assertThat(outcome.resultNow()).isTrue();
    }

    private void assertCells(List<List<Integer>> cells) {
        assertThat(nodes)
                .extracting(node -> node.agreement.cells())
                .containsOnly(new CellLayout(cells, ""));
        assertThat(nodes).allMatch(TestNode::preventsDowngrade);
    }

    private void assertScattered(String reason) {
        assertThat(nodes).allMatch(node -> node.agreement.cells().cells().isEmpty());
        assertThat(first().cells().whyScattered()).contains(reason);
    }

    @Test
    void newCluster_hasCells_andStoresThem() throws IOException {
        found("      ");

        assertCells(TWO_CELLS);
        Topology stored = TopologyAgreement.read(nodes.getLast().device, CLUSTER);
        assertThat(stored.steps()).extracting(Step::cells).containsExactly(TWO_CELLS);
    }

    @Test
    void newClusterOfFiveNodes_isOneCell_andCanBeDowngraded() throws IOException {
        found("abcab");

        assertThat(first().cells().cells()).containsExactly(List.of(0, 1, 2, 3, 4));
        assertThat(nodes).noneMatch(TestNode::preventsDowngrade);
    }

    @Test
    void scatteredCluster_staysScattered_untilTheOperatorMovesIt() throws IOException {
        found("     ");
        grow(" ");
        grow("   ");
        resize(6);
        assertScattered("sierradb cluster rebalance --cells");
        assertThat(nodes).noneMatch(TestNode::preventsDowngrade);

        moveIntoCells();
        assertCells(TWO_CELLS);
        assertThat(planner().planCellMigration()).isEqualTo(nodes.getFirst().membership.topology());
    }

    @Test
    void emptyNode_thatHearsAllMembersAtOnce_doesNotTakeTheClusterForNew() throws IOException {
        found("     ");
        grow(" ");
        TestNode empty = new TestNode(5, "", 6);
        nodes.set(5, empty);
        for (TestNode member : nodes.subList(0, 5)) {
            empty.receive(member);
        }

        empty.update();
        settle();

        assertScattered("rebalance");
    }

    @Test
    void growth_thatKeepsTheOldNodesTogether_usesCells() throws IOException {
        found("abc");
        add("abc");
        assertThat(planner().planResize(new Wanted(6, 3)).steps().getLast().cells()).hasSize(2);

        resize(6);

        assertCells(TWO_CELLS);
    }

    @Test
    void growth_thatSplitsTheOldNodes_usesCellsAfterTheCommand() throws IOException {
        found("     ");
        moveIntoCells();

        grow(" ");

        assertCells(TWO_CELLS);
    }

    @Test
    void clusterWithCells_keepsThemThroughASingleCell() throws IOException {
        found("      ");

        resize(4);
        resize(6);

        assertCells(TWO_CELLS);
    }

    @Test
    void unequalZones_scatterTheCluster_whichThenStaysScattered() throws IOException {
        found("abcabc");

        grow("aab");
        assertScattered("the zones differ too much in size to form 3 cells");
        assertThatThrownBy(planner()::planCellMigration).hasMessageContaining("the zones differ");

        resize(6);
        assertScattered("rebalance");
    }

    @Test
    void restoredClusterWithTheFeature_getsCells_evenAfterAScatteredStart() throws IOException {
        add("      ");
        for (TestNode node : nodes) {
            node.enable(CELLS);
            node.membership.setClusterSize(new ClusterSize(1, 6, 3));
        }

        settle();

        assertCells(TWO_CELLS);
    }

    @Test
    void move_isRejectedWhileANodeIsDown_orAResizeIsPending() throws IOException {
        found("     ");
        grow(" ");
        Membership membership = nodes.getFirst().membership;

        membership.onNodeDown(2, 1);
        assertThatThrownBy(planner()::planCellMigration)
                .hasMessageContaining("Start or replace the nodes [2]");

        settle();
        membership.setResizeRequest(new ResizeRequest(9, 7), new Wanted(7, 3));
        settle();
        assertThatThrownBy(planner()::planCellMigration).hasMessageContaining("another change");
    }

    @Test
    void node_adoptsCellsOnlyAfterItsStoreRejectsADowngrade() throws IOException {
        found("     ");
        grow(" ");
        TestNode full = nodes.getLast();
        full.isDiskFull = true;
        first().apply(planner().planCellMigration());
        settle();
        assertThat(full.membership.topology()).isEqualTo(Topology.NONE);

        full.isDiskFull = false;
        settle();

        assertCells(TWO_CELLS);
    }

    /** The text breaks ties between topologies, and the JSON is exchanged. */
    @Test
    void stepWithoutCells_hasTheTextAndJsonOfThePreviousRelease() throws IOException {
        Step step = Step.withoutZones(2, 2);
        String json = "{\"replication_factor\":2,\"zones\":{\"0\":\"\",\"1\":\"\"}}";
        ObjectMapper mapper = new ObjectMapper();

        assertThat(step).hasToString("Step[replicationFactor=2, zones={0=, 1=}]");
        assertThat(mapper.writeValueAsString(step)).isEqualTo(json);
        assertThat(mapper.readValue(json, Step.class)).isEqualTo(step);
    }
}
