package io.sierra.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code dev/crash-test}: runs scenarios and prints a table of their results. */
@Command(
        name = "crash-test",
        description = "Injects faults into a real server and checks that it loses no data.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Exit codes: 0 all scenarios passed or were skipped, 1 one failed, 2 wrong usage.",
            "The seed determines a scenario's random choices, but not the server's timing, so a",
            "failure may take several runs with the same seed to reproduce."
        })
final class CrashTestMain implements Callable<Integer> {
    @Parameters(
            paramLabel = "SCENARIO",
            arity = "0..*",
            description = "Scenarios to run; all by default.")
    List<String> names = new ArrayList<>();

    @Option(names = "--list", description = "List the scenarios and what they need; run nothing.")
    boolean list;

    @Option(
            names = "--rounds",
            defaultValue = "25",
            description = "Number of faults in scenarios that repeat; default ${DEFAULT-VALUE}.")
    int rounds;

    @Option(
            names = "--nodes",
            defaultValue = "3",
            description = "Nodes per cluster, all with a replica; default ${DEFAULT-VALUE}.")
    int nodes;

    @Option(
            names = "--port",
            description = "First of the 200 ports that a cluster may use; free ones by default.")
    @Nullable Integer firstPort;

    @Option(names = "--seed", description = "Seed for random choices; random by default.")
    @Nullable Long seed;

    @Option(
            names = "--dir",
            description = "Directory for data and logs; a temporary one by default.")
    @Nullable Path directory;

    @Option(names = "--home", hidden = true, defaultValue = ".")
    Path home = Path.of(".");

    @Option(names = "--keep", description = "Keep data and logs even if all scenarios pass.")
    boolean keep;

    @Option(names = "--fail-on-skip", description = "Exit with 1 if a scenario is skipped.")
    boolean failsOnSkip;

    private CrashTestMain() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new CrashTestMain()).execute(arguments));
    }

    @Override
    public Integer call() throws IOException {
        List<Scenario> chosen = chosen();
        if (list) {
            chosen.forEach(CrashTestMain::describe);
            return 0;
        }
        Path work = directory == null ? Files.createTempDirectory("crash-test") : directory;
        ClusterOptions clusters = new ClusterOptions(nodes, firstPort);
        ScenarioRunner runner =
                new ScenarioRunner(home.toAbsolutePath().normalize(), work, clusters, System.out);
        long firstSeed = seed == null ? new Random().nextInt(1_000_000_000) : seed;
        List<ScenarioRunner.Result> results = new ArrayList<>();
        for (Scenario scenario : chosen) {
            results.add(runner.run(scenario, rounds, firstSeed, keep));
        }
        ScenarioRunner.print(results, System.out);
        if (!keep && results.stream().noneMatch(ScenarioRunner.Result::isFailure)) {
            DirectoryTreeUtils.delete(work);
        }
        boolean hasSkipped =
                results.stream()
                        .anyMatch(result -> result.outcome() == ScenarioRunner.Outcome.SKIPPED);
        boolean hasFailed = results.stream().anyMatch(ScenarioRunner.Result::isFailure);
        return hasFailed || (failsOnSkip && hasSkipped) ? 1 : 0;
    }

    private List<Scenario> chosen() {
        List<Scenario> chosen = new ArrayList<>();
        for (String name : names) {
            chosen.add(
                    ScenarioCatalog.ALL.stream()
                            .filter(scenario -> scenario.name().equals(name))
                            .findFirst()
                            .orElseThrow(() ->
                                    new CommandLine.ParameterException(
                                            new CommandLine(this),
                                            "there is no scenario '"
                                                    + name
                                                    + "'; --list shows them")));
        }
        return chosen.isEmpty() ? ScenarioCatalog.ALL : chosen;
    }

    private static void describe(Scenario scenario) {
        List<String> missing = scenario.missing();
        System.out.printf(
                "%-19s %s%s%n",
                scenario.name(),
                scenario.description(),
                missing.isEmpty()
                        ? ""
                        : " (unavailable: needs " + String.join(", ", missing) + ")");
    }
}
