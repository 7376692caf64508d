package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ResizeRequest;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.replica.SimulatedAgents;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the targets of node 0, which has seen neither disk of node 2 (rule M5). */
final class TargetVotersUpdaterTest {
    private static final Member SELF = new Member(0, 1);
    private static final Member OTHER = new Member(1, 10);
    private static final Member OLD_DISK = new Member(2, 20);
    private static final Member NEW_DISK = new Member(2, 21);

    private final ReplicaStateTable table = new ReplicaStateTable(1);
    private final Map<Integer, List<Member>> targets = new HashMap<>();
    private final Membership membership =
            new Membership(
                    new NodeIdentity(SELF.node(), SELF.incarnation(), new UUID(1, 2), false),
                    new Handshake.Layout(1, 1 << 20),
                    new ClusterSize(1, 3, 3),
                    ResizeRequest.NONE,
                    new ClusterSize.Wanted(3, 3),
                    /* isEmpty= */ false);
    private final TargetVotersUpdater updater =
            new TargetVotersUpdater(1, membership, table, targets::putAll);

    @Test
    void follower_hasNoTarget_thatCouldNameAReplacedDiskAfterItsElection() {
        publish(/* leader= */ OTHER, OLD_DISK);
        assertThat(targets.get(0)).isEmpty();

        publish(/* leader= */ SELF, NEW_DISK);
        assertThat(targets.get(0)).containsExactlyInAnyOrder(SELF, OTHER, NEW_DISK);
    }

    @Test
    void deposedLeader_losesItsTarget() {
        publish(/* leader= */ SELF, OLD_DISK);
        assertThat(targets.get(0)).contains(OLD_DISK);

        publish(/* leader= */ OTHER, OLD_DISK);
        assertThat(targets.get(0)).isEmpty();
    }

    private void publish(Member leader, Member thirdVoter) {
        List<Member> voters = List.of(SELF, OTHER, thirdVoter);
        SimulatedAgents.publish(
                table,
                0,
                new ReplicaStateView(
                        leader, 1, 1, 1, 1, voters, 1, /* lag= */ 0, /* conflict= */ null));
        updater.update();
    }
}
