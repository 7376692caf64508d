package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ZoneFailureToleranceTest {
    private static final Set<Integer> ALL = Set.of(0, 1, 2, 3, 4);
    private static final Map<Integer, String> ZONES =
            Map.of(0, "a", 1, "b", 2, "c", 3, "a", 4, "b");

    /** Returns the status of four nodes and the removed node 1, which is still running. */
    private static ClusterStatus status(Integer... voters) {
        List<Member> members =
                IntStream.range(0, 5)
                        .mapToObj(node ->
                                new Member(
                                        node,
                                        true,
                                        1,
                                        "",
                                        "",
                                        /* tlsAddress= */ "",
                                        "",
                                        0,
                                        0,
                                        node == 1 ? 0 : 4,
                                        3,
                                        8,
                                        /* clockAheadMillis= */ null,
                                        /* rejection= */ "",
                                        /* lag= */ null))
                        .toList();
        return new ClusterStatus(
                0,
                4,
                3,
                List.of(),
                members,
                List.of(new Partition(0, 0, 1, 1, 1, List.of(voters), List.of(0, 2, 4), 0)),
                List.of());
    }

    @Test
    void verdict_followsTheCurrentVotersAndLiveNodes() {
        assertThat(ZoneFailureTolerance.describe(status(0, 2, 4), ZONES, ALL)).isEqualTo("yes");
        assertThat(ZoneFailureTolerance.describe(status(0, 1, 2, 4), ZONES, ALL))
                .isEqualTo(
                        "no, partition 0 needs zone b for a quorum until its replicas have moved");
        assertThat(ZoneFailureTolerance.describe(status(0, 2, 4), ZONES, Set.of(0, 3, 4)))
                .endsWith("while node 2 is down");
    }

    @Test
    void verdict_namesTheMissingSetting() {
        ClusterStatus status = status(0, 2, 4);

        assertThat(ZoneFailureTolerance.describe(status, Map.of(), ALL))
                .isEqualTo("no, node.zone is not set");
        assertThat(ZoneFailureTolerance.describe(status, Map.of(0, "a"), ALL))
                .startsWith("no, node 2 has not");
        assertThat(
                        ZoneFailureTolerance.describe(
                                status, Map.of(0, "a", 2, "b", 3, "a", 4, "b"), ALL))
                .endsWith("fewer than 3 zones");
        assertThat(ZoneFailureTolerance.describe(new Topology.Step(4, new TreeMap<>(ZONES))))
                .contains("2 of the 4 replicas");
    }

    @Test
    void onlyTheRemovedNode_isUnused_onceItsReplicasHaveMoved() {
        assertThat(new ClusterHealth(status(0, 1, 2)).nodesWithoutPartitions()).isEmpty();
        assertThat(new ClusterHealth(status(0, 2, 4)).nodesWithoutPartitions())
                .extracting(Member::index)
                .containsExactly(1);
    }
}
