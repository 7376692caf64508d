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
    private static final int OLD_EVENTS = 50;
    private static final String SETTLED = "WHERE latest < now() - interval '1 hour'";
    private static final String WINDOW = "latest >= '2025-06-01'";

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
                    cutOver(url, queries.getFirst(), server);
                    assertHistory(server);
                }
            }
            assertCutoffKeepsStreamOrder(url, queries.getFirst());
            assertMartenSpecialCases(url, queries.get(1), queries.getFirst());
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
        assertThat(ROOT.resolve("docs/operate/migrate.md"))
                .content(UTF_8)
                .contains(SETTLED, WINDOW);

        assertThat(run("psql", url, "-qX", "-c", view, "-c", filtered(query, SETTLED)))
                .contains("steady")
                .doesNotContain("skewed");
    }

    private static String filtered(String query, String condition) {
        assertThat(query).containsOnlyOnce("WINDOW");
        return query.replace("WINDOW", condition + " WINDOW");
    }

    /** Follows the guide while the application writes. */
    private void cutOver(String url, String query, TransferServerFixture server) throws Exception {
        sql(url, "TRUNCATE sample");
        writeUpTo(url, 33);
        export(url, filtered(query, SETTLED));
        for (String step : blocks("migrate.md", "sh").getFirst().lines().skip(1).toList()) {
            String[] words = step.split(" ", -1);
            assertThat(words[2]).isEqualTo("events.csv");
            load(server, Arrays.copyOfRange(words, 3, words.length));
        }
        writeUpTo(url, 55);
        export(url, filtered(query, SETTLED + " AND " + WINDOW));
        assertThat(load(server)).contains("17 new, 8 already there");
        writeUpTo(url, EVENTS);
        export(url, filtered(query, "WHERE " + WINDOW));
        assertThat(load(server)).contains("10 new, 25 already there");
        export(url, query);
        assertThat(load(server)).contains("0 new, 60 already there");
        assertThat(load(server, "--verify")).contains("0 differences");
    }

    private void assertMartenSpecialCases(String url, String view, String query) throws Exception {
        sql(
                url,
                """
                DROP VIEW mt_events;
                CREATE TABLE mt_events AS
                SELECT *, gen_random_uuid() AS id, 'tab' AS stream_id, '*DEFAULT*' AS tenant_id, 'N' AS type,
                  timestamptz '2024-01-01Z' AS timestamp, to_jsonb(seq_id) AS data
                FROM (VALUES (1, 1, true, false, NULL), (2, 2, true, false, NULL), (3, 1, false, false, bytea 'a\\000'),
                  (4, 2, false, true, NULL), (5, 3, false, false, NULL)) v(seq_id, version, is_archived, is_skipped, bdata)
                """);
        Files.writeString(directory.resolve("history.sql"), view);
        export(url, query);
        try (TransferServerFixture server =
                new TransferServerFixture(directory.resolve("marten"), false)) {
            assertThat(server.importFrom(directory.resolve("events.csv")).exitCode()).isZero();
            assertThat(server.payloads("tab:archived")).containsExactly("1", "2");
            assertThat(server.payloads("tab")).containsExactly("a\0", "5");
            assertThat(server.feed("metadata")).noneMatch(text -> text.contains("bdata"));
        }
    }

    private void writeUpTo(String url, int end) throws Exception {
        sql(
                url,
                "INSERT INTO sample SELECT * FROM script WHERE n >= (SELECT count(*) FROM sample)"
                        + " AND n < "
                        + end);
    }

    private void sql(String url, String statements) throws Exception {
        run("psql", url, "-qX", "-c", statements);
    }

    private void export(String url, String query) throws Exception {
        Files.writeString(directory.resolve("export.sql"), query);
        String step = blocks("migrate.md", "sh").getFirst().lines().findFirst().orElseThrow();
        run("env", "DATABASE_URL=" + url, "sh", "-c", step);
    }

    private String load(TransferServerFixture server, String... options) {
        CommandLineResult result = server.importFrom(directory.resolve("events.csv"), options);
        assertThat(result.err()).isEmpty();
        assertThat(result.exitCode()).isZero();
        return result.out();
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
            if (n < OLD_EVENTS) {
                assertThat(Instant.ofEpochMilli(event.get("timestamp").number()))
                        .isEqualTo(
                                Instant.parse("2025-05-27T00:00:00.123Z")
                                        .plus(Duration.ofDays(n / 5)));
            }
            assertThat(io.sierra.server.testing.RespClient.textOf(event.get("payload").text()))
                    .isEqualTo("{\"note\": \"27\\\" größe 客户,\\n%d\"}", n);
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
