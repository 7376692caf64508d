package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.status.ClusterStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LeaderWaitLoggerTest {
    private final List<String> lines = new ArrayList<>();
    private boolean isCopyingRestore;
    private QuorumState quorum = QuorumState.UNAVAILABLE;
    private final LeaderWaitLogger reporter =
            new LeaderWaitLogger(
                    node -> node == 0,
                    _ -> quorum,
                    () -> isCopyingRestore,
                    (level, text) -> lines.add(level + " " + text),
                    0);
    private long seconds;

    private void pass(int duration, @Nullable UUID clusterId, List<Integer> leaderless) {
        List<ClusterStatus.Member> members =
                IntStream.range(0, 3).mapToObj(ClusterStatus.Member::placeholder).toList();
        MembershipView nodes =
                new MembershipView(
                        clusterId,
                        3,
                        3,
                        Map.of(),
                        CellLayout.UNKNOWN,
                        members,
                        Set.of(),
                        /* missing= */ List.of(2),
                        null,
                        null,
                        true,
                        QuorumTracker.Members.NONE,
                        List.of());
        for (int i = 0; i < duration; i++) {
            reporter.onTick(TimeUnit.SECONDS.toNanos(++seconds), nodes, leaderless);
        }
    }

    @Test
    void newCluster_namesTheMissingNodes_andWarnsEveryMinute() {
        pass(130, /* clusterId= */ null, List.of(0));

        assertThat(lines)
                .map(line -> line.substring(0, line.indexOf('.')))
                .containsExactly(
                        "INFO this node has waited 10 s for the nodes [2]",
                        "WARN this node has waited 60 s for the nodes [2]",
                        "WARN this node has waited 120 s for the nodes [2]");
    }

    @Test
    void silentNodeDuringTheCopyOfARestore_namesTheSecondRestore() {
        isCopyingRestore = true;
        pass(10, new UUID(1, 1), List.of(4));

        assertThat(lines)
                .singleElement()
                .asString()
                .contains("[1, 2] do not respond", "restore the backup again");
    }

    @Test
    void lostQuorum_namesTheRecovery() {
        quorum = QuorumState.LOST;

        pass(10, new UUID(1, 1), List.of(4));

        assertThat(lines).singleElement().asString().contains("recover-partitions");
    }

    @Test
    void lastingOutage_namesPartitionsAndNodes_butAFailoverIsNotReported() {
        UUID cluster = new UUID(1, 1);
        for (int duration : new int[] {9, 12}) {
            pass(duration, cluster, List.of(4, 7));
            pass(2, cluster, List.of());
        }

        assertThat(lines)
                .containsExactly(
                        "INFO this node has waited 10 s for a leader of partition 4 (2 partitions"
                                + " in total); the nodes [1, 2] do not respond",
                        "INFO all partitions have a leader after 13 s");
    }
}
