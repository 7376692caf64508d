package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.cluster.status.ReplicaLogGapReport.GapSearch;
import io.sierra.cluster.status.ReplicaLogGapReport.LogEnd;
import io.sierra.server.info.NodeContactAddress;
import io.sierra.server.info.QuorumReport;
import io.sierra.server.info.ReplicaInventoryFields;
import io.sierra.server.info.ReplicaProblems;
import io.sierra.server.info.RestartReadiness;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.segment.SequenceSet;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the advice and the restart check for corrupt replicas on three nodes. */
final class CorruptionReportTest {
    private static final String LOSSLESS = "the other nodes hold every intact event of node ";
    private static final Integer[] ALL = {0, 1, 2, 3, 4, 5};
    private static final LogEnd END = new LogEnd(7, 50, 0);

    private final ClusterStatusFixture cluster = new ClusterStatusFixture();
    private final List<ReplicaFaultReport> reported = new ArrayList<>();
    private final long[] lastIndexes = {100, 100, 100};
    private final List<QuorumState> quorums =
            new ArrayList<>(Collections.nCopies(6, QuorumState.PRESENT));
    private final List<Map<Integer, LogEnd>> ends =
            List.of(new HashMap<>(), new HashMap<>(), new HashMap<>());

    /** The gaps of partition 0, by node. */
    private final Map<Integer, SequenceSet> gaps = new HashMap<>();

    private final Map<Integer, GapSearch> searches = new HashMap<>();
    private Set<Integer> replaced = Set.of();
    private Set<Integer> silent = Set.of();
    private String detail = "a, b=c";

    private void corrupt(int node, Remedy remedy, Integer... partitions) {
        HealingStatus.Problem problem =
                new HealingStatus.Problem(0, List.of(partitions), remedy, detail);
        reported.addAll(ReplicaFaultReport.summarize(node, new HealingStatus(0, List.of(problem))));
    }

    /** Makes nodes 0 and 1 unhealable, with logs that end at {@link #END}. */
    private void loseQuorum(LogEnd survivor, Integer... partitions) {
        corrupt(0, Remedy.REPLACE_NODE, partitions);
        corrupt(1, Remedy.REPLACE_NODE, partitions);
        for (int id : partitions) {
            quorums.set(id, QuorumState.UNAVAILABLE);
            ends.get(0).put(id, END);
            ends.get(1).put(id, END);
            ends.get(2).put(id, survivor);
        }
    }

    private static String infoOf(Consumer<BiConsumer<String, String>> fields) {
        StringBuilder info = new StringBuilder();
        fields.accept((name, value) -> info.append(name + ":" + value + "\r\n"));
        return info.toString();
    }

    private ReplicaLogGapReport inventoryOf(int node) {
        GapSearch search = searches.getOrDefault(node, GapSearch.COMPLETE);
        SequenceSet own = gaps.get(node);
        ReplicaLogGapReport inventory =
                new ReplicaLogGapReport(
                        search, own == null ? Map.of() : Map.of(0, own), ends.get(node), replaced);
        return ReplicaInventoryFields.parse(
                infoOf(out -> ReplicaInventoryFields.write(inventory, out)));
    }

    private String report() {
        ReplicaProblems problems =
                ReplicaProblems.parse(infoOf(new ReplicaProblems(reported)::writeFields));
        List<ClusterStatus> all = new ArrayList<>();
        List<ClusterReplicaInventory.NodeReport> reports = new ArrayList<>();
        for (int node = 0; node < lastIndexes.length; node++) {
            cluster.nodeIndex = node;
            cluster.lastIndex = lastIndexes[node];
            all.add(cluster.status());
            reports.add(
                    new ClusterReplicaInventory.NodeReport(
                            new QuorumReport(all.getLast(), quorums), inventoryOf(node)));
        }
        RestartReadiness online =
                RestartReadiness.of(
                        all,
                        all,
                        Set.of(),
                        NodeContactAddress::forPlaintext,
                        Map.of(),
                        Set.of(),
                        problems);
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        reports.removeIf(report -> silent.contains(report.status().nodeIndex()));
        NodeReplacementPlanner planner =
                new NodeReplacementPlanner(
                        new ClusterReplicaInventory(reports, problems),
                        all.stream().filter(it -> !silent.contains(it.nodeIndex())).toList());
        new CorruptionReport(problems, planner.candidates()).print(out);
        new NodeReplacementReport(planner).print(out);
        return text.toString() + online.withOfflineReplicaCheck(all.getFirst(), problems);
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
        corrupt(1, Remedy.REPLACE_NODE, ALL);
        lastIndexes[1] = 10;
        assertThat(report()).contains("with an empty data directory", "can be restarted");

        lastIndexes[2] = 10;
        assertThat(report()).contains("Do not empty node 1").endsWith("node 2 lags");
        lastIndexes[2] = 100;
        cluster.down = Set.of(2);
        assertThat(report()).contains("Do not empty node 1");
        cluster.down = Set.of();
        searches.put(2, GapSearch.PENDING);
        assertThat(report()).contains("Do not empty node 1");
        searches.clear();
        corrupt(2, Remedy.HEALING, 4);
        assertThat(report()).contains("Do not empty node 1");
    }

    @ParameterizedTest
    @CsvSource({
        "7, 50, 0, ''", // the same last entry, not known to be committed
        "7, 60, 0, ''",
        "9, 50, 50, ''",
        "7, 40, 30, 40 to 49",
        "5, 60, 30, 30 to 49", // a longer log of a deposed leader
        "9, 60, 30, 30 to 49"
    })
    void recovery_exportsWhatTheSurvivorDoesNotProvablyHave(
            long term, long endSequence, long committedEnd, String exported) {
        loseQuorum(new LogEnd(term, endSequence, committedEnd), ALL);

        assertThat(report())
                .contains("recover-partitions --lost 0,1")
                .contains(
                        exported.isEmpty()
                                ? LOSSLESS + "0, 1"
                                : "node 1, partition 5: sequences " + exported);
    }

    @Test
    void recovery_exportsTheGapsOfTheSurvivor() {
        loseQuorum(END, ALL);
        gaps.put(2, SequenceSet.of(3, 5));

        assertThat(report()).contains("--partition 0 --from 3 --to 4").doesNotContain(LOSSLESS);
    }

    @Test
    void nodesThatCanAcknowledgeAppendsTogether_areEmptiedOneAtATime() {
        loseQuorum(END, 0);

        assertThat(report()).contains("Stop node 0, and").doesNotContain("--lost");
    }

    @Test
    void recovery_needsTheEndOfTheSurvivor() {
        loseQuorum(END, ALL);
        ends.get(2).clear();
        assertThat(report()).contains("Do not empty node 0, 1", "node 2 is still checking");
    }

    @Test
    void nodeThatAcceptsNoLogin_blocksTheRecovery_unlessItsDiskWasReplaced() {
        loseQuorum(END, ALL);
        reported.removeFirst();
        silent = Set.of(0);
        assertThat(report()).contains("node 0 is down or does not answer");

        replaced = Set.of(0);
        assertThat(report()).contains(LOSSLESS + 1, "--lost 1` against node 2");
    }

    @Test
    void gap_isNamedOnlyIfAnotherReplicaProvablyHasTheEvents() {
        for (int node = 0; node < 3; node++) {
            gaps.put(node, SequenceSet.of(3, 5));
        }
        assertThat(report()).isEqualTo("restart: ready");

        gaps.put(1, SequenceSet.of(2, 8));
        assertThat(report()).contains("node 1 skips events", "sequences 2 to 2, 5 to 7");
    }

    @Test
    void pendingSearchForGaps_isReportedWithoutAnyOtherProblem() {
        searches.put(1, GapSearch.PENDING);

        assertThat(report()).contains("node 1 is still checking which events it has");
    }

    @Test
    void refill_startsWithANodeThatHasNoLastCopy() {
        gaps.put(0, SequenceSet.of(1, 2));
        gaps.put(1, SequenceSet.of(5, 6));
        gaps.put(2, SequenceSet.of(5, 6));
        assertThat(report()).contains(LOSSLESS + 1);

        gaps.put(0, SequenceSet.of(0, 2));
        gaps.put(1, SequenceSet.of(1, 3));
        gaps.put(2, SequenceSet.of(0, 1).plus(SequenceSet.of(2, 3)));
        assertThat(report()).contains("--partition 0 --from 2 --to 2").doesNotContain(LOSSLESS);
    }

    @Test
    void unhealableNode_exportsWhatTheOtherReplicasHaveLost() {
        corrupt(0, Remedy.REPLACE_NODE, 1);
        gaps.put(1, SequenceSet.of(5, 6));
        gaps.put(2, SequenceSet.of(5, 6));
        cluster.leaders = List.of(2);

        assertThat(report()).doesNotContain(LOSSLESS + 0);
    }
}
