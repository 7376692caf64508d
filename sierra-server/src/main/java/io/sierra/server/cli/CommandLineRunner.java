package io.sierra.server.cli;

import io.sierra.server.config.HostEnvironment;
import java.io.PrintWriter;

/** Runs a command line, bypassing picocli if the arguments just start the server. */
final class CommandLineRunner {
    // Equals picocli's ExitCode.OK, which is not referenced to avoid loading picocli.
    private static final int SUCCESS = 0;

    private final HostEnvironment host;
    private final RunServerCommand server;
    private final PrintWriter out;
    private final PrintWriter err;

    /** Creates a runner that prints results to {@code out}, progress and errors to {@code err}. */
    CommandLineRunner(
            HostEnvironment host,
            ServerLauncher launcher,
            StopSignal stopSignal,
            PrintWriter out,
            PrintWriter err) {
        this.host = host;
        this.server = new RunServerCommand(host, launcher, stopSignal);
        this.out = out;
        this.err = err;
    }

    int run(String... arguments) {
        ServerArguments start = ServerArguments.parse(arguments);
        if (start == null) {
            int exitCode =
                    CommandLineFactory.create(host, server, arguments)
                            .setOut(out)
                            .setErr(err)
                            .execute(arguments);
            out.flush();
            err.flush();
            return exitCode;
        }
        try {
            server.run(start);
            return SUCCESS;
        } catch (Exception e) {
            FailurePrinter.print(e, err);
            return SystemdNotifier.exitCodeOf(e, host.environment());
        }
    }
}
