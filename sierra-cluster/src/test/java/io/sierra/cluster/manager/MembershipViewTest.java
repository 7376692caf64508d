package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.status.ClusterStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MembershipViewTest {
    @ParameterizedTest
    @CsvSource({
        "1, 1, true,  5, 1",
        "2, 2, true,  5, 2",
        "3, 3, true,  5, 2",
        "5, 5, true,  5, 3",
        "3, 0, false, 5, 1", // the voters are unknown
        "3, 1, true,  5, 1", // a single node starts to grow
        "3, 2, false, 5, 1",
        "3, 3, false, 5, 2",
        "3, 4, true,  5, 2", // a replica moves
        "3, 3, true,  2, 2",
        "3, 3, true,  1, 1"
    })
    void guaranteedReplicas_isTheSmallestPossibleQuorum(
            int replicationFactor, int voters, boolean isCommitted, int nodesUp, int expected) {
        List<ClusterStatus.Member> members =
                IntStream.range(0, 5)
                        .mapToObj(index ->
                                new ClusterStatus.Member(
                                        index,
                                        index < nodesUp,
                                        0,
                                        "",
                                        "",
                                        /* tlsAddress= */ "",
                                        "",
                                        0,
                                        0,
                                        0,
                                        0,
                                        0,
                                        /* clockAheadMillis= */ null,
                                        /* rejection= */ "",
                                        /* lag= */ null))
                        .toList();
        MembershipView nodes =
                new MembershipView(
                        /* clusterId= */ null,
                        members.size(),
                        replicationFactor,
                        /* zones= */ Map.of(),
                        CellLayout.UNKNOWN,
                        members,
                        Set.of(),
                        List.of(),
                        /* fence= */ null,
                        /* placement= */ null,
                        /* isRoomAnywhere= */ true,
                        QuorumTracker.Members.NONE,
                        List.of());
        ReplicaStateView view =
                new ReplicaStateView(
                        /* leader= */ null,
                        /* term= */ 1,
                        /* configurationIndex= */ 7,
                        /* committedIndex= */ isCommitted ? 7 : 6,
                        /* lastIndex= */ 9,
                        IntStream.range(0, voters).mapToObj(node -> new Member(node, 1)).toList(),
                        /* leaderChanges= */ 0,
                        /* lag= */ 0,
                        /* conflict= */ null);

        assertThat(nodes.guaranteedReplicas(view)).isEqualTo(expected);
    }
}
