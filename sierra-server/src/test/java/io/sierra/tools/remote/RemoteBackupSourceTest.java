package io.sierra.tools.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TcpProxy;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.transfer.RejectingProxy;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class RemoteBackupSourceTest {
    private static RemoteServer addressOf(RealServer server) {
        return new RemoteServer(
                new HostAndPort("127.0.0.1", server.address().getPort()), Credentials.NONE, null);
    }

    @Test
    void olderServer_isRejectedWithoutARetry(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("in.jsonl"), "");
        AtomicInteger checks = new AtomicInteger();
        try (RealServer server = new RealServer();
                RejectingProxy older =
                        new RejectingProxy(
                                server.address(),
                                words -> words.contains("INFO") && checks.incrementAndGet() > 0,
                                "+sierradb_version:0.9.0\r\n")) {
            for (CommandLineResult run :
                    List.of(
                            older.run(
                                    directory,
                                    "export",
                                    "--output=" + directory.resolve("out.jsonl")),
                            older.run(directory, "import", file.toString()),
                            older.run(directory, "backup", "target"))) {
                assertThat(run.exitCode()).isOne();
                assertThat(run.err())
                        .containsOnlyOnce(
                                "the server runs SierraDB 0.9.0, which is too old: upgrade the"
                                        + " server to 0.11.0 or later");
            }
            assertThat(checks).hasValue(3);
        }
    }

    @Test
    void reconnection_toAnotherStore_failsBeforeAnyCommand() throws IOException {
        try (RealServer own = new RealServer();
                RealServer other = new RealServer();
                TcpProxy proxy = TcpProxy.to(own.address());
                ReconnectingClient link =
                        new ReconnectingClient(
                                new RemoteServer(
                                        new HostAndPort("127.0.0.1", proxy.port()),
                                        Credentials.NONE,
                                        null),
                                Duration.ofSeconds(30))) {
            proxy.cut();
            link.call(List.of("EAPPEND", "a", "E"));

            proxy.redirect(other.address());
            proxy.cut();
            assertThatThrownBy(() -> link.call(List.of("EAPPEND", "a", "E")))
                    .isInstanceOf(CommandFailedException.class)
                    .hasMessageContainingAll(
                            proxy.address() + " leads to store ", "run the command again");
        }
    }

    @Test
    void cut_revealsTheServersTime() throws IOException {
        long before = System.currentTimeMillis();
        try (RealServer server = new RealServer();
                RemoteBackupSource store = new RemoteBackupSource(addressOf(server))) {
            assertThat(store.serverTimeMillis().orElseThrow())
                    .isBetween(before - 1_000, System.currentTimeMillis() + 1_000);
        }
    }

    @Test
    @SystemTest
    void backupAndExport_passManyExpiredEventsInSeveralRequests(@TempDir Path directory)
            throws IOException {
        int expired = 25_000;
        StoreOptions options =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(16 << 20);
        try (RealServer server = RealServer.with(options, directory.resolve("store"));
                ReconnectingClient link =
                        new ReconnectingClient(addressOf(server), Duration.ofSeconds(30))) {
            List<Object> batch =
                    new ArrayList<>(
                            List.of(
                                    "EMAPPEND",
                                    StreamId.of("old").defaultPartitionKey().toString()));
            Collections.nCopies(500, List.of("old", "E")).forEach(batch::addAll);
            link.callAll(Collections.nCopies(expired / 500, batch));
            link.call(List.of("EAPPEND", "kept", "Survivor"));
            link.call(List.of("ETRIM", "old", "ALL"));
            List<Long> sequences = new ArrayList<>();

            try (RemoteBackupSource store = new RemoteBackupSource(addressOf(server))) {
                store.read(0, 0, expired + 1, event -> sequences.add(event.sequence()));
                assertThat(link.call(List.of("INFO", "commandstats")).toString())
                        .contains("cmdstat_epscan:calls=3,");
                store.read(0, 0, expired, event -> sequences.add(event.sequence()));
            }
            assertThat(sequences).containsExactly((long) expired);

            link.call(List.of("CONFIG", "RESETSTAT"));
            Path file = directory.resolve("export.jsonl");
            CommandLineResult export =
                    CommandLineResult.of(
                            directory,
                            "export",
                            "--output=" + file,
                            "--address=127.0.0.1:" + server.address().getPort());
            assertThat(export.exitCode()).isZero();
            assertThat(file).content().containsOnlyOnce("Survivor");
            assertThat(link.call(List.of("INFO", "commandstats")).toString())
                    .containsPattern("cmdstat_epscan:calls=[3-9],");
        }
    }

    @Test
    void hangingCommand_failsAfterItsOwnTimeout_andLaterCommandsWork() throws IOException {
        try (RealServer server = new RealServer();
                ReconnectingClient link =
                        new ReconnectingClient(addressOf(server), Duration.ofSeconds(30))) {
            List<Object> hanging = List.of("XREAD", "BLOCK", 0, "STREAMS", "order-1", "$");

            assertThatThrownBy(() -> link.sendWithin(Duration.ofMillis(50), hanging))
                    .isInstanceOf(CommandFailedException.class)
                    .hasCauseInstanceOf(SocketTimeoutException.class);
            assertThat(link.sendWithin(Duration.ofSeconds(30), List.of("PING")))
                    .hasToString("PONG");
        }
    }
}
