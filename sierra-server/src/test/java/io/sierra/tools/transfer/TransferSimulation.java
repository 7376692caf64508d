package io.sierra.tools.transfer;

import io.sierra.storage.testing.SimulationLauncher;
import io.sierra.storage.testing.SimulationTrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Runs export and import against real servers that trim, delete, erase and compact. The seed
 * determines the steps, but not the moments at which background compaction finishes.
 */
public final class TransferSimulation {
    static final String OPTION = "--transfer";

    private TransferSimulation() {}

    public static void main(String[] args) throws Exception {
        String[] rest = Stream.of(args).filter(arg -> !arg.equals(OPTION)).toArray(String[]::new);
        SimulationLauncher.run(OPTION, TransferSimulation::run, rest);
    }

    static void run(long seed, SimulationTrace trace) throws IOException {
        Path directory = Files.createTempDirectory("sierra-transfer");
        try {
            SplittableRandom random = new SplittableRandom(seed);
            boolean compacts = random.nextInt(4) > 0;
            try (TransferServerFixture target =
                    new TransferServerFixture(directory.resolve("target"), compacts)) {
                if (seed % 2 == 0) {
                    new RepeatedImportScenario(random, trace, directory, target, compacts).run();
                } else {
                    try (TransferServerFixture source =
                            new TransferServerFixture(directory.resolve("source"), compacts)) {
                        new StoreMigrationScenario(
                                        random, trace, directory, source, target, compacts)
                                .run();
                    }
                }
            }
        } finally {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
