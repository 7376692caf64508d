package io.sierra.server.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.internal.remote.ReconnectingClient;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class RemoteStoreTest {
    private static RemoteServer addressOf(RealServer server) {
        return new RemoteServer(
                new HostAndPort("127.0.0.1", server.address().getPort()), Credentials.NONE, null);
    }

    @Test
    void cut_revealsTheServersTime() throws IOException {
        long before = System.currentTimeMillis();
        try (RealServer server = new RealServer();
                RemoteStore store = new RemoteStore(addressOf(server))) {
            assertThat(store.serverMillis().orElseThrow())
                    .isBetween(before - 1_000, System.currentTimeMillis() + 1_000);
        }
    }

    @Test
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

            try (RemoteStore store = new RemoteStore(addressOf(server))) {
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
