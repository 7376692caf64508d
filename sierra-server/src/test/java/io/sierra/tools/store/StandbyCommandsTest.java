package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code restore --prepare} and the promotion, with a directory as the target. */
@IntegrationTest
final class StandbyCommandsTest {
    private static final String PREPARE =
            "restore target --dir größe\"客户 --prepare --metrics-file standby.prom";

    private static final String PAYLOAD = "x".repeat(30_000);

    @TempDir private Path home;

    private CommandLineResult run(String line) {
        return CommandLineResult.of(home, line.split(" ", -1));
    }

    private String succeed(String line) {
        CommandLineResult result = run(line);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private long metric(String name) throws IOException {
        String series = "sierradb_standby_%s{directory=\"%s/größe\\\"客户\"} ".formatted(name, home);
        return Files.readAllLines(home.resolve("standby.prom")).stream()
                .filter(line -> line.startsWith(series))
                .mapToLong(line -> Long.parseLong(line.substring(series.length())))
                .findFirst()
                .orElseThrow();
    }

    private static void appendOrders(RespClient client, int first, int end) throws IOException {
        for (int i = first; i < end; i++) {
            client.call("EAPPEND", "order-" + i, "Placed", PAYLOAD);
        }
    }

    private String export(String directory) throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve(directory));
                RespClient client = new RespClient(server.address())) {
            succeed(
                    "export -o %s.jsonl --address 127.0.0.1:%d"
                            .formatted(home.resolve(directory), server.address().getPort()));
            List<String> lines =
                    new ArrayList<>(Files.readAllLines(home.resolve(directory + ".jsonl")));
            lines.add(client.call("ACL", "LIST").toString());
            lines.add(client.call("XINFO", "GROUPS", "jobs").toString());
            return String.join("\n", lines).replace(PAYLOAD, "");
        }
    }

    @Test
    void promotion_equalsAFreshRestore() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            String backup = "backup target --address 127.0.0.1:" + server.address().getPort();
            client.call("EAPPEND", "customer-1", "Registered", "a secret");
            client.call("ACL", "SETUSER", "reader", "on", ">password", "~*", "+@read");
            client.call("XGROUP", "CREATE", "jobs", "workers", "0", "MKSTREAM");
            client.call("EAPPEND", "order-0", "Placed");
            client.call("ELATER", "+1d", "order-0", "Expired");
            appendOrders(client, 1, 60);
            succeed(backup + " --take-over");
            assertThat(succeed(PREPARE)).containsPattern("; (\\d\\d) of \\1 segments downloaded");
            appendOrders(client, 60, 70);
            client.call("EERASE", "customer-1", "-", "+");
            succeed(backup);
        }

        assertThat(succeed(PREPARE)).contains("; 0 of ", "a promotion would apply 30");
        assertThat(succeed("restore target --dir größe\"客户"))
                .contains("which a promotion does not count");
        assertThat(succeed("restore target --dir fresh")).contains("Pending deadlines: 1;");
        succeed("verify --dir größe\"客户");

        assertThat(export("größe\"客户"))
                .isEqualTo(export("fresh"))
                .contains("reader", "workers", "order-69", "\"deadline\":\"Expired\"")
                .doesNotContain("a secret");
        assertThat(run(PREPARE).err()).contains("holds a complete store");
    }

    @Test
    void metricsFile_showsOnlySuccessfulRuns() throws IOException {
        assertThat(run(PREPARE).exitCode()).isEqualTo(1);
        assertThat(metric("last_success_timestamp_seconds")).isZero();

        long start = Instant.now().getEpochSecond();
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            appendOrders(client, 0, 1);
            succeed("backup target --dir live");
        }
        succeed(PREPARE);
        long success = metric("last_success_timestamp_seconds");
        assertThat(metric("recovery_point_timestamp_seconds")).isBetween(start, success);

        Files.move(home.resolve("target"), home.resolve("elsewhere"));
        assertThat(run(PREPARE).exitCode()).isEqualTo(1);
        assertThat(metric("last_success_timestamp_seconds")).isEqualTo(success);
    }

    @ParameterizedTest
    @CsvSource({
        "--prepare --to-time 2027-01-05T09:41Z, only when you promote",
        "--prepare --backup 2026-11-21T17-13-01.042Z, only when you promote",
        "--prepare --as-it-was, only when you promote",
        "--prepare --undo-trims, only when you promote",
        "--prepare --salvage, only when you promote",
        "--metrics-file standby.prom, add --prepare",
        "--prepare --metrics-file missing/standby.prom, cannot write --metrics-file"
    })
    void invalidOption_isExplained_andCreatesNothing(String options, String message) {
        CommandLineResult result = run("restore target --dir data " + options);

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains(message);
        assertThat(home).isEmptyDirectory();
    }
}
