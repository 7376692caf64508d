package io.sierra.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.Topology.Step;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@IntegrationTest
final class CellPlacementTest {
    private static final int MAX_NODES = 12;
    private static final int PARTITIONS = 1_024;

    /** Creates a step from one zone letter per node index; a hyphen is a removed node. */
    private static Step step(int copies, String letters) {
        SortedMap<Integer, String> zones = new TreeMap<>();
        for (int node = 0; node < letters.length(); node++) {
            if (letters.charAt(node) != '-') {
                zones.put(node, letters.substring(node, node + 1).strip());
            }
        }
        return new Step(copies, zones);
    }

    /** Returns steps with three replicas and cells, each derived from the step before. */
    private static List<Step> history(String... zones) {
        List<Step> steps = new ArrayList<>();
        for (String letters : zones) {
            steps.add(divided(step(3, letters), steps));
        }
        return steps;
    }

    private static Step divided(Step step, List<Step> before) {
        return step.withCells(
                CellDivision.divide(
                        step, before.isEmpty() ? List.of() : before.getLast().effectiveCells()));
    }

    private static String plain(int nodeCount) {
        return " ".repeat(nodeCount);
    }

    private static List<List<Integer>> table(int partitions, List<Step> steps) {
        ReplicaPlacement placement = ReplicaPlacement.of(partitions, new Topology(1, 0, steps));
        return IntStream.range(0, partitions).mapToObj(placement::replicasOf).toList();
    }

    private static long movesOfLastStep(List<Step> steps) {
        List<List<Integer>> before = table(PARTITIONS, steps.subList(0, steps.size() - 1));
        List<List<Integer>> after = table(PARTITIONS, steps);
        return IntStream.range(0, PARTITIONS)
                .mapToLong(id ->
                        after.get(id).stream()
                                .filter(node -> !before.get(id).contains(node))
                                .count())
                .sum();
    }

    private static void assertValid(int partitions, List<Step> steps) {
        Step step = steps.getLast();
        List<List<Integer>> cells = step.cells();
        int copies = step.replicationFactor();
        assertThat(cells.stream().flatMap(List::stream).sorted())
                .as("%s", steps)
                .containsExactlyElementsOf(step.zones().keySet());
        assertThat(cells).hasSize(step.zones().size() / copies);
        assertThat(cells.subList(0, cells.size() - 1)).allMatch(cell -> cell.size() == copies);

        List<List<Integer>> table = table(partitions, steps);
        int limit = step.maxReplicasPerZone();
        assertThat(table)
                .as("%s", steps)
                .allMatch(row -> Set.copyOf(row).size() == copies)
                .allMatch(row -> cells.stream().anyMatch(cell -> cell.containsAll(row)))
                .allMatch(row -> mostInOneZone(row, step) <= limit);
        int nodeCount = step.zones().size();
        assertThat(step.zones().keySet())
                .extracting(node ->
                        (int) table.stream().filter(row -> row.getFirst().equals(node)).count())
                .as("leaders of %d partitions after %s", partitions, steps)
                .isSubsetOf(partitions / nodeCount, Math.ceilDiv(partitions, nodeCount));
    }

    private static int mostInOneZone(List<Integer> nodes, Step step) {
        List<String> zones = nodes.stream().map(node -> step.zones().get(node)).toList();
        return zones.stream().mapToInt(zone -> Collections.frequency(zones, zone)).max().orElse(0);
    }

    @Test
    void spareNodes_joinTheLastCell() {
        assertThat(history(plain(8)).getLast().cells())
                .containsExactly(List.of(0, 1, 2), List.of(3, 4, 5, 6, 7));
    }

    @Test
    void eachCell_takesANodeFromEveryZone() {
        assertThat(history("aaabbbccc").getLast().cells())
                .containsExactly(List.of(0, 3, 6), List.of(1, 4, 7), List.of(2, 5, 8));
    }

    @Test
    void newCluster_ofAnySize_keepsEachPartitionInOneCell_andBalancesTheLeaders() {
        for (int nodes = 2; nodes <= MAX_NODES; nodes++) {
            for (int copies = 2; copies <= Math.min(nodes, 5); copies++) {
                for (String zones : List.of(plain(nodes), "abc".repeat(4).substring(0, nodes))) {
                    Step step = step(copies, zones);
                    for (int partitions : List.of(1, 7, 100)) {
                        assertValid(partitions, List.of(divided(step, List.of())));
                    }
                }
            }
        }
    }

    @Test
    @SystemTest
    void anySequenceOfChanges_keepsThePlacementValid() {
        RandomTestSeeds.from(0, 100)
                .forEach(seed -> {
                    Random random = new Random(seed);
                    int partitions = random.nextInt(1, 70);
                    List<Step> steps =
                            new ArrayList<>(
                                    List.of(
                                            Step.withoutZones(
                                                    random.nextInt(3, MAX_NODES + 1), 3)));
                    for (int change = 0; change < 6; change++) {
                        Step step = randomStep(random);
                        if (CellDivision.obstacleIn(step) == null) {
                            steps.add(divided(step, steps));
                            assertValid(partitions, steps);
                        } else {
                            steps.add(step);
                        }
                    }
                });
    }

    private static Step randomStep(Random random) {
        List<Integer> nodes = new ArrayList<>(IntStream.range(0, MAX_NODES).boxed().toList());
        Collections.shuffle(nodes, random);
        int zoneCount = random.nextInt(1, 6);
        SortedMap<Integer, String> zones = new TreeMap<>();
        for (int node : nodes.subList(0, random.nextInt(1, MAX_NODES + 1))) {
            zones.put(node, zoneCount == 1 ? "" : "zone-" + random.nextInt(zoneCount));
        }
        return new Step(Math.min(zones.size(), random.nextInt(1, 6)), zones);
    }

    @Test
    void threeZones_permitCells_exactlyIfEachZoneHasANodeForEveryCell() {
        for (int a = 1; a <= MAX_NODES; a++) {
            for (int b = 1; a + b < MAX_NODES; b++) {
                for (int c = 1; a + b + c <= MAX_NODES; c++) {
                    Step step = step(3, "a".repeat(a) + "b".repeat(b) + "c".repeat(c));
                    if (Math.min(a, Math.min(b, c)) >= step.cellCount()) {
                        assertThat(CellDivision.obstacleIn(step)).isNull();
                        assertValid(24, List.of(divided(step, List.of())));
                    } else {
                        assertThat(CellDivision.obstacleIn(step)).contains("the zones differ");
                    }
                }
            }
        }
    }

    @Test
    void newAndGrownClusters_useEveryBucketEvenly() {
        for (List<Step> steps : List.of(history(plain(9)), history(plain(9), plain(12)))) {
            List<List<Integer>> table = table(PARTITIONS, steps);
            for (int buckets = 2; buckets <= 16; buckets++) {
                for (int node : steps.getLast().zones().keySet()) {
                    assertThat(bucketSpread(table, node, buckets)).isLessThanOrEqualTo(3);
                }
            }
        }
    }

    /** Returns the difference between the most and the fewest replicas in a bucket of a node. */
    private static int bucketSpread(List<List<Integer>> table, int node, int buckets) {
        int[] counts = new int[buckets];
        IntStream.range(0, table.size())
                .filter(id -> table.get(id).contains(node))
                .forEach(id -> counts[id % buckets]++);
        return IntStream.of(counts).max().orElseThrow() - IntStream.of(counts).min().orElseThrow();
    }

    @Test
    void growthByWholeCells_movesOnlyTheShareOfTheNewNodes() {
        for (int before = 3; before < MAX_NODES; before += 3) {
            assertThat(movesOfLastStep(history(plain(before), plain(MAX_NODES))))
                    .isEqualTo(3L * PARTITIONS * (MAX_NODES - before) / MAX_NODES);
        }
    }

    @Test
    void removal_leavesTheOtherCellsTogether() {
        assertThat(history(plain(9), "    -    ").getLast().cells())
                .containsExactly(List.of(0, 1, 2), List.of(3, 5, 6, 7, 8));
        assertThat(history(plain(10), " -        ").getLast().cells())
                .containsExactly(List.of(0, 2, 9), List.of(3, 4, 5), List.of(6, 7, 8));
    }

    @Test
    @SystemTest
    void moveIntoCells_copiesHardlyMoreThanTheLowerBound_andKeepsBucketsEven() {
        for (int nodes : List.of(6, 9, 12)) {
            Step scattered = Step.withoutZones(nodes, 3);
            List<Step> steps = List.of(scattered, divided(scattered, List.of()));
            long lowerBound =
                    table(PARTITIONS, List.of(scattered)).stream()
                            .mapToLong(row -> 3 - mostInOneCell(row, steps.getLast()))
                            .sum();

            assertValid(PARTITIONS, steps);
            assertThat(movesOfLastStep(steps)).isBetween(lowerBound, lowerBound * 103 / 100);
            assertThat(bucketSpread(table(PARTITIONS, steps), 0, 4))
                    .isLessThan(PARTITIONS * 3 / nodes / 4 / 4);
        }
    }

    private static long mostInOneCell(List<Integer> nodes, Step step) {
        return step.cells().stream()
                .mapToLong(cell -> nodes.stream().filter(cell::contains).count())
                .max()
                .orElseThrow();
    }

    @Test
    void recordingASingleCell_movesNothing() {
        for (int nodes = 3; nodes <= 5; nodes++) {
            Step small = Step.withoutZones(nodes, 3);

            assertThat(movesOfLastStep(List.of(small, divided(small, List.of())))).isZero();
        }
    }

    /** Nodes of different releases must compute the same placement. */
    @Test
    void placement_neverChanges() {
        List<Step> moved = new ArrayList<>(List.of(Step.withoutZones(9, 3)));
        moved.addAll(history(plain(9), "abcabcabcab", "a-cabcabc"));

        assertThat(List.of(table(256, history(plain(10))), table(256, moved)).toString().hashCode())
                .isEqualTo(-451_583_892);
    }
}
