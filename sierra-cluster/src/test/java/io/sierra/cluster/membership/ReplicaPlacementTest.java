package io.sierra.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplicaPlacementTest {
    private static final int PARTITIONS = 1_024;

    @Test
    void replicasOf_standaloneNode_isNodeZero() {
        assertThat(ReplicaPlacement.of(32, 1, 1).replicasOf(31)).containsExactly(0);
    }

    @Test
    void replicasOf_matchesGoldenPlacement() {
        // Golden values: changing the placement would separate partitions from their data.
        assertThat(IntStream.range(0, 6).boxed())
                .extracting(ReplicaPlacement.of(32, 3, 3)::replicasOf)
                .containsExactly(
                        List.of(2, 0, 1),
                        List.of(2, 1, 0),
                        List.of(1, 0, 2),
                        List.of(1, 2, 0),
                        List.of(0, 1, 2),
                        List.of(0, 2, 1));
        assertThat(IntStream.range(0, 4).boxed())
                .extracting(ReplicaPlacement.of(PARTITIONS, 5, 3)::replicasOf)
                .containsExactly(
                        List.of(2, 0, 3), List.of(3, 0, 1), List.of(2, 1, 3), List.of(4, 2, 3));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 16})
    void replicaAndLeaderCounts_differByAtMostOneBetweenNodes(int nodes) {
        for (int partitions : List.of(16, 32, 100, PARTITIONS)) {
            for (int factor = 1; factor <= Math.min(nodes, 5); factor++) {
                ReplicaPlacement placement = ReplicaPlacement.of(partitions, nodes, factor);
                int[] copies = new int[nodes];
                int[] leaderships = new int[nodes];
                for (int id = 0; id < partitions; id++) {
                    List<Integer> replicas = placement.replicasOf(id);
                    assertThat(replicas).hasSize(factor).doesNotHaveDuplicates();
                    replicas.forEach(node -> copies[node]++);
                    leaderships[replicas.getFirst()]++;
                }
                String which = "%d nodes, %d partitions, %d copies";
                assertThat(difference(copies))
                        .as("copies: " + which, nodes, partitions, factor)
                        .isLessThanOrEqualTo(1);
                assertThat(difference(leaderships))
                        .as("leaderships: " + which, nodes, partitions, factor)
                        .isLessThanOrEqualTo(1);
            }
        }
    }

    private static int difference(int[] counts) {
        return IntStream.of(counts).max().orElseThrow() - IntStream.of(counts).min().orElseThrow();
    }

    @Test
    void addingANode_movesOnlyItsShareOfReplicas() {
        for (int nodes = 3; nodes < 12; nodes++) {
            ReplicaPlacement before = ReplicaPlacement.of(PARTITIONS, nodes, 3);
            ReplicaPlacement after = ReplicaPlacement.of(PARTITIONS, nodes + 1, 3);
            int moved = 0;
            for (int id = 0; id < PARTITIONS; id++) {
                List<Integer> replicas = after.replicasOf(id);
                List<Integer> old = before.replicasOf(id);
                moved += (int) replicas.stream().filter(node -> !old.contains(node)).count();
            }
            assertThat(moved).isLessThanOrEqualTo(PARTITIONS * 3 / (nodes + 1));
        }
    }

    @Test
    void nodeFailure_spreadsItsLeadershipsOverAllOtherNodes() {
        ReplicaPlacement placement = ReplicaPlacement.of(PARTITIONS, 5, 3);
        Map<Integer, Integer> successors = new HashMap<>();
        for (int id = 0; id < PARTITIONS; id++) {
            List<Integer> replicas = placement.replicasOf(id);
            if (replicas.getFirst() == 2) {
                successors.merge(replicas.get(1), 1, Integer::sum);
            }
        }
        assertThat(successors).containsOnlyKeys(0, 1, 3, 4);
        assertThat(successors.values()).allMatch(count -> count > 30);
    }

    @Test
    void of_invalidNodeCountOrReplicationFactor_throws() {
        assertThatThrownBy(() -> ReplicaPlacement.of(32, 0, 1)).hasMessageContaining("node count");
        assertThatThrownBy(() -> ReplicaPlacement.of(32, 2, 3)).hasMessageContaining("1 to 2");
    }
}
