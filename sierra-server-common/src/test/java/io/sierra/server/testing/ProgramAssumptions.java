package io.sierra.server.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Skips tests that need an external program which is not installed. */
public final class ProgramAssumptions {
    private ProgramAssumptions() {}

    /**
     * Skips the test with a message if the program is not installed.
     *
     * @param tested what remains untested, for the message
     */
    public static void assumeInstalled(String name, String tested) {
        boolean installed =
                Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, name)));
        assumeTrue(installed, tested + ": " + name + " is not on the PATH");
    }
}
