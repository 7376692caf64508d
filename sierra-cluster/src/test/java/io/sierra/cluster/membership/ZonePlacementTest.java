package io.sierra.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.Topology.Step;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ZonePlacementTest {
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

    private static List<List<Integer>> table(int partitions, List<Step> steps) {
        ReplicaPlacement placement = ReplicaPlacement.of(partitions, new Topology(1, 0, steps));
        return IntStream.range(0, partitions).mapToObj(placement::replicasOf).toList();
    }

    private static long load(List<List<Integer>> table, int node) {
        return table.stream().filter(row -> row.contains(node)).count();
    }

    private static long moves(List<List<Integer>> before, List<List<Integer>> after) {
        return IntStream.range(0, before.size())
                .mapToLong(id ->
                        after.get(id).stream()
                                .filter(node -> !before.get(id).contains(node))
                                .count())
                .sum();
    }

    private static boolean fits(List<Integer> row, Step step, int limit) {
        List<String> zones = row.stream().map(node -> step.zones().get(node)).toList();
        return zones.stream().allMatch(zone -> Collections.frequency(zones, zone) <= limit);
    }

    @Test
    void noZoneHoldsAMajority_andReplicasAndLeadersAreBalanced() {
        for (int copies : List.of(3, 5)) {
            for (int partitions : List.of(1, 7, 32, 256)) {
                List<Step> steps = new ArrayList<>(List.of(Step.withoutZones(6, copies)));
                for (String zones :
                        List.of(
                                "abcabc",
                                "ab-abc",
                                "aaabbbccc",
                                "abcdabcd",
                                "-bcdabcde",
                                "aaaaabbc")) {
                    Step step = step(copies, zones);
                    steps.add(step);
                    List<List<Integer>> table = table(partitions, steps);

                    assertThat(table)
                            .allMatch(row ->
                                    Set.copyOf(row).size() == copies
                                            && fits(row, step, copies / 2));
                    step.zones()
                            .forEach((node, zone) -> {
                                int first = zones.indexOf(zone);
                                assertThat(load(table, node) - load(table, first))
                                        .isBetween(-1L, 1L);
                                long share = partitions / step.zones().size();
                                assertThat(
                                                table.stream()
                                                        .filter(row -> row.getFirst().equals(node))
                                                        .count())
                                        .isBetween(share, share + 1);
                            });
                }
            }
        }
    }

    @Test
    @SystemTest
    void anySequenceOfChanges_respectsTheZoneLimit() {
        RandomTestSeeds.from(0, TestScale.sampled(100, 1_000))
                .forEach(seed -> {
                    Random random = new Random(seed);
                    List<Step> steps =
                            new ArrayList<>(List.of(Step.withoutZones(random.nextInt(3, 10), 3)));
                    for (int i = 0; i < 5; i++) {
                        String zones =
                                random.ints(random.nextInt(1, 12), 0, random.nextInt(2, 7))
                                        .mapToObj(letter -> "-abcde".substring(letter, letter + 1))
                                        .collect(Collectors.joining("", "", "a"));
                        steps.add(
                                step(
                                        Math.min(
                                                random.nextInt(1, 6),
                                                zones.replace("-", "").length()),
                                        zones));
                    }
                    Step last = steps.getLast();

                    assertThat(table(random.nextInt(1, 40), steps))
                            .as("seed %d", seed)
                            .allMatch(row ->
                                    Set.copyOf(row).size() == last.replicationFactor()
                                            && fits(row, last, last.maxReplicasPerZone()));
                });
    }

    @Test
    void removal_movesOnlyTheReplicasOfTheRemovedNode() {
        for (String zones : List.of("abcabc", "abcabcabc", "       ")) {
            List<Step> steps =
                    List.of(
                            Step.withoutZones(zones.length(), 3),
                            step(3, zones),
                            step(3, "-" + zones.substring(1)));
            List<List<Integer>> before = table(1024, steps.subList(0, 2));

            assertThat(moves(before, table(1024, steps))).isEqualTo(load(before, 0));
        }
    }

    @Test
    void threeNodesThatAdoptZones_keepTheirPlacement() {
        Step plain = Step.withoutZones(3, 3);

        assertThat(table(32, List.of(plain, step(3, "abc")))).isEqualTo(table(32, List.of(plain)));
    }

    @Test
    @SystemTest
    void balanceAndMoves_equalTheBestOfAnExhaustiveSearch() {
        List<Step> steps = new ArrayList<>(List.of(Step.withoutZones(4, 3)));
        for (String zones :
                List.of("aabbcc", "abcda", "-bcdab", "aabb", "abcabc", "  -  ", "aaabcd")) {
            List<List<Integer>> before = table(4, steps);
            Step step = step(3, zones);
            steps.add(step);
            List<List<Integer>> rows =
                    IntStream.range(0, 64)
                            .mapToObj(bits ->
                                    step.zones().keySet().stream()
                                            .filter(node -> (bits & (1 << node)) != 0)
                                            .toList())
                            .distinct()
                            .filter(row ->
                                    row.size() == 3 && fits(row, step, step.maxReplicasPerZone()))
                            .toList();
            Stream<List<List<Integer>>> tables = Stream.of(List.of());
            for (int id = 0; id < before.size(); id++) {
                tables =
                        tables.flatMap(table ->
                                rows.stream()
                                        .map(row ->
                                                Stream.concat(table.stream(), Stream.of(row))
                                                        .toList()));
            }

            assertThat(tables.mapToLong(table -> score(before, table)).min())
                    .hasValue(score(before, table(4, steps)));
        }
    }

    private static long score(List<List<Integer>> before, List<List<Integer>> after) {
        return 100
                        * IntStream.range(0, 6)
                                .mapToLong(node -> load(after, node))
                                .map(load -> load * load)
                                .sum()
                + moves(before, after);
    }

    /** Nodes of different releases must compute the same placement. */
    @Test
    void placement_neverChanges() {
        List<Step> steps = List.of(Step.withoutZones(5, 3), step(3, "abcabc"), step(5, "a-cabcdb"));

        assertThat(table(32, steps).toString().hashCode()).isEqualTo(142_441_914);
    }
}
