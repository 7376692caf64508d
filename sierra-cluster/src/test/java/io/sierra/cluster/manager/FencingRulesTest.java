package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.health.HeartbeatMonitor;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ProtocolVersionRange;
import io.sierra.cluster.membership.ResizeRequest;
import io.sierra.cluster.partition.FencingReason;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests node 4 of five. The simulation covers duplicates and whole clusters. */
final class FencingRulesTest {
    private static final UUID OWN = new UUID(1, 1);
    private static final UUID FOREIGN = new UUID(2, 2);
    private static final Handshake.Layout LAYOUT = new Handshake.Layout(8, 1 << 20);

    private final Membership membership =
            new Membership(
                    new NodeIdentity(4, 4, OWN, false),
                    LAYOUT,
                    new ClusterSize(2, 5, 3),
                    ResizeRequest.NONE,
                    new ClusterSize.Wanted(5, 3),
                    false);
    private final PeerProcessRegistry processes =
            new PeerProcessRegistry(
                    membership, _ -> 0, new HeartbeatMonitor(8, _ -> {}, _ -> {}), () -> 0);
    private final FencingRules rules =
            new FencingRules(membership, processes, /* isRecovered= */ false);
    private long lastProcess;

    private Handshake hello(UUID cluster, long disk) {
        return new Handshake(
                disk,
                cluster,
                false,
                LAYOUT,
                membership.targetSize(),
                membership.size(),
                ResizeRequest.NONE,
                /* startedAtMillis= */ cluster.equals(OWN) ? 2 : 1,
                new Handshake.Room(0, 0, /* isFull= */ false),
                "",
                "",
                "",
                "",
                ProtocolVersionRange.OWN,
                membership.announcedFeatures());
    }

    private static NodeHealthReport report(boolean hasQuorum) {
        return new NodeHealthReport("", hasQuorum, Set.of(), Map.of(), List.of(), List.of());
    }

    /** Replaces the processes of some nodes. */
    private void meet(UUID cluster, NodeHealthReport report, int... nodes) {
        for (int node : nodes) {
            PeerProcess before = processes.chosen(node);
            if (before != null) {
                processes.onGone(node, before.id());
            }
            Handshake hello = hello(cluster, node);
            processes.onHello(node, ++lastProcess, new byte[0], hello, report);
            assertThat(processes.choose(node)).isNotNull();
            var _ = membership.onHandshake(node, lastProcess, hello);
        }
    }

    private @Nullable FencingReason fence(boolean hasQuorum) {
        PeerProcess own = new PeerProcess(4, 0, new byte[0], hello(OWN, 4), report(hasQuorum), 0);
        return rules.of(own, hasQuorum);
    }

    @Test
    void formerNodeThatStillRuns_doesNotCountTowardsTheMajority() {
        meet(FOREIGN, report(true), 0, 1, 2);
        meet(OWN, report(true), 3, 5);
        assertThat(fence(true)).isNotNull();

        meet(OWN, report(true), 2);
        assertThat(fence(true)).isNull();
    }

    @Test
    void foreignNodesWithoutAQuorum_fenceOnlyANodeWithoutAQuorum() {
        meet(FOREIGN, report(false), 0, 1, 2);

        assertThat(fence(true)).isNull();
        assertThat(fence(false)).isNotNull();
    }

    @Test
    void outageOfTheOtherCluster_doesNotReleaseTheMinority() {
        meet(FOREIGN, report(true), 0, 1, 2);
        assertThat(fence(true)).isNotNull();

        meet(FOREIGN, report(false), 0, 1, 2);
        assertThat(fence(true)).isNotNull();
    }

    @Test
    void twoClustersThatBothLackARunningMajority_onlyTheOlderOneServes() {
        meet(OWN, report(true), 2, 3);
        PeerProcess down = Objects.requireNonNull(processes.chosen(2));
        processes.onGone(2, down.id());
        assertThat(processes.choose(2)).isNull();
        membership.onNodeDown(2, down.id());

        meet(FOREIGN, report(true), 0, 1);

        assertThat(fence(true)).isNotNull();
    }
}
