package io.sierra.tools.cluster;

import static io.sierra.tools.cluster.OperatedCluster.commandIn;
import static io.sierra.tools.cluster.OperatedCluster.find;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** An operator who executes the numbered steps of {@code cluster status}, and nothing else. */
final class AdviceFollower {
    private static final int MAX_ROUNDS = 10;
    private static final String STEP = "  \\d+\\. .*";
    private static final String RECOVER_FIRST = "Run `sierradb cluster recover-partitions` against";

    private static final String RECOVER_ON_SURVIVOR = "recover-partitions` on a surviving node";

    private final CorruptedCluster cluster;
    private final OperatedCluster operated;
    private final Path home;
    private final Set<Integer> stopped = new TreeSet<>();
    private final Map<Integer, Path> oldData = new HashMap<>();
    private final List<String> exported = new ArrayList<>();

    AdviceFollower(CorruptedCluster cluster, Path home) {
        this.cluster = cluster;
        this.operated = cluster.operated;
        this.home = home;
    }

    /** Follows the advice until none is left. Returns the reports that had steps. */
    List<String> follow() throws Exception {
        List<String> reports = new ArrayList<>();
        for (String report = awaitReport(); hasSteps(report); report = awaitReport()) {
            reports.add(report);
            assertThat(reports).hasSizeLessThan(MAX_ROUNDS);
            if (report.contains(RECOVER_FIRST)) {
                String advice = report.substring(report.indexOf(RECOVER_FIRST));
                operated.awaitOutput(
                        nodesIn(advice)[0], commandIn(advice) + " --yes", 1, "recovered");
            }
            if (report.contains(RECOVER_ON_SURVIVOR)) {
                int survivor =
                        IntStream.of(cluster.allNodes())
                                .filter(node -> !oldData.containsKey(node))
                                .findFirst()
                                .orElseThrow();
                operated.succeed(survivor, "cluster recover-partitions --yes");
            }
            for (String step : report.lines().filter(line -> line.matches(STEP)).toList()) {
                execute(step.substring(step.indexOf('.') + 2));
            }
        }
        importExported();
        return reports;
    }

    private String awaitReport() throws Exception {
        return OperatedCluster.poll(
                        () -> operated.run(0, "cluster status"),
                        status ->
                                hasSteps(status.out())
                                        || OperatedCluster.isHealthy(status, cluster.nodeCount))
                .out();
    }

    private static boolean hasSteps(String report) {
        return report.contains(RECOVER_FIRST)
                || report.contains(RECOVER_ON_SURVIVOR)
                || report.lines().anyMatch(line -> line.matches(STEP));
    }

    private void execute(String step) throws Exception {
        switch (step.substring(0, step.indexOf(' '))) {
            case "Stop" -> {
                for (int node : nodesIn(step)) {
                    operated.stop(node);
                    stopped.add(node);
                    if (step.contains("move the data directory aside")) {
                        oldData.put(node, operated.moveAway(node));
                    }
                }
            }
            case "Export" -> {
                String command =
                        find(commandIn(step), "(.*) > ")
                                .group(1)
                                .replace("OLD", String.valueOf(oldData.get(nodesIn(step)[0])));
                operated.runLocally(command).out().lines().forEach(exported::add);
            }
            case "Run" -> run(step);
            case "Start" -> {
                cluster.start(nodesIn(step));
                stopped.clear();
            }
            case "Repeat", "Once" -> {}
            default -> throw new AssertionError("unknown step: " + step);
        }
    }

    private void run(String step) throws Exception {
        if (step.contains("on each of these nodes")) {
            for (int node : stopped) {
                CommandLineResult result = cluster.runOnData(node, commandIn(step));
                assertThat(result.exitCode()).as("%s", result).isZero();
            }
        } else {
            operated.succeed(nodesIn(step)[0], commandIn(step) + " --yes");
        }
    }

    private static int[] nodesIn(String step) {
        return Stream.of(find(step, "node (\\d+(, \\d+)*)").group(1).split(", ", -1))
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    /** Merges and imports the exported events, as the manual describes. */
    private void importExported() throws Exception {
        if (!exported.isEmpty()) {
            List<String> merged =
                    exported.stream()
                            .distinct()
                            .sorted(Comparator.comparingLong(AdviceFollower::sequenceOf))
                            .toList();
            Path file = Files.write(home.resolve("merged.jsonl"), merged);
            CommandLineResult result = operated.run(0, "import --ignore-versions " + file);
            assertThat(result.exitCode()).as("%s", result).isZero();
        }
    }

    private static long sequenceOf(String line) {
        return Long.parseLong(find(line, "\"partition_sequence\":(\\d+)").group(1));
    }
}
