package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.manager.QuorumRecoveryPlan.Copy;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests when a restored cluster that has lost node 0 must be restored again. */
final class SecondRestoreAdviceTest {
    private static final long JUMP_END = 1_000_000_000_100L;
    private static final RestoreState RESTORED =
            RestoreState.of(new RestoreOrigin(2, 1, null, 0), /* holdsDeadlines= */ false);

    private static final List<Copy> HALF_COPIED = List.of(copy(1, 50), copy(2, 0));
    private static final List<Copy> COPIED = List.of(copy(1, JUMP_END, 0, 1), copy(2, 70));
    private static final List<Copy> APPENDED =
            List.of(copy(1, JUMP_END + 1, 0, 1, 2), copy(2, JUMP_END + 3, 0, 1, 2));

    private static Copy copy(int node, long endSequence, int... voters) {
        TermIndex end = new TermIndex(1, endSequence);
        List<Member> members =
                IntStream.of(voters).mapToObj(voter -> new Member(voter, 1)).toList();
        return new Copy(
                node,
                new ReplicaLogSummary(new Member(node, 1), end, 1, 0, endSequence, members, end),
                endSequence < JUMP_END ? 0 : JUMP_END,
                true,
                1,
                JUMP_END,
                0);
    }

    @Test
    void incompletePartition_needsARestore_whichLosesNoEvent() {
        assertThat(SecondRestoreAdvice.of(RESTORED, List.of(COPIED, HALF_COPIED)))
                .get()
                .asString()
                .contains("1 of the 2 partitions", "restore the backup again", "loses no event")
                .contains("If the backup is lost too")
                .doesNotContain("dump");
    }

    @Test
    void appendsSinceTheRestore_areExportedFromTheLongestLog() {
        assertThat(SecondRestoreAdvice.of(RESTORED, List.of(HALF_COPIED, APPENDED, COPIED)))
                .get()
                .asString()
                .contains("partitions [1] of node 2", "--from " + JUMP_END, "no deadlines");
    }

    @Test
    void afterOneCopy_theRestoreMayLoseAppends() {
        assertThat(SecondRestoreAdvice.of(RESTORED.withFirstCopyWaived(), List.of(HALF_COPIED)))
                .get()
                .asString()
                .contains("restore the backup again", "lost unless the backup has them")
                .doesNotContain("loses no event");
    }

    @Test
    void survivorsWithAllRestoredEvents_recoverAsUsual() {
        assertThat(SecondRestoreAdvice.of(RESTORED, List.of(COPIED, APPENDED))).isEmpty();
    }

    @Test
    void lossAfterTheFirstCopy_recoversAsUsual() throws IOException {
        RestoreState waived = RESTORED.withFirstCopyWaived();
        RestoreState ofOlderRelease =
                RestoreState.decode(
                        "{\"origin\":{},\"replica_wait_ended\":true}"
                                .getBytes(StandardCharsets.UTF_8));

        assertThat(
                        List.of(
                                RestoreState.INITIAL,
                                ofOlderRelease,
                                RESTORED.withReplicaWaitEnded().withFirstCopyWaived(),
                                waived.merge(waived.withReplicaWaitEnded())))
                .allMatch(state -> SecondRestoreAdvice.of(state, List.of(HALF_COPIED)).isEmpty());
    }
}
