package io.sierra.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.config.ServerConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The training workload for the CDS archive: starts a server, sends a mix of commands, stops the
 * server and repeats with the stored data. {@code bin/class-archive.sh} archives the loaded classes
 * to speed up startup.
 */
final class CdsTrainingRun implements ServerLauncher {
    /** Enough events in one bucket that shutdown seals the open segment. */
    private static final int EVENTS = 150;

    private static final int TIMEOUT_MILLIS = 10_000;
    private static final String PAYLOAD = "x".repeat(10_000);

    private final ServerLauncher server = new NodeLauncher();
    private final StopSignal stopSignal = new StopSignal();

    private CdsTrainingRun() {}

    /** Runs the workload in the data directory {@code arguments[0]}, which must not exist yet. */
    public static void main(String[] arguments) {
        Path directory = Path.of(arguments[0]);
        boolean succeeded = true;
        for (int start = 0; start < 2; start++) {
            succeeded &= new CdsTrainingRun().runOnce(directory);
        }
        System.exit(succeeded ? 0 : 1);
    }

    private boolean runOnce(Path directory) {
        String[] arguments = {
            "--dir", directory.toString(),
            "--client-address", "127.0.0.1:0",
            "--admin-address", "127.0.0.1:0"
        };
        return Main.run(this, stopSignal, arguments) == 0;
    }

    @Override
    public void prepare() {
        server.prepare();
    }

    @Override
    public RunningServer launch(ServerConfig config) {
        RunningServer running = server.launch(config);
        try {
            sendCommands(running.address());
        } catch (IOException e) {
            System.out.println("the server does not respond: " + e);
        }
        stopSignal.receive("the end of a training run");
        return running;
    }

    private static void sendCommands(InetSocketAddress address) throws IOException {
        List<String> commands = new ArrayList<>(List.of("PING", "HELLO 3"));
        for (int i = 0; i < EVENTS; i++) {
            commands.add("EAPPEND training Trained PAYLOAD " + PAYLOAD);
        }
        commands.addAll(
                List.of(
                        "ESCAN training 0 0",
                        "ESCAN training - +",
                        "EFEED COUNT 2 FORMAT JSON",
                        "EFEED STREAMPREFIX other- NAMES 1 Trained",
                        "ESVER training",
                        "EPSCAN 1 - + COUNT 1",
                        "EGET 00000000-0000-4000-8000-000000000000",
                        "INFO",
                        "QUIT"));
        try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            OutputStream out = socket.getOutputStream();
            for (String command : commands) {
                out.write((command + "\r\n").getBytes(UTF_8));
            }
            var _ = socket.getInputStream().readAllBytes();
        }
    }
}
