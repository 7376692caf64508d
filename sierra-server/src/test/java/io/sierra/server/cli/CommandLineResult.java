package io.sierra.server.cli;

import io.sierra.server.config.HostEnvironment;
import io.sierra.tools.CommandFailedException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** Runs a command line in this process, and holds its exit code and its output without the log. */
public record CommandLineResult(int exitCode, String out, String err) {

    /** Runs a command that starts no server. */
    public static CommandLineResult of(Path home, String... arguments) {
        return of(home, Map.of(), arguments);
    }

    /** Runs a subcommand with {@code --dir}. */
    public static CommandLineResult onStore(
            Path home, String directory, String command, String... options) {
        return of(
                home,
                Stream.concat(Stream.of(command, "--dir", directory), Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Runs a command that starts no server, with the given environment variables. */
    public static CommandLineResult of(
            Path home, Map<String, String> environment, String... arguments) {
        ServerLauncher none =
                config -> {
                    throw new CommandFailedException(
                            "no server here: " + config.settings().directory());
                };
        return of(home, environment, none, new StopSignal(), arguments);
    }

    static CommandLineResult of(
            Path home,
            Map<String, String> environment,
            ServerLauncher launcher,
            StopSignal stopSignal,
            String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLineRunner program =
                new CommandLineRunner(
                        new HostEnvironment(environment, home, home, "Linux", 2),
                        launcher,
                        stopSignal,
                        new PrintWriter(out),
                        new PrintWriter(err));
        int exitCode = program.run(arguments);
        return new CommandLineResult(exitCode, out.toString(), err.toString());
    }
}
