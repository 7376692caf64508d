package io.sierra.server.e2e;

import io.sierra.server.testing.ProgramAssumptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Runs the real {@code redis-cli} with scripted input. */
final class RedisCli {
    private RedisCli() {}

    static void assumeInstalled() {
        ProgramAssumptions.assumeInstalled("redis-cli", "commands through redis-cli");
    }

    static Process start(InetSocketAddress server, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("redis-cli", "--no-raw"));
        command.addAll(List.of("-h", "127.0.0.1", "-p", Integer.toString(server.getPort())));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    /** Runs the command lines, and returns the output formatted as for a terminal. */
    static String run(InetSocketAddress server, List<String> flags, List<String> lines)
            throws IOException, InterruptedException {
        Process process = start(server, flags.toArray(String[]::new));
        try (var in = process.getOutputStream()) {
            in.write((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        }
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return out;
    }
}
