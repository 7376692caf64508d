package io.sierra.server.cli;

import io.sierra.server.config.HostEnvironment;
import java.io.PrintWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Entry point of {@code bin/sierradb}. */
public final class Main {
    private Main() {}

    /** Runs the command line and exits with its exit code. */
    public static void main(String[] arguments) {
        // Must come first: if the open file limit is too low, no other class can be loaded.
        exitIf(OpenFileLimit.ofThisProcess().problem());
        exitIf(
                LocaleEncoding.ofThisProcess()
                        .problem(arguments, System.getenv(), System.getProperty("user.dir", "")));
        // Format numbers in replies, reports and logs independently of the user's locale.
        Locale.setDefault(Locale.ROOT);
        DnsCacheSettings.shorten();
        NodeLauncher launcher = new NodeLauncher(); // initializes logging before anything logs
        RuntimeLogSettings.useBuffer();
        StopSignal stopSignal = new StopSignal();
        int exitCode = run(launcher, stopSignal, arguments);
        System.exit(exitCode == 0 ? stopSignal.exitCode() : exitCode);
    }

    private static void exitIf(@Nullable String problem) {
        if (problem != null) {
            System.err.println("sierradb: " + problem);
            System.exit(1);
        }
    }

    static int run(ServerLauncher launcher, StopSignal stopSignal, String... arguments) {
        return new CommandLineRunner(
                        HostEnvironment.current(),
                        launcher,
                        stopSignal,
                        new PrintWriter(System.out, true, System.out.charset()),
                        new PrintWriter(System.err, true, System.err.charset()))
                .run(arguments);
    }
}
