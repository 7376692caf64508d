package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.server.cli.ServerLauncher.RunningServer;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.Settings;
import io.sierra.server.config.SettingsLoader;
import io.sierra.server.testing.RespClient;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An unavailable admin port prevents startup only if it was configured explicitly. */
final class AdminListenerLauncherTest {
    private static final int ADMIN_PORT_OFFSET = 10_000;

    @TempDir Path directory;

    private Settings settings(Map<String, String> flags) throws Exception {
        Map<String, String> environment = new HashMap<>();
        environment.put("SIERRA_DIR", directory.resolve("store").toString());
        environment.put("SIERRA_SEGMENT_SIZE_BYTES", "128KB");
        HostEnvironment host = new HostEnvironment(environment, directory, directory, "Linux", 2);
        return SettingsLoader.load(host, null, flags).settings();
    }

    /** The nodes are configured as in docs/operate/cluster.md. */
    @Test
    void nodesOnOneMachine_getDistinctDefaultPorts() throws Exception {
        Set<Integer> ports = new HashSet<>();
        for (int node = 0; node < 3; node++) {
            Settings settings =
                    settings(
                            Map.of(
                                    "node.count", "3",
                                    "node.index", "" + node,
                                    "network.client_address", "0.0.0.0:" + (9090 + node)));
            HostAndPort admin = Objects.requireNonNull(settings.admin().address());
            assertThat(admin.host()).isEqualTo("127.0.0.1");
            ports.add(settings.network().clientAddress().port());
            ports.add(Objects.requireNonNull(settings.cluster()).address().port());
            ports.add(admin.port());
        }
        assertThat(ports).hasSize(9);
    }

    @Test
    void defaultPort_isOpenedIfFree_andSkippedIfInUse() throws Exception {
        int port = portWithFreeAdminPort();
        Settings settings = settings(Map.of("network.client_address", "127.0.0.1:" + port));

        try (RunningServer server = TestLauncher.launch(settings)) {
            assertAnswers(server);
            assertThat(get(port + ADMIN_PORT_OFFSET)).startsWith("HTTP/1.1 200 OK");
        }
        try (ServerSocket _ =
                        new ServerSocket(
                                port + ADMIN_PORT_OFFSET, 1, InetAddress.getLoopbackAddress());
                RunningServer server = TestLauncher.launch(settings)) {
            assertAnswers(server);
        }
    }

    @Test
    void configuredPortInUse_failsStartup_andCreatesNoStore() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + other.getLocalPort();
            Settings settings =
                    settings(
                            Map.of(
                                    "network.client_address",
                                    "127.0.0.1:0",
                                    "network.admin_address",
                                    address));

            assertThatExceptionOfType(CommandFailedException.class)
                    .isThrownBy(() -> TestLauncher.launch(settings))
                    .withMessage(
                            "cannot listen on %s: the address is already in use"
                                    + " (network.admin_address)",
                            address);
            assertThat(directory.resolve("store")).doesNotExist();
        }
    }

    @Test
    void addressOff_opensNoAdminPort() throws Exception {
        int port = portWithFreeAdminPort();
        Settings settings =
                settings(
                        Map.of(
                                "network.client_address",
                                "127.0.0.1:" + port,
                                "network.admin_address",
                                "off"));

        try (RunningServer server = TestLauncher.launch(settings)) {
            assertAnswers(server);
            assertThatExceptionOfType(IOException.class)
                    .isThrownBy(() -> get(port + ADMIN_PORT_OFFSET));
        }
    }

    private static void assertAnswers(RunningServer server) throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    private static String get(int port) throws IOException {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(20_000);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            socket.getOutputStream()
                    .write(
                            "GET /health/ready HTTP/1.0\r\n\r\n"
                                    .getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    /** Finds a free client port below the ephemeral range whose default admin port is also free. */
    private static int portWithFreeAdminPort() throws IOException {
        for (int port = 11_000; port < 17_000; port++) {
            if (isFree(port) && isFree(port + ADMIN_PORT_OFFSET)) {
                return port;
            }
        }
        throw new IOException("no free ports");
    }

    private static boolean isFree(int port) {
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
