package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.ReadsManual;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the manual's queries against PostgreSQL and DuckDB. */
@SystemTest
@ReadsManual
final class MigrationGuideTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String POSTGRES = ROOT.resolve("dev/test-postgres").toString();
    private static final int EVENTS = 60;
    private static final int OLD_EVENTS = 50;
    private static final String SETTLED = "WHERE latest < now() - interval '1 hour'";
    private static final String WINDOW = "latest >= '2025-06-01'";
    private static final String MARTEN_TABLE =
            """
            CREATE TABLE mt_events (stream_id text, version int, is_archived bool, seq_id serial,
              data serial, is_skipped bool, id uuid DEFAULT gen_random_uuid(), type text DEFAULT 'N',
              tenant_id text DEFAULT '*DEFAULT*', timestamp timestamptz DEFAULT '2024-01-01Z');
            """;

    private static String folder = "";
    private static String postgresUrl = "";

    @TempDir private Path directory;

    /** Starts the shared PostgreSQL on first use, and returns its URL. */
    private String postgres() throws Exception {
        assumeTrue(
                Files.isDirectory(Path.of("/usr/lib/postgresql")),
                "the migration guide: PostgreSQL is not installed");
        if (postgresUrl.isEmpty()) {
            String port = Integer.toString(TestPorts.forNodes(1));
            folder = Files.createTempDirectory("sierra-postgres").toString();
            run(POSTGRES, "start", folder, port);
            postgresUrl = "postgresql://postgres@127.0.0.1:" + port;
        }
        return postgresUrl;
    }

    @AfterAll
    static void stopPostgres() throws Exception {
        if (!postgresUrl.isEmpty()) {
            postgresUrl = "";
            assertThat(new ProcessBuilder(POSTGRES, "stop", folder).start().waitFor()).isZero();
        }
    }

    @Test
    void eachSource_movesInWithItsContentsAndOrder() throws Exception {
        String url = postgres();
        sql(
                url,
                Files.readString(
                        ROOT.resolve("sierra-server/src/test/resources/migration-sources.sql")));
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
    }

    @Test
    void exportThatFailsHalfway_leavesNoFileToImport() throws Exception {
        String url = marten("('a', 1, false)");
        export(url, query());
        sql(url, "INSERT INTO mt_events VALUES (chr(246), 1, false)");

        assertThatThrownBy(() -> export(url, query()))
                .hasMessageContaining("invalid byte sequence");
        assertThat(directory.resolve("events.csv")).doesNotExist();
    }

    @Test
    void rowSecurityThatHidesEvents_failsTheExport() throws Exception {
        String url = marten("('a', 1, false), ('b', 1, false)");
        sql(
                url,
                """
                CREATE ROLE application LOGIN;
                GRANT SELECT ON mt_events TO application;
                ALTER TABLE mt_events ENABLE ROW LEVEL SECURITY;
                CREATE POLICY visible ON mt_events USING (stream_id = 'a')
                """);

        assertThatThrownBy(() -> export(url + "?user=application", query()))
                .hasMessageContaining("row-level security");
    }

    @Test
    void rowSecurityThatHidesRailsStreams_failsTheExport() throws Exception {
        String url =
                source(
                        "event_store_events",
                        "UTF8",
                        """
                        CREATE TABLE event_store_events (id int, event_id uuid, event_type text,
                          created_at timestamp, data bytea, metadata bytea);
                        CREATE TABLE event_store_events_in_streams (id int, event_id uuid, stream text);
                        ALTER TABLE event_store_events_in_streams ENABLE ROW LEVEL SECURITY;
                        CREATE ROLE rails LOGIN;
                        GRANT CREATE ON SCHEMA public TO rails;
                        GRANT SELECT ON ALL TABLES IN SCHEMA public TO rails
                        """);

        assertThatThrownBy(() -> export(url + "?user=rails", query()))
                .hasMessageContaining("row-level security");
    }

    @Test
    void martenStream_isSplitOnlyWhereItsIdWasReused() throws Exception {
        String url =
                marten(
                        """
                        ('continued', 1, true), ('continued', 2, false), ('twice', 1, true), ('twice', 1, true),
                        ('twice', 1, false), ('compacted', 1, true), ('compacted', 3, true), ('compacted', 9, false)
                        """);

        try (TransferServerFixture server = migrate(url, "--renumber")) {
            assertThat(server.payloads("continued")).containsExactly("1", "2");
            assertThat(server.payloads("twice:archived:archived")).containsExactly("3");
            assertThat(server.payloads("twice:archived")).containsExactly("4");
            assertThat(server.payloads("twice")).containsExactly("5");
            assertThat(server.payloads("compacted:archived")).containsExactly("6", "7");
            assertThat(server.payloads("compacted")).containsExactly("8");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "is_archived = true | 3 | 0",
                "is_archived = true | 1 | 1",
                "is_skipped = version = 2 | 3 | 1"
            })
    void martenChangeDuringTheMigration_failsVerificationIfItAltersCopiedEvents(
            String change, int nextVersion, int exitCode) throws Exception {
        String url = marten("('a', 1, false), ('a', 2, false)");
        try (TransferServerFixture server = migrate(url)) {
            sql(url, "UPDATE mt_events SET " + change);
            sql(url, "INSERT INTO mt_events VALUES ('a', %d, false)".formatted(nextVersion));
            export(url, query());
            Path file = directory.resolve("events.csv");
            var _ = server.importFrom(file);

            assertThat(server.importFrom(file, "--verify").exitCode()).isEqualTo(exitCode);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF8", "LATIN1", "SQL_ASCII"})
    void commandedMetadata_keepsItsBytes(String encoding) throws Exception {
        String fields = "\"correlation_id\":\"größe 客户\",\"a\":\"\\u00f6\\u0000\\\"\",\"b\":1e2}";
        String id = "{\"correlation_id\": \"" + new UUID(0, 1) + "\"";
        String url =
                source(
                        "stream_events",
                        encoding,
                        """
                        CREATE TABLE events AS
                        SELECT *, gen_random_uuid() AS event_id, 'N' AS event_type, now() AS created_at, bytea '' AS data,
                          NULL::uuid AS causation_id, CASE WHEN n > 2 THEN lpad('1', 32, '0')::uuid END AS correlation_id
                        FROM decode('%s', 'hex') m,
                          unnest(ARRAY[m, '[1]', m, NULL, '', 'null', '{ }']) WITH ORDINALITY v(metadata, n);
                        CREATE VIEW streams AS SELECT 1 AS stream_id, 'a' AS stream_uuid;
                        CREATE VIEW stream_events (event_id, stream_id, stream_version, original_stream_id, original_stream_version)
                        AS SELECT event_id, 0, n, 1, n FROM events
                        """
                                .formatted(
                                        HexFormat.of().formatHex(("{" + fields).getBytes(UTF_8))));

        try (TransferServerFixture server = migrate(url)) {
            assertThat(server.feed("metadata"))
                    .map(io.sierra.server.testing.RespClient::textOf)
                    .containsExactly(
                            "{" + fields,
                            "[1]",
                            id + ", " + fields,
                            id + "}",
                            id + "}",
                            id + "}",
                            id + "}");
        }
    }

    @Test
    void axonTimeWithNanoseconds_keepsItsMillisecond() throws Exception {
        String url =
                source(
                        "domain_event_entry",
                        "UTF8",
                        """
                        CREATE TABLE domain_event_entry AS
                        SELECT 1 AS global_index, gen_random_uuid() AS event_identifier, 'a' AS aggregate_identifier,
                          0 AS sequence_number, 'N' AS payload_type, NULL AS payload_revision, NULL::oid AS payload,
                          NULL::oid AS meta_data, '2024-12-31T23:59:59.999999900Z' AS time_stamp
                        """);

        try (TransferServerFixture server = migrate(url)) {
            assertThat(server.call("EFEED").events().getFirst().get("timestamp").number())
                    .isEqualTo(Instant.parse("2024-12-31T23:59:59.999Z").toEpochMilli());
        }
    }

    private String marten(String rows) throws Exception {
        return source(
                "mt_events", "SQL_ASCII", MARTEN_TABLE + "INSERT INTO mt_events VALUES " + rows);
    }

    /** Creates a database, saves the guide's view of the table, and returns the database's URL. */
    private String source(String table, String encoding, String setup) throws Exception {
        String name = directory.getFileName().toString();
        sql(
                postgres(),
                "CREATE DATABASE \"%s\" TEMPLATE template0 ENCODING '%s'"
                        .formatted(name, encoding));
        String url = postgres() + "/" + name;
        sql(url, setup);
        Files.write(
                directory.resolve("history.sql"),
                blocks("migrate.md", "sql").stream().filter(view -> view.contains(table)).toList());
        return url;
    }

    private TransferServerFixture migrate(String url, String... options) throws Exception {
        export(url, query());
        TransferServerFixture server = new TransferServerFixture(directory.resolve("store"), false);
        CommandLineResult result = server.importFrom(directory.resolve("events.csv"), options);
        if (result.exitCode() != 0) {
            server.close();
            throw new AssertionError(result.err());
        }
        return server;
    }

    private static String query() throws IOException {
        return blocks("migrate.md", "sql").getFirst();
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
        for (String step :
                blocks("migrate.md", "sh")
                        .getFirst()
                        .lines()
                        .dropWhile(line -> !line.startsWith("sierradb"))
                        .toList()) {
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
        String step = blocks("migrate.md", "sh").getFirst().split("\nsierradb", 2)[0];
        run(
                "env",
                "DATABASE_URL=" + url,
                "POSIXLY_CORRECT=1",
                "PGOPTIONS=-c standard_conforming_strings=off",
                "sh",
                "-c",
                step);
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
    void searchRecipes_giveTheDescribedResults() throws Exception {
        assumeTrue(
                !run("sh", "-c", "command -v duckdb || true").isEmpty(),
                "queries of an export: DuckDB is not installed");
        try (TransferServerFixture server =
                new TransferServerFixture(directory.resolve("store"), false)) {
            server.append("order-1", "{\"total\":1.5,\"customer\":\"user-123\"}", 1);
            server.snapshot("order-1", 2);
            server.append("order-2", "{\n  \"total\": 2, \"customer\": \"user-12\"\n}\n", 3);
            String customer = "{\"customer\":\"user-12\"}";
            server.call(
                    "EAPPEND",
                    "order-3",
                    "Added",
                    "plain text",
                    "METADATA",
                    customer,
                    "TIMESTAMP",
                    4);
            for (String day : List.of("2027-01-04", "2027-01-05", "2027-01-06")) {
                String metadata = "{\"correlation_id\":\"req-7f3a\"}";
                server.call(
                        "EAPPEND", "user-12", "Seen", day, "METADATA", metadata, "TIMESTAMP", day);
            }
            for (String block : blocks("search.md", "sh")) {
                String[] optionsAndFile =
                        block.strip().replace("sierradb export ", "").split(" -o ", -1);
                server.exportTo(
                        directory.resolve(optionsAndFile[1]), optionsAndFile[0].split(" ", -1));
            }
        }

        assertThat(duckDb(String.join("", blocks("search.md", "sql"))))
                .containsExactly("Added,3,3.50", "Seen,3,NULL");
        assertThat(duckDb("SELECT payload FROM 'request.jsonl'")).containsExactly("2027-01-05");
        assertThat(duckDb("SELECT stream FROM 'candidates.jsonl'")).contains("order-1");
        assertThat(duckDb("SELECT stream FROM 'user-12.jsonl'"))
                .containsExactly("order-2", "order-3", "user-12", "user-12", "user-12");
        assertThat(
                        duckDb(
                                "SELECT count(*), max(timestamp), max(payload->>'total') FROM"
                                        + " 'events.parquet'"))
                .containsExactly("6,2027-01-06 00:00:00,2");
    }

    private List<String> duckDb(String sql) throws IOException, InterruptedException {
        return run("duckdb", "-csv", "-noheader", "-nullvalue", "NULL", "-c", sql).lines().toList();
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
