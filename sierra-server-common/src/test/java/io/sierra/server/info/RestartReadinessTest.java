package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.server.testing.ClusterStatusFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the rolling restart readiness that is computed from the reports of three nodes. */
final class RestartReadinessTest {
    private final ClusterStatusFixture cluster = new ClusterStatusFixture();

    /** Returns one report per node, identical except for the last log index. */
    private List<ClusterStatus> reports(long... lastIndexes) {
        List<ClusterStatus> reports = new ArrayList<>();
        for (int node = 0; node < lastIndexes.length; node++) {
            cluster.nodeIndex = node;
            cluster.lastIndex = lastIndexes[node];
            reports.add(cluster.status());
        }
        return reports;
    }

    private static String next(List<ClusterStatus> before, List<ClusterStatus> now) {
        return RestartReadiness.of(
                        before,
                        now,
                        Set.of(),
                        NodeContactAddress::forPlaintext,
                        Map.of(),
                        Set.of(),
                        ReplicaProblems.NONE)
                .toString();
    }

    private String next() {
        List<ClusterStatus> reports = reports(100, 100, 100);
        return next(reports, reports);
    }

    /** Under continuous appends, the instantaneous lag is rarely 0. */
    @Test
    void followersAtAnEarlierCommitIndex_stillAllowARestart() {
        List<ClusterStatus> before = reports(100, 90, 95);
        assertThat(next(before, before)).isEqualTo("restart: wait, node 1 lags");
        assertThat(next(before, reports(300, 100, 290))).isEqualTo("restart: ready");
        assertThat(next(before, reports(300, 99, 290))).isEqualTo("restart: wait, node 1 lags");
    }

    @Test
    void unverifiedNodes_areJudgedByTheirHeartbeats() {
        assertThat(nextWithUnverifiedPeers()).isEqualTo("restart: ready");
        cluster.lags = List.of(0L, 0L, 7L);
        assertThat(nextWithUnverifiedPeers()).isEqualTo("restart: wait, node 2 lags");
        cluster.leaders = List.of(0, 1);
        cluster.down = Set.of(2);
        assertThat(nextWithUnverifiedPeers()).isEqualTo("restart: wait, node 2 is down");
    }

    private String nextWithUnverifiedPeers() {
        List<ClusterStatus> seed = reports(100);
        return RestartReadiness.of(
                        seed,
                        seed,
                        Set.of(),
                        NodeContactAddress::forPlaintext,
                        Map.of(),
                        Set.of(1, 2),
                        ReplicaProblems.NONE)
                .toString();
    }

    @Test
    void unhealthyCluster_isNotReadyForARestart() {
        assertThat(next()).isEqualTo("restart: ready");
        cluster.down = Set.of(2);
        assertThat(next()).isEqualTo("restart: wait, partition 2 has no leader");
        cluster.down = Set.of();
        cluster.conflicts = List.of(new Conflict(3, 18, 20));
        assertThat(next())
                .isEqualTo(
                        "restart: wait, node 0 has events that conflict with the other replicas");
        cluster.conflicts = List.of();
        cluster.voters = List.of(0, 1);
        assertThat(next()).isEqualTo("restart: wait, partition 0 has too few replicas");
        cluster.waitsFor = List.of(1);
        assertThat(next()).isEqualTo("restart: wait, the cluster has not formed yet");
    }

    /** While a cluster forms, a node can hear a leader before it has any log entry. */
    @Test
    void nodeThatKnowsNoVoters_preventsARestart() {
        cluster.voters = List.of();
        String expected = "restart: wait, node 0 does not know the replicas of partition 0 yet";
        assertThat(RestartReadiness.seenBy(cluster.status(), ReplicaProblems.NONE))
                .hasToString(expected);
        assertThat(next()).isEqualTo(expected);

        cluster.leaders = List.of(-1);
        assertThat(next()).isEqualTo("restart: wait, partition 0 has no leader");
    }

    /** The stopped node's partitions already have new leaders. */
    @Test
    void nodeDownOrUnableToWrite_preventsTheNextRestart() {
        List<ClusterStatus> all = reports(100, 100, 100);
        assertThat(
                        RestartReadiness.of(
                                all,
                                all,
                                Set.of(2),
                                NodeContactAddress::forPlaintext,
                                Map.of(),
                                Set.of(),
                                ReplicaProblems.NONE))
                .hasToString("restart: wait, node 2 cannot write to its disk");
        assertThat(next(all, all.subList(0, 2)))
                .startsWith("restart: wait, node 2 does not answer at ");
        cluster.leaders = List.of(0, 1);
        cluster.down = Set.of(2);
        assertThat(next()).isEqualTo("restart: wait, node 2 is down");
        cluster.down = Set.of();
        cluster.rejections = List.of("", "", "its partition.count is 64 and not 32");
        assertThat(next())
                .isEqualTo("restart: wait, node 2 is up but cannot take part in replication");
    }
}
