package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the manual's queries against PostgreSQL and DuckDB. */
@SystemTest
final class MigrationGuideTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String POSTGRES = ROOT.resolve("bin/test-postgres").toString();
    private static final int EVENTS = 60;

    @TempDir private Path directory;

    @Test
    void eachSource_movesInWithItsContentsAndOrder() throws Exception {
        assumeTrue(
                Files.isDirectory(Path.of("/usr/lib/postgresql")), "PostgreSQL is not installed");
        String port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = Integer.toString(free.getLocalPort());
        }
        String folder = Files.createTempDirectory("sierra-postgres").toString();
        run(POSTGRES, "start", folder, port);
        try {
            String url = "postgresql://postgres@127.0.0.1:" + port;
            run(
                    "psql",
                    url,
                    "-qX",
                    "-v",
                    "ON_ERROR_STOP=1",
                    "-f",
                    ROOT.resolve("sierra-server/src/test/resources/migration-sources.sql")
                            .toString());
            List<String> queries = blocks("migrate.md", "sql");
            assertThat(queries).hasSize(6);
            for (String view : queries.subList(1, queries.size())) {
                Files.writeString(directory.resolve("history.sql"), view);
                try (TransferServerFixture server =
                        new TransferServerFixture(
                                Files.createTempDirectory(directory, "store"), false, 5)) {
                    migrate(
                            url,
                            filtered(queries.getFirst(), "WHERE latest < '2015-01-06'"),
                            server);
                    migrate(url, queries.getFirst(), server);
                    assertHistory(server);
                }
            }
            assertCutoffKeepsStreamOrder(url, queries.getFirst());
        } finally {
            run(POSTGRES, "stop", folder);
        }
    }

    /**
     * The clock of one stream went back across the cutoff, so none of its events may be exported.
     */
    private void assertCutoffKeepsStreamOrder(String url, String query) throws Exception {
        String view =
                """
                CREATE TEMP VIEW history AS
                SELECT *, 'Changed' AS name, gen_random_uuid() AS event_id, '' AS payload, '' AS metadata,
                  now() - age * interval '1 minute' AS timestamp, stream_version AS position
                FROM (VALUES ('steady', 0, 90), ('skewed', 0, 55), ('skewed', 1, 65)) v(stream, stream_version, age)
                """;
        String condition = "WHERE latest < now() - interval '1 hour'";
        assertThat(ROOT.resolve("docs/operate/migrate.md")).content(UTF_8).contains(condition);

        assertThat(run("psql", url, "-qX", "-c", view, "-c", filtered(query, condition)))
                .contains("steady")
                .doesNotContain("skewed");
    }

    private static String filtered(String query, String condition) {
        assertThat(query).containsOnlyOnce("WINDOW");
        return query.replace("WINDOW", condition + " WINDOW");
    }

    private void migrate(String url, String query, TransferServerFixture server) throws Exception {
        Files.writeString(directory.resolve("export.sql"), query);
        List<String> steps = blocks("migrate.md", "sh").getFirst().lines().toList();
        run("env", "DATABASE_URL=" + url, "PGTZ=Asia/Kolkata", "sh", "-c", steps.getFirst());
        for (String step : steps.subList(1, steps.size())) {
            String[] words = step.split(" ", -1);
            CommandLineResult result =
                    server.importFrom(
                            directory.resolve(words[2]),
                            Arrays.copyOfRange(words, 3, words.length));
            assertThat(result.err()).as(step).isEmpty();
            assertThat(result.exitCode()).as(step).isZero();
        }
    }

    private static void assertHistory(TransferServerFixture server) throws IOException {
        List<RespReply> events = server.call("EFEED", "COUNT", 1_000).events();
        assertThat(events).hasSize(EVENTS);
        for (int n = 0; n < EVENTS; n++) {
            RespReply event = events.get(n);
            assertThat(event.get("event_id").text()).isEqualTo(new UUID(0, n).toString());
            assertThat(event.get("stream_id").text()).isEqualTo("order-" + n % 7);
            assertThat(event.get("stream_version").number()).isEqualTo(n / 7);
            assertThat(event.get("event_name").text()).isEqualTo("Changed");
            assertThat(Instant.ofEpochMilli(event.get("timestamp").number()))
                    .isEqualTo(
                            Instant.parse("2015-01-01T00:00:00.123Z").plus(Duration.ofDays(n / 5)));
            assertThat(event.get("payload").text())
                    .isEqualTo("{\"note\": \"27\\\" screen,\\n%d\"}", n);
            assertThat(event.get("metadata").text()).contains("\"user\": " + n);
        }
    }

    @Test
    void duckDbQuery_sumsEveryPayload() throws Exception {
        assumeTrue(
                !run("sh", "-c", "command -v duckdb || true").isEmpty(), "DuckDB is not installed");
        try (TransferServerFixture server =
                new TransferServerFixture(directory.resolve("store"), false)) {
            server.append("order-1", "{\"total\":1.5}", 1);
            server.snapshot("order-1", 2);
            server.append("order-2", "{\n  \"total\": 2\n}\n", 3);
            server.append("order-3", "plain text", 4);
            server.exportTo(directory.resolve("events.jsonl"), "--events-only", "--embed-json");
        }

        assertThat(
                        run("duckdb", "-csv", "-c", blocks("import-export.md", "sql").getFirst())
                                .lines())
                .containsExactly("name,events,total", "Added,3,3.50");
    }

    private static List<String> blocks(String page, String language) throws IOException {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(ROOT.resolve("docs/operate").resolve(page)))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private String run(String... command) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
