package io.sierra.storage.testing;

import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs simulations from the command line; see {@link #USAGE}. */
public final class SimulationLauncher {
    private static final String USAGE =
            """
            usage: dev/simulate [--expiry | --cluster | --protocol | --transfer | --processors | --groups]
                                [--seeds FROM..TO | --for DURATION] [--threads N]
                   dev/simulate [--expiry | --cluster | --protocol | --transfer | --processors | --groups]
                                --seed N [--trace]

            Runs a store on a simulated disk that fails, fills up, corrupts data and loses power.
            Each seed is a different run.

              --expiry          also expire events, with backups, repairs and restores
              --cluster         instead, nodes that replicate partitions with such stores, through
                                the faults of disks, processes and a network
              --membership      only the part of --cluster with duplicate and foreign nodes
              --losses          only the part of --cluster with accepted losses
              --healing         only the part of --cluster with corrupt replicas
              --lost-files      only the part of --cluster with lost buckets and small files
              --clone           like --cluster, but nodes lose their disks and clone the others
              --protocol        instead, the replicas of one partition with logs in memory
              --transfer        instead, export and import between servers that trim and erase
              --processors      instead, instances of a Java processor that pause, fail and crash
              --groups          instead, a consumer group with deployments, outages and poison events
              --scale           instead, count the messages of 10, 30 and 100 nodes; has no seeds
              --seeds FROM..TO  these seeds, both included (default 0..9999)
              --for DURATION    random seeds for so long: 90s, 10m, 2h
              --threads N       seeds at a time (default: one for each processor)
              --seed N          this seed only
              --trace           print each step
            """;

    private static final int MOST_DESCRIBED = 20;
    private static final Duration PROGRESS_EVERY = Duration.ofSeconds(5);
    private static final Pattern RANGE = Pattern.compile("(-?\\d+)\\.\\.(-?\\d+)");
    private static final Pattern DURATION = Pattern.compile("(\\d+)([smh])");

    private final PrintStream out = System.out;
    private final String option;
    private final Simulation simulation;
    private long first;
    private long end = 10_000;
    private @Nullable Duration duration;
    private int threads = Runtime.getRuntime().availableProcessors();
    private @Nullable Long seed;
    private boolean trace;

    private SimulationLauncher(String option, Simulation simulation) {
        this.option = option;
        this.simulation = simulation;
    }

    /** Runs a simulation and exits. {@code option} selected it; empty for the default. */
    public static void run(String option, Simulation simulation, String... args) throws Exception {
        SimulationLauncher simulate = new SimulationLauncher(option, simulation);
        try {
            simulate.parse(args);
        } catch (IllegalArgumentException e) {
            System.err.println("simulate: " + e.getMessage() + "\n\n" + USAGE);
            System.exit(2);
        }
        System.exit(simulate.run() ? 0 : 1);
    }

    private void parse(String[] args) {
        for (int i = 0; i < args.length; i++) {
            switch (args[i]) {
                case "--seeds" -> parseRange(value(args, ++i));
                case "--for" -> parseDuration(value(args, ++i));
                case "--threads" -> threads = (int) number("--threads", value(args, ++i), 1, 1_024);
                case "--seed" ->
                        seed = number("--seed", value(args, ++i), Long.MIN_VALUE, Long.MAX_VALUE);
                case "--trace" -> trace = true;
                case "--help", "-h" -> {
                    out.print(USAGE);
                    System.exit(0);
                }
                default -> throw new IllegalArgumentException("unknown argument " + args[i]);
            }
        }
        if (trace && seed == null) {
            throw new IllegalArgumentException("--trace goes with --seed");
        }
    }

    private static String value(String[] args, int i) {
        if (i == args.length) {
            throw new IllegalArgumentException(args[i - 1] + " needs a value");
        }
        return args[i];
    }

    private static long number(String name, String text, long min, long max) {
        try {
            long number = Long.parseLong(text);
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException _) {
            // reported below
        }
        throw new IllegalArgumentException(
                "%s must be a number from %d to %d, not %s".formatted(name, min, max, text));
    }

    private void parseRange(String text) {
        Matcher matcher = RANGE.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("--seeds must be FROM..TO, not " + text);
        }
        first = number("--seeds", matcher.group(1), Long.MIN_VALUE, Long.MAX_VALUE - 1);
        end = number("--seeds", matcher.group(2), first, Long.MAX_VALUE - 1) + 1;
    }

    private void parseDuration(String text) {
        Matcher matcher = DURATION.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("--for must be like 90s, 10m or 2h, not " + text);
        }
        long amount = number("--for", matcher.group(1), 1, 1_000_000);
        duration =
                switch (matcher.group(2)) {
                    case "s" -> Duration.ofSeconds(amount);
                    case "m" -> Duration.ofMinutes(amount);
                    default -> Duration.ofHours(amount);
                };
        first = System.currentTimeMillis() << 20;
        end = Long.MAX_VALUE;
    }

    private boolean run() throws Exception {
        return seed == null ? runMany() : runOne(seed);
    }

    private boolean runOne(long only) {
        SimulationTrace to = trace ? SimulationTrace.to(out::println) : SimulationTrace.off();
        try {
            simulation.run(only, to);
        } catch (Exception | Error e) {
            e.printStackTrace(out);
            out.println("seed " + only + " fails");
            return false;
        }
        out.println("seed " + only + " is fine");
        return true;
    }

    private boolean runMany() throws InterruptedException {
        SimulationRun run = new SimulationRun(simulation, first, end);
        long start = System.nanoTime();
        Duration limit = duration;
        Thread progress = Thread.ofVirtual().start(() -> showProgress(run, start));
        run.run(
                threads,
                () -> limit != null && System.nanoTime() - start >= limit.toNanos(),
                this::printFailure);
        progress.interrupt();
        progress.join();
        printProgress(run, start);
        run.failures().forEach(failed -> out.println(replay(option, failed.seed())));
        return run.failures().isEmpty();
    }

    private void printFailure(SimulationRun.FailedSeed failed) {
        String problem = String.valueOf(failed.problem().getMessage()).strip();
        out.printf(
                "seed %d fails: %s%n%s%n", failed.seed(), problem, replay(option, failed.seed()));
    }

    /** Returns the command that replays a seed. */
    private static String replay(String option, long seed) {
        String chosen = option.isEmpty() ? "" : option + " ";
        return "  dev/simulate " + chosen + "--seed " + seed + " --trace";
    }

    /** Formats failures for a test's message, each with the command that replays it. */
    public static String describe(String option, List<SimulationRun.FailedSeed> failures) {
        return failures.stream()
                .limit(MOST_DESCRIBED)
                .map(failed -> replay(option, failed.seed()) + "\n" + failed.problem())
                .collect(Collectors.joining("\n", failures.size() + " seeds fail\n", ""));
    }

    private void showProgress(SimulationRun run, long start) {
        try {
            while (true) {
                Thread.sleep(PROGRESS_EVERY);
                printProgress(run, start);
            }
        } catch (InterruptedException _) {
            return; // all seeds are done
        }
    }

    private void printProgress(SimulationRun run, long start) {
        double seconds = (System.nanoTime() - start) / 1e9;
        out.printf(
                Locale.ROOT,
                "%,d seeds in %.0f s, %.0f/s, %d failed%n",
                run.done(),
                seconds,
                run.done() / seconds,
                run.failures().size());
    }
}
