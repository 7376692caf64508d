package io.sierra.server.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.internal.ReplicaProblem;
import io.sierra.server.info.Contact;
import io.sierra.server.info.NextRestart;
import io.sierra.server.info.internal.ReplicaProblems;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.storage.internal.HealingStatus;
import io.sierra.storage.internal.HealingStatus.Remedy;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the advice and the restart check for corrupt replicas on three nodes. */
final class CorruptionReportTest {
    private final ClusterStatusFixture cluster = new ClusterStatusFixture();
    private final List<ReplicaProblem> reported = new ArrayList<>();
    private final long[] lastIndexes = {100, 100, 100};

    private void corrupt(int node, Remedy remedy, Integer... partitions) {
        HealingStatus.Problem problem =
                new HealingStatus.Problem(0, List.of(partitions), remedy, "a, b=c");
        reported.addAll(ReplicaProblem.summarize(node, new HealingStatus(0, List.of(problem))));
    }

    private String report() {
        StringBuilder info = new StringBuilder();
        new ReplicaProblems(reported)
                .writeFields((name, value) -> info.append(name + ":" + value + "\r\n"));
        ReplicaProblems problems = ReplicaProblems.parse(info.toString());
        List<ClusterStatus> all = new ArrayList<>();
        for (int node = 0; node < lastIndexes.length; node++) {
            cluster.nodeIndex = node;
            cluster.lastIndex = lastIndexes[node];
            all.add(cluster.status());
        }
        NextRestart online =
                NextRestart.ofOnlineReplicas(
                        all, all, Set.of(), Contact::plain, Map.of(), problems);
        StringWriter text = new StringWriter();
        new CorruptionReport(all.getFirst(), problems, online).print(new PrintWriter(text));
        return text.toString() + online.unlessOffline(all.getFirst(), problems);
    }

    @Test
    void offlineReplica_allowsOnlyItsOwnNodeToRestart() {
        corrupt(1, Remedy.HEALING, 3);
        assertThat(report())
                .contains("node 1 has corrupt data: partition 3 is offline", "a, b=c", "is healing")
                .endsWith("wait, partition 3 is offline on node 1; node 1 itself can be restarted");

        corrupt(2, Remedy.HEALING, 4);
        assertThat(report()).endsWith("restart: wait, partition 3 is offline on node 1");
    }

    @Test
    void corruptionWithoutOfflineReplicas_allowsAnyRestart() {
        corrupt(1, Remedy.WAITING);
        assertThat(report()).contains("no partition is offline").endsWith("restart: ready");
    }

    @Test
    void replacement_isAdvisedOnlyWhileAllOtherReplicasAreOnlineAndCurrent() {
        corrupt(1, Remedy.REPLACE_NODE, 0, 1, 2, 3, 4, 5);
        lastIndexes[1] = 10;
        assertThat(report()).contains("with an empty data directory", "can be restarted");

        lastIndexes[2] = 10;
        assertThat(report()).contains("Do not empty node 1").endsWith("node 2 lags");
        lastIndexes[2] = 100;
        cluster.down = Set.of(2);
        assertThat(report()).contains("Do not empty node 1");
        cluster.down = Set.of();
        corrupt(2, Remedy.HEALING, 4);
        assertThat(report()).contains("Do not empty node 1");
    }
}
