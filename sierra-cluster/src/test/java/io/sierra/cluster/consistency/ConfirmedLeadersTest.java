package io.sierra.cluster.consistency;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.TermReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the reports of three nodes about two partitions, which node 0 claims to lead in term 5. */
final class ConfirmedLeadersTest {
    private static final int PARTITIONS = 2;
    private static final long TERM = 5;
    private static final List<Member> VOTERS =
            List.of(new Member(0, 10), new Member(1, 11), new Member(2, 12));

    private static NodeReport leader(long... ends) {
        SortedMap<Integer, TermReport> terms = new TreeMap<>();
        for (int id = 0; id < ends.length; id++) {
            terms.put(id, new TermReport(VOTERS.getFirst(), TERM, VOTERS, 0));
        }
        return new NodeReport(1, terms, ends);
    }

    private static NodeReport follower(Member member, long termsId, long... promised) {
        SortedMap<Integer, TermReport> terms = new TreeMap<>();
        for (int id = 0; id < promised.length; id++) {
            terms.put(id, new TermReport(member, promised[id], List.of(), 0));
        }
        return new NodeReport(termsId, terms, new long[0]);
    }

    private static Map<Integer, NodeReport> withFollower(NodeReport leader, long... promised) {
        return Map.of(0, leader, 1, follower(VOTERS.get(1), 1, promised));
    }

    private static boolean isComplete(Map<Integer, NodeReport> reports) {
        return new ConfirmedLeaders(PARTITIONS, reports).isComplete();
    }

    @Test
    void eachPartition_needsALeaderWithAMajorityInItsTerm() {
        assertThat(isComplete(withFollower(leader(0, 0), TERM, TERM))).isTrue();

        assertThat(isComplete(Map.of(0, leader(0, 0)))).isFalse();
        assertThat(isComplete(withFollower(leader(0, 0), TERM))).isFalse();
        assertThat(isComplete(withFollower(leader(0, 0), TERM, TERM + 1))).isFalse();
        assertThat(isComplete(withFollower(leader(0), TERM, TERM))).isFalse();
        NodeReport replacedDisk = follower(new Member(1, 99), 1, TERM, TERM);
        assertThat(isComplete(Map.of(0, leader(0, 0), 1, replacedDisk))).isFalse();
    }

    @Test
    void result_appliesOnlyToTheSameNodesWithTheSameTerms() {
        ConfirmedLeaders leaders =
                new ConfirmedLeaders(PARTITIONS, withFollower(leader(0, 0), TERM, TERM));

        assertThat(leaders.appliesTo(withFollower(leader(3, 4), TERM, TERM))).isTrue();
        assertThat(leaders.appliesTo(Map.of(0, leader(0, 0)))).isFalse();
        NodeReport changed = follower(VOTERS.get(1), 2, TERM, TERM + 1);
        assertThat(leaders.appliesTo(Map.of(0, leader(0, 0), 1, changed))).isFalse();
    }

    @Test
    void barrier_waitsOnlyForTheEndsThatReadersHaveNotReached() {
        Map<Integer, NodeReport> first = withFollower(leader(3, 4), TERM, TERM);
        Map<Integer, NodeReport> later = withFollower(leader(3, 5), TERM, TERM);
        ConfirmedLeaders leaders = new ConfirmedLeaders(PARTITIONS, first);
        leaders.whenReached(first, (_, _, then) -> then.run(), () -> {});
        List<Runnable> waits = new ArrayList<>();
        List<String> passed = new ArrayList<>();
        ConfirmedLeaders.Readers lagging =
                (partitionId, end, then) -> {
                    assertThat(partitionId).isOne();
                    assertThat(end).isEqualTo(5);
                    waits.add(then);
                };

        leaders.whenReached(later, lagging, () -> passed.add("a"));
        leaders.whenReached(later, lagging, () -> passed.add("b"));

        assertThat(passed).isEmpty();
        waits.forEach(Runnable::run);
        assertThat(passed).containsExactly("a", "b");
    }
}
