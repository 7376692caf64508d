package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.server.cli.ServerLauncher.RunningServer;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.config.Host;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.Settings;
import io.sierra.server.config.SettingsLoader;
import io.sierra.server.testing.RespClient;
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

/** The admin port keeps no server from starting, unless somebody has asked for it. */
final class AdminPortTest {
    private static final int TO_ADMIN_PORT = 10_000;

    @TempDir Path directory;

    private Settings settings(Map<String, String> flags) throws Exception {
        Map<String, String> environment = new HashMap<>();
        environment.put("SIERRA_DIR", directory.resolve("store").toString());
        environment.put("SIERRA_SEGMENT_SIZE_BYTES", "128KB");
        Host host = new Host(environment, directory, directory, "Linux", 2);
        return SettingsLoader.load(host, null, flags).settings();
    }

    /** Servers on one machine, started as in docs/operate/cluster.md. */
    @Test
    void serversOfOneMachine_getPortsThatNoneOfThemWants() throws Exception {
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
    void defaultPort_servesBesideTheClients_orTheServerDoesWithout() throws Exception {
        int port = portWithFreeAdminPort();
        Settings settings = settings(Map.of("network.client_address", "127.0.0.1:" + port));

        try (RunningServer server = Launches.launch(settings)) {
            assertAnswers(server);
            assertThat(get(port + TO_ADMIN_PORT)).startsWith("HTTP/1.1 200 OK");
        }
        try (ServerSocket _ =
                        new ServerSocket(
                                port + TO_ADMIN_PORT, 1, InetAddress.getLoopbackAddress());
                RunningServer server = Launches.launch(settings)) {
            assertAnswers(server);
        }
    }

    @Test
    void chosenPortThatIsTaken_isAnError_andMakesNoStore() throws Exception {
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
                    .isThrownBy(() -> Launches.launch(settings))
                    .withMessage(
                            "cannot listen on %s: the address is already in use"
                                    + " (network.admin_address)",
                            address);
            assertThat(directory.resolve("store")).doesNotExist();
        }
    }

    @Test
    void off_opensNothing() throws Exception {
        int port = portWithFreeAdminPort();
        Settings settings =
                settings(
                        Map.of(
                                "network.client_address",
                                "127.0.0.1:" + port,
                                "network.admin_address",
                                "off"));

        try (RunningServer server = Launches.launch(settings)) {
            assertAnswers(server);
            assertThatExceptionOfType(IOException.class)
                    .isThrownBy(() -> get(port + TO_ADMIN_PORT));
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

    /** A port below those the system assigns. */
    private static int portWithFreeAdminPort() throws IOException {
        for (int port = 11_000; port < 17_000; port++) {
            if (isFree(port) && isFree(port + TO_ADMIN_PORT)) {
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
