package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.testing.IntegrationTest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the TLS options of the network commands against a TLS-only server. */
@IntegrationTest
final class ServerOptionsTest {
    @TempDir static Path home;
    private static TestTlsIdentity identity;
    private static TestTlsIdentity client;
    private static LocalNode node;
    private static SierraServer server;

    @BeforeAll
    static void start() throws Exception {
        identity = TestTlsIdentity.create(home, "server");
        client = TestTlsIdentity.create(home, "client");
        node = LocalNode.open(NodeOptions.in(home.resolve("data")));
        TlsFiles files =
                new TlsFiles(identity.certificate(), identity.key(), null, client.certificate());
        server =
                TestServer.startOn(
                        node,
                        new TestServer.Settings().toOptions(),
                        AccessControlOptions.OPEN,
                        new TlsEndpoint(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                /* isOnly= */ true,
                                TlsContext.of(files)));
    }

    @AfterAll
    static void stop() {
        server.close();
        node.close();
    }

    private static CommandLineResult run(List<String> command, String... options) {
        List<String> arguments = new ArrayList<>(command);
        arguments.addAll(List.of("--address", "127.0.0.1:" + server.localAddress().getPort()));
        arguments.addAll(List.of(options));
        return CommandLineResult.of(home, arguments.toArray(String[]::new));
    }

    private static String runSuccessfully(String... command) {
        CommandLineResult run =
                run(
                        List.of(command),
                        "--tls",
                        "--cacert",
                        identity.certificate().toString(),
                        "--cert",
                        client.certificate().toString(),
                        "--key",
                        client.key().toString());
        assertThat(run.exitCode()).as("%s: %s", List.of(command), run.err()).isZero();
        return run.out();
    }

    @Test
    void allNetworkCommands_workOverTls() throws Exception {
        Path file = home.resolve("events.jsonl");
        Files.writeString(file, "{\"stream\":\"s\",\"name\":\"E\"}\n".repeat(3));

        assertThat(runSuccessfully("import", file.toString())).contains("3 new");
        runSuccessfully("export", "-o", home.resolve("out.jsonl").toString());
        assertThat(home.resolve("out.jsonl")).content().hasLineCount(3);
        assertThat(runSuccessfully("backup", home.resolve("target").toString()))
                .contains(": 3 events in");
        assertThat(runSuccessfully("backup", "target", "--take-over")).contains("recovery point");
        assertThat(runSuccessfully("cluster", "status")).contains("is not part of a cluster");
    }

    private static String errorOf(String... options) {
        CommandLineResult run = run(List.of("cluster", "status"), options);
        assertThat(run.exitCode()).isNotZero();
        return run.err();
    }

    @Test
    void tlsMisconfiguration_isExplained() {
        String trusted = identity.certificate().toString();
        assertThat(errorOf()).contains("--tls");
        assertThat(errorOf("--tls")).contains("not signed by a trusted authority", "--cacert");
        assertThat(errorOf("--cacert", trusted)).contains("certificate");
        assertThat(errorOf("--cacert", home.resolve("none").toString()))
                .contains("--cacert = " + home.resolve("none") + ": no such file");
        assertThat(errorOf("--tls", "--key", client.key().toString())).contains("--cert");
        assertThat(
                        errorOf(
                                "--cert",
                                client.certificate().toString(),
                                "--key",
                                identity.key().toString()))
                .contains("does not match the certificate");
    }
}
