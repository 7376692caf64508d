package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.manager.QuorumRecoveryPlan.Copy;
import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.status.QuorumRecoveryOutcome.Action;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which log continues a partition after the disks of nodes 3 to 5 are lost. */
final class QuorumRecoveryPlanTest {
    private static List<Member> members(int... nodes) {
        return IntStream.of(nodes).mapToObj(node -> new Member(node, 1)).toList();
    }

    private static Copy copy(int node, long term, long index, long committed, List<Member> voters) {
        return new Copy(
                node,
                new ReplicaLogSummary(
                        new Member(node, 1),
                        new TermIndex(term, index),
                        term,
                        committed,
                        index,
                        voters,
                        new TermIndex(term, index)),
                0,
                true,
                term,
                committed,
                0);
    }

    private static QuorumRecoveryPlan plan(Copy... copies) {
        return QuorumRecoveryPlan.of(0, List.of(copies), Set.of(3, 4, 5));
    }

    @Test
    void nodeThatHasSeenMoreThanAJump_blocks_withoutCountingEvents() {
        ReplicaLogSummary log = copy(0, 1, 5, 5, members(0, 3, 4)).log();

        assertThat(plan(new Copy(0, log, 0, true, 1, 1_000_000_000_009L, 0)).outcome().detail())
                .startsWith("restart node 0")
                .endsWith("the acknowledged sequences 5 to 1000000000008");
    }

    @Test
    void survivingQuorum_isUnchanged() {
        QuorumRecoveryPlan plan =
                plan(copy(0, 1, 9, 5, members(0, 1, 3)), copy(1, 1, 5, 5, members(0, 1, 3)));
        assertThat(plan.outcome().action()).isEqualTo(Action.UNCHANGED);
        assertThat(plan.forced()).isNull();
    }

    @Test
    void laterTerm_beatsLongerLog_andAllSurvivingVotersRemain() {
        List<Member> voters = members(0, 1, 3, 4, 5);
        assertThat(plan(copy(0, 1, 9, 5, voters), copy(1, 2, 7, 5, voters)).forced())
                .isEqualTo(new ForcedVoters(0, new TermIndex(2, 7), 2, members(1, 0)));
    }

    @Test
    void committedEntries_beatLaterTerm() {
        List<Member> voters = members(0, 1, 3, 4, 5);
        assertThat(plan(copy(0, 1, 9, 9, voters), copy(1, 2, 7, 5, voters)).outcome().detail())
                .startsWith("keeps sequences 0 to 8 from node 0");
    }

    @Test
    void formerReplica_doesNotCompleteAQuorum() {
        assertThat(
                        plan(copy(0, 1, 5, 5, members(0, 1, 3)), copy(1, 1, 9, 9, members(1, 3, 4)))
                                .forced())
                .isEqualTo(new ForcedVoters(0, new TermIndex(1, 9), 1, members(1)));
    }

    @Test
    void joiningReplicaWithMoreEntries_continuesThePartition() {
        assertThat(
                        plan(copy(0, 1, 5, 5, members(0, 3, 4)), copy(1, 1, 9, 9, members(0, 3, 4)))
                                .forced())
                .isEqualTo(new ForcedVoters(0, new TermIndex(1, 9), 1, members(1, 0)));
    }

    @Test
    void unusableLogOrUndeclaredVoter_blocks() {
        Copy survivor = copy(0, 1, 5, 5, members(0, 1, 3));
        assertThat(List.of(plan(survivor), plan(survivor, new Copy(1, null, 0, true, 0, 0, 0))))
                .allMatch(plan ->
                        plan.forced() == null
                                && plan.outcome().action() == Action.BLOCKED
                                && plan.outcome().detail().contains("node 1"));
    }

    @Test
    void voterThatDeletedItsLog_givesAStaleLogNoQuorum() {
        ReplicaLogSummary deleted =
                new ReplicaLogSummary(
                        new Member(1, 1),
                        new TermIndex(0, 0),
                        2,
                        0,
                        0,
                        List.of(),
                        new TermIndex(2, 20));
        assertThat(
                        plan(
                                        copy(0, 1, 9, 5, members(0, 1, 3)),
                                        new Copy(1, deleted, 0, false, 2, 0, 0))
                                .outcome()
                                .action())
                .isEqualTo(Action.RECOVER);
    }
}
