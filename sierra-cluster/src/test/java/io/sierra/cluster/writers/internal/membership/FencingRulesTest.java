package io.sierra.cluster.writers.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Resize;
import io.sierra.cluster.membership.internal.NodeReport;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.writers.internal.health.HeartbeatMonitor;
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
    private static final Hello.Layout LAYOUT = new Hello.Layout(8, 1 << 20);

    private final Membership membership =
            new Membership(
                    new Identity(4, 4, OWN, false),
                    LAYOUT,
                    new ClusterSize(2, 5, 3),
                    Resize.NONE,
                    new ClusterSize.Wanted(5, 3),
                    false);
    private final PeerProcesses processes =
            new PeerProcesses(
                    membership, _ -> 0, new HeartbeatMonitor(8, _ -> {}, _ -> {}), () -> 0);
    private final FencingRules rules =
            new FencingRules(membership, processes, /* isRecovered= */ false);
    private long lastProcess;

    private Hello hello(UUID cluster, long disk) {
        return new Hello(
                disk,
                cluster,
                false,
                LAYOUT,
                membership.wanted(),
                membership.size(),
                Resize.NONE,
                /* startedAtMillis= */ cluster.equals(OWN) ? 2 : 1,
                new Hello.Room(0, 0),
                "",
                "",
                "",
                "",
                membership.protocol(),
                membership.knowledge());
    }

    private static NodeReport report(boolean hasQuorum) {
        return new NodeReport("", hasQuorum, Set.of(), Map.of(), List.of(), List.of());
    }

    /** Replaces the processes of some nodes. */
    private void meet(UUID cluster, @Nullable NodeReport report, int... nodes) {
        for (int node : nodes) {
            PeerProcess before = processes.chosen(node);
            if (before != null) {
                processes.onGone(node, before.id());
            }
            Hello hello = hello(cluster, node);
            processes.onHello(node, ++lastProcess, new byte[0], hello, report);
            assertThat(processes.choose(node)).isNotNull();
            var _ = membership.onHello(node, lastProcess, hello);
        }
    }

    private @Nullable Fence fence(boolean hasQuorum) {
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
        membership.onGone(2, down.id());

        meet(FOREIGN, report(true), 0, 1);

        assertThat(fence(true)).isNotNull();
    }

    @Test
    void olderCluster_ofAnOlderRelease_doesNotStopAMajority() {
        meet(OWN, report(true), 2, 3);
        meet(FOREIGN, /* report= */ null, 0, 1, 5);

        assertThat(fence(true)).isNull();
    }

    @Test
    void olderRelease_hasAQuorumWithAMajorityOfItsNodes() {
        meet(FOREIGN, /* report= */ null, 0, 1);
        assertThat(fence(true)).isNull();

        meet(FOREIGN, /* report= */ null, 2);
        assertThat(fence(true)).isNotNull();
    }
}
