package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
class ServerProcessTest {
    private static final String TIME = "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z ";

    @TempDir Path directory;

    @Test
    void start_printsOneLineAndStopsAtSigterm() throws Exception {
        try (ServerProcess server = ServerLauncher.start(directory)) {
            try (RespClient client = new RespClient(server.address())) {
                assertThat(client.call("EAPPEND", "s", "E", "PAYLOAD", "p")).startsWith("*12");
                assertThat(client.call("INFO")).contains("redis_version");
            }
            assertThat(server.log()).hasSize(1);
            assertThat(server.log().getFirst())
                    .matches(
                            TIME
                                    + "INFO  sierradb: ready to receive connections on"
                                    + " 127\\.0\\.0\\.1:\\d+: data in \\Q"
                                    + directory
                                    + "\\E, 32 partitions, sync always, started in \\d+ ms");

            assertThat(server.terminate()).isZero();
            assertThat(server.log()).hasSize(3);
            assertThat(server.log().get(1)).endsWith("received SIGTERM, stopping");
            assertThat(server.log().get(2)).endsWith("stopped");
        }
        try (ServerProcess server = ServerLauncher.start(directory);
                RespClient client = new RespClient(server.address())) {
            assertThat(client.call("ESVER", "s")).isEqualTo(":0\r\n");
            assertThat(server.log()).hasSize(1);
        }
    }

    @Test
    void start_wildcardAddress_isPrintedAsConfigured() throws Exception {
        try (ServerProcess server = ServerLauncher.startAt(directory, "0.0.0.0:0")) {
            assertThat(server.log().getFirst())
                    .contains(" on 0.0.0.0:" + server.address().getPort() + ":");
        }
    }

    @Test
    void start_portInUse_printsAOneLineError() throws Exception {
        try (ServerProcess server = ServerLauncher.start(directory.resolve("first"))) {
            String address = "127.0.0.1:" + server.address().getPort();

            assertFails(
                    "cannot listen on "
                            + address
                            + ": the address is already in use (network.client_address)",
                    "--dir",
                    directory.resolve("second").toString(),
                    "--client-address",
                    address);
        }
    }

    @Test
    void start_directoryInUse_printsAOneLineError() throws Exception {
        try (ServerProcess _ = ServerLauncher.start(directory)) {
            assertFails(
                    "cannot open the data directory " + directory,
                    "--dir",
                    directory.toString(),
                    "--client-address",
                    "127.0.0.1:0");
        }
    }

    private static void assertFails(String message, String... arguments) throws Exception {
        try (ServerProcess second = ServerLauncher.launch(arguments)) {
            assertThat(second.awaitExit()).as("%s", second.log()).isEqualTo(1);
            assertThat(second.log()).hasSize(1);
            assertThat(second.log().getFirst()).contains(message);
        }
    }
}
