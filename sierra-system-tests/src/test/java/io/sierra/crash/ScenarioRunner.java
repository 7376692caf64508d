package io.sierra.crash;

import io.sierra.storage.SegmentCodec;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.opentest4j.TestAbortedException;

final class ScenarioRunner {
    private final Path home;
    private final Path work;
    private final ClusterOptions clusters;
    private final PrintStream out;

    /**
     * Creates a runner.
     *
     * @param home the project's directory
     * @param work parent of the scenarios' directories
     */
    ScenarioRunner(Path home, Path work, ClusterOptions clusters, PrintStream out) {
        this.home = home;
        this.work = work;
        this.clusters = clusters;
        this.out = out;
    }

    enum Outcome {
        PASSED,
        SKIPPED,
        FAILED
    }

    record Result(String name, Outcome outcome, long millis, String details) {
        boolean isFailure() {
            return outcome == Outcome.FAILED;
        }
    }

    /** Runs a scenario. Its data is deleted unless it fails or {@code keep} is set. */
    Result run(Scenario scenario, int rounds, long seed, boolean keep) throws IOException {
        List<String> missing = scenario.missing();
        if (!missing.isEmpty()) {
            return skipped(scenario, "needs " + String.join(", ", missing));
        }
        String replay =
                "dev/crash-test --seed %d --rounds %d%s %s"
                        .formatted(seed, rounds, clusters.asFlags(), scenario.name());
        out.println("=== " + scenario.name() + ": " + replay);
        Path directory = work.resolve(scenario.name());
        DirectoryTreeUtils.delete(directory);
        Files.createDirectories(directory);
        ScenarioContext run =
                new ScenarioContext(
                        home, directory, rounds, clusters, seed + scenario.name().hashCode(), out);
        run.setCodec(seed % 2 == 0 ? SegmentCodec.NONE : SegmentCodec.ZSTD);
        long start = System.nanoTime();
        Outcome outcome = Outcome.FAILED;
        String details;
        try {
            scenario.body().run(run);
            outcome = Outcome.PASSED;
            details = counts(run);
        } catch (TestAbortedException e) {
            return skipped(scenario, String.valueOf(e.getMessage()));
        } catch (InvariantViolation e) {
            details = String.valueOf(e.getMessage());
        } catch (IOException | RuntimeException e) {
            details = e.toString();
            e.printStackTrace(out);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            details = e.toString();
        }
        if (outcome == Outcome.FAILED) {
            out.println("FAILED: " + details + "\n    data and logs: " + directory);
            out.println("    again: " + replay);
        } else if (!keep) {
            DirectoryTreeUtils.delete(directory);
        }
        long millis = (System.nanoTime() - start) / 1_000_000;
        return new Result(scenario.name(), outcome, millis, details);
    }

    private Result skipped(Scenario scenario, String reason) {
        out.println("SKIPPED: " + scenario.name() + ": " + reason);
        return new Result(scenario.name(), Outcome.SKIPPED, 0, reason);
    }

    private static String counts(ScenarioContext run) {
        return run.counts().entrySet().stream()
                .map(count -> count.getValue() + " " + count.getKey())
                .collect(Collectors.joining(", "));
    }

    static void print(List<Result> results, PrintStream out) {
        out.printf("%n%-19s %-8s %8s  %s%n", "scenario", "result", "seconds", "");
        for (Result result : results) {
            out.printf(
                    "%-19s %-8s %8.1f  %s%n",
                    result.name(),
                    result.outcome(),
                    result.millis() / 1e3,
                    result.details().lines().findFirst().orElse(""));
        }
    }
}
