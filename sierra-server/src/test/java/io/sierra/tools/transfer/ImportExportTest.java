package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteServer;
import io.sierra.tools.remote.RespClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code import} and {@code export} through the command line, against a fake server. */
@IntegrationTest
final class ImportExportTest {
    @TempDir Path directory;
    FakeServer server;

    @BeforeEach
    void startServer() throws IOException {
        server = new FakeServer();
    }

    @AfterEach
    void stopServer() throws IOException {
        server.close();
    }

    @Test
    void import_jsonObjects_areStoredVerbatim() throws Exception {
        Path file =
                write(
                        "{\"stream\":\"s\",\"name\":\"N\",\"timestamp\":1237714200000,"
                                + "\"payload\":{\"b\": 1.50, \"a\":[ 1e3,\"\\u00e9é\"] },"
                                + "\"metadata\":{\"x\":12345678901234567890}}");

        CommandLineResult run = importFile(file);

        assertThat(run.exitCode()).as(run.err()).isZero();
        FakeServer.StoredEvent event = server.events().getFirst();
        assertThat(event.stream()).isEqualTo("s");
        assertThat(event.name()).isEqualTo("N");
        assertThat(event.timestamp()).isEqualTo(1_237_714_200_000L);
        assertThat(event.payload())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("{\"b\": 1.50, \"a\":[ 1e3,\"\\u00e9é\"] }");
        assertThat(event.metadata()).asString().isEqualTo("{\"x\":12345678901234567890}");
    }

    @Test
    void import_sameFileTwice_addsNothing() throws Exception {
        Path file = write(manyLines(1_300));

        assertThat(importFile(file).out()).contains("1,300 new, 0 already there, 0 failed");
        assertThat(importFile(file).out()).contains("0 new, 1,300 already there, 0 failed");
        assertThat(server.events()).hasSize(1_300);
    }

    @Test
    void import_identicalLines_becomeSeparateEvents() throws Exception {
        String line = "{\"stream\":\"s\",\"name\":\"N\"}";
        Path file = write(line, line, line);

        assertThat(importFile(file).out()).contains("3 new");
        assertThat(importFile(file).out()).contains("0 new, 3 already there");
        assertThat(server.events().stream().map(FakeServer.StoredEvent::id))
                .doesNotHaveDuplicates();
    }

    @Test
    void import_grownFile_addsOnlyNewLines() throws Exception {
        String[] lines = manyLines(700);
        importFile(write(List.of(lines).subList(0, 450).toArray(new String[0])));

        assertThat(importFile(write(lines)).out()).contains("250 new, 450 already there");
        assertOrderIsThatOf(lines);
    }

    @Test
    void import_identicalLinesFromAnotherSource_areAdded() throws Exception {
        Path january = Files.write(directory.resolve("januar-größe.jsonl"), List.of(manyLines(9)));
        Path february = Files.write(directory.resolve("客户.jsonl"), List.of(manyLines(9)));
        Path packed = Files.createDirectory(directory.resolve("old")).resolve("客户.jsonl.GZ");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
            Files.copy(february, out);
        }

        assertThat(importFile(january).out()).contains("9 new, 0 already there");
        assertThat(importFile(february).out()).contains("0 new, 9 already there");
        assertThat(importFile(packed).out()).contains("0 new, 9 already there");
        assertThat(importFile(packed, "--source", "März").out()).contains("9 new");
        assertThat(importFile(january, "--source", "März").out()).contains("0 new");
    }

    /** The expected ids are those that earlier releases derived from these lines. */
    @Test
    void import_withASource_keepsTheIdsOfEarlierReleases() throws Exception {
        String line = "{\"stream\":\"s\",\"name\":\"N\"}";
        String id = "f606dfb5-d8a4-82b0-a5cb-0fc2436d0947";
        importFile(write(line.replace("}", ",\"event_id\":\"" + id + "\"}")));

        assertThat(importFile(write(line, line)).err()).contains("--source", "before 0.11.0");
        assertThat(importFile(write(line, line), "--source=").out())
                .contains("1 new, 1 already there");
        assertThat(server.events().getLast().id())
                .hasToString("51aa8487-ca8d-81cb-a5cb-2f29c11d9c52");
    }

    @Test
    void usersStream_isSkippedWithoutUsersOption() throws Exception {
        Path file = write(line("a", 0), "{\"stream\":\"$users\",\"name\":\"UserSet\"}");

        CommandLineResult run = importFile(file);
        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).contains("1 new, 0 already there, 0 failed");
        assertThat(run.err()).contains("1 lines of the stream $users", "--users");
        assertThat(importFile(file, "--users").out()).contains("1 new, 1 already there");

        assertThat(exported()).hasSize(1);
        assertThat(export("-o", "" + directory.resolve("x")).err()).contains("1 events", "--users");
        assertThat(exported("--users")).hasSize(2);
    }

    @Test
    void loginRecords_areNotImported() throws Exception {
        Path file = write("{\"stream\":\"$users\",\"name\":\"LoginRequired\"}");

        assertThat(importFile(file, "--users").exitCode()).isZero();
        assertThat(server.events()).isEmpty();
    }

    @Test
    void retentionPolicyLines_areSkipped_unlessWrittenByAClient() throws Exception {
        String start = "{\"stream\":\"$retention\",\"name\":\"RuleSet\"";
        Path file =
                write(
                        start + "}",
                        start + ",\"partition_key\":\"" + SystemStreams.KEY_OF_RULES + "\"}");

        CommandLineResult run = importFile(file);
        assertThat(run.out()).contains("1 new, 0 already there, 0 failed");
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    @Test
    void consumerGroupStreams_areExportedOnlyIfSelected() throws Exception {
        assertThat(importFile(write(line("a", 0), line("$pending-a", 0))).exitCode()).isZero();

        assertThat(exported()).hasSize(1);
        assertThat(exported("--prefix", "$")).isEmpty();
        assertThat(exported("--prefix", "$pending-")).hasSize(1);
        assertThat(exported("--stream", "$pending-a")).hasSize(1);
    }

    @Test
    void import_gzipFile_isDecompressed() throws Exception {
        Path file = directory.resolve("events");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write("{\"stream\":\"s\",\"name\":\"N\"}\r\n".getBytes(StandardCharsets.UTF_8));
        }

        assertThat(importFile(file).out()).contains("1 new");
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(
            strings = {
                "MAILBOXFULL queue of bucket 0 is full; nothing was done, try again",
                "UNKNOWN outcome unknown, partition 3 has lost its leader"
            })
    void import_intermittentRejections_keepsOrderWithinStreams(String error) throws Exception {
        server.error = error;
        AtomicInteger appends = new AtomicInteger();
        server.rejectAppends = _ -> appends.incrementAndGet() % 7 == 0;
        String[] lines = manyLines(400);

        assertThat(importFile(write(lines)).out()).contains("400 new, 0 already there, 0 failed");
        assertOrderIsThatOf(lines);
    }

    @Test
    void import_connectionBreaks_reconnectsAndResumes() throws Exception {
        server.appendsUntilCut = 333;
        String[] lines = manyLines(600);

        assertThat(importFile(write(lines)).out()).contains("600 new, 0 already there, 0 failed");
        assertOrderIsThatOf(lines);
    }

    @Test
    void import_serverStaysOverloaded_timesOutWithServerError() throws Exception {
        server.rejectAppends = _ -> true;

        CommandLineResult run = importFile(write(manyLines(3)), "--retry-seconds", "0");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("was rejecting appends: MAILBOXFULL queue of bucket 0");
    }

    /** The appends after the rejected one fail with WRONGVER, which must not hide the cause. */
    @Test
    void import_diskStaysFull_reportsDiskErrorNotVersionConflict() throws Exception {
        AtomicInteger appends = new AtomicInteger();
        server.rejectAppends = _ -> appends.incrementAndGet() == 1;
        server.error =
                "DBOPFAILED database operation failed: disk full, 0 bytes are left; nothing was"
                        + " written, appends resume when disk space is available";

        CommandLineResult run =
                importFile(write(line("a", 0), line("a", 1), line("a", 2)), "--retry-seconds", "0");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("was rejecting appends: DBOPFAILED", "disk full");
    }

    @Test
    void import_invalidLine_storesNothing() throws Exception {
        Path file = write(line("a", 0), "{\"stream\":\"a\"}", line("a", 1));

        CommandLineResult run = importFile(file);

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .startsWith(file + ", line 2: name is missing; the columns are [stream]")
                .contains("--map name=COLUMN", "nothing was imported");
        assertThat(run.out()).contains("0 new, 0 already there, 1 failed");
        assertThat(server.events()).isEmpty();
    }

    @Test
    void import_skipBad_continuesAfterInvalidLines() throws Exception {
        Path file = write(line("a", 0), "oops", "{}", line("a", 1));

        CommandLineResult run = importFile(file, "--skip-bad");

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).contains("line 2: not JSON: ", "line 3: ");
        assertThat(run.out()).contains("2 new, 0 already there, 2 failed");
    }

    @Test
    void import_bomCrlfAndBlankLines_areIgnored() throws Exception {
        String text =
                "\ufeff%s\r\n\r\n  \t\n\ufeff%s\n\n%s"
                        .formatted(line("a", 0), line("a", 1), line("a", 2));
        Path file = Files.writeString(directory.resolve("EVENTS.JSONL"), text);

        CommandLineResult run = importFile(file);
        assertThat(run.err()).isEmpty();
        assertThat(run.out()).startsWith("3 events in ").contains(": 3 new, ");
        assertOrderIsThatOf(line("a", 0), line("a", 1), line("a", 2));
        // The derived ids must equal those of the same lines without BOMs and CRs.
        Path plain = write(line("a", 0), line("a", 1), line("a", 2));
        assertThat(importFile(plain).out()).contains("0 new, 3 already there");
    }

    @Test
    void import_utf16File_isRejectedWithEncodingHint() throws Exception {
        Path file = directory.resolve("events.jsonl");
        Files.write(file, ("\ufeff" + line("a", 0)).getBytes(StandardCharsets.UTF_16LE));

        CommandLineResult run = importFile(file);
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .startsWith("sierradb: " + file + " is not UTF-8 in line 1: save it as UTF-8");
    }

    @Test
    void import_gzipWithTrailingGarbage_storesValidLinesOnlyWithSkipBad() throws Exception {
        Path file = directory.resolve("events.jsonl.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write((line("a", 0) + "\n").getBytes(StandardCharsets.UTF_8));
        }
        long offset = Files.size(file);
        Files.writeString(file, line("a", 1) + "\n", StandardOpenOption.APPEND);

        CommandLineResult run = importFile(file);
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .startsWith("sierradb: %s cannot be read from line 2 on: ".formatted(file))
                .contains(" at offset " + offset + " ");
        assertThat(server.events()).isEmpty();
        assertThat(importFile(file, "--skip-bad").out()).contains(": 1 new, ");
        assertThat(server.events()).hasSize(1);
    }

    @Test
    void import_oversizedPayload_failsOnlyThatLine() throws Exception {
        server.rejectAppends = "bad"::equals;
        server.error = "ERR argument of 33554433 bytes is larger than the limit of 33554432";

        CommandLineResult run = importFile(write(line("bad", 0), line("a", 0)), "--skip-bad");
        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).contains("line 1: ERR argument of 33554433 bytes is larger");
        assertThat(run.out()).contains("1 new, 0 already there, 1 failed");
    }

    @Test
    void import_rejectedEvent_isReportedWithLineNumber() throws Exception {
        server.rejectAppends = "bad"::equals;
        server.error = "INVALIDARG no";
        Path file = write(line("a", 0), line("bad", 0), line("a", 1));

        CommandLineResult stopped = importFile(file);
        assertThat(stopped.exitCode()).isEqualTo(1);
        assertThat(stopped.out())
                .contains(server.events().size() + " new, 0 already there, 1 failed");
        assertThat(stopped.err()).contains("line 2: INVALIDARG no");

        CommandLineResult skipped = importFile(file, "--skip-bad");
        assertThat(skipped.exitCode()).isZero();
        assertThat(skipped.err()).contains("line 2: INVALIDARG no");
        assertOrderIsThatOf(line("a", 0), line("a", 1));
    }

    @Test
    void import_unreachableServer_fails() throws Exception {
        server.close();

        CommandLineResult run = importFile(write(line("a", 0)));

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).startsWith("sierradb: no SierraDB server at " + server.address());
    }

    @Test
    void import_missingFile_fails() {
        CommandLineResult run = importFile(directory.resolve("none"));

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).startsWith("sierradb: cannot read ").endsWith("none\n");
    }

    @Test
    void exportThenImport_preservesEvents() throws Exception {
        importFile(write(oddEvents()));
        List<FakeServer.StoredEvent> before = server.events();
        Path exported = directory.resolve("out.jsonl.gz");

        CommandLineResult run = export("--output", exported.toString());
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(importFile(exported).out())
                .contains("0 new, %d already".formatted(before.size()));

        server.close();
        server = new FakeServer();
        assertThat(importFile(exported).out()).contains(before.size() + " new");
        assertThat(server.events())
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactlyInAnyOrderElementsOf(before);
    }

    /** JSON escapes a control character as six characters, so export must use base64. */
    @Test
    void export_controlCharacters_staysBelowTwiceTheirSize() throws Exception {
        int length = 1 << 20;
        String escaped =
                "{\"stream\":\"s\",\"name\":\"N\",\"payload\":\"%s\"}"
                        .formatted("\\u0000".repeat(length));
        assertThat(importFile(write(escaped)).err()).isEmpty();
        assertThat(server.events().getFirst().payload()).isEqualTo(new byte[length]);
        Path exported = directory.resolve("out.jsonl");

        assertThat(export("-o", exported.toString()).err()).isEmpty();
        assertThat(Files.size(exported)).isLessThan(2L * length);
        assertThat(importFile(exported).out()).contains("0 new, 1 already there");
    }

    @Test
    void exportThenImport_preservesRandomPayloads() throws Exception {
        long seed = Long.getLong("sierra.seed", System.nanoTime());
        Random random = new Random(seed);
        try (RespClient client =
                new RespClient(new RemoteServer(server.address(), Credentials.NONE, null))) {
            for (int i = 0; i < 500; i++) {
                byte[] payload = randomPayload(random).getBytes(StandardCharsets.UTF_8);
                client.call("EAPPEND", "s", "N", "EVENT_ID", new UUID(seed, i), "PAYLOAD", payload);
            }
        }
        List<FakeServer.StoredEvent> before = server.events();
        Path exported = directory.resolve("out.jsonl");
        assertThat(export("-o", exported.toString()).exitCode()).isZero();

        server.close();
        server = new FakeServer();
        assertThat(importFile(exported).err()).as("-Dsierra.seed=%d", seed).isEmpty();
        assertThat(server.events())
                .as("-Dsierra.seed=%d", seed)
                .usingRecursiveFieldByFieldElementComparator()
                .isEqualTo(before);
    }

    /** Concatenates random JSON fragments, so that many payloads are almost valid JSON. */
    private static String randomPayload(Random random) {
        List<String> pieces =
                List.of(
                        "{",
                        "}",
                        "[",
                        "]",
                        "[]",
                        "{}",
                        ",",
                        ":",
                        "\"",
                        "\"a\"",
                        "\\",
                        "\\u0000",
                        "1",
                        "-0.5e3",
                        "null",
                        "true",
                        " ",
                        "\t",
                        "\n",
                        "\r",
                        "\0",
                        "é",
                        "😀",
                        "\ufeff",
                        "{\"a\":[1,{\"b\":\"\\ud800\"}]}");
        StringBuilder payload = new StringBuilder();
        for (int i = random.nextInt(5); i >= 0; i--) {
            payload.append(pieces.get(random.nextInt(pieces.size())));
        }
        int depth = random.nextInt(20) == 0 ? 998 + random.nextInt(5) : 0;
        return "[".repeat(depth) + payload + "]".repeat(depth);
    }

    @Test
    void export_filters_areCombined() throws Exception {
        importFile(
                write(
                        event("user-1", "Registered", "2024-04-30T23:59:59.999Z"),
                        event("user-1", "Renamed", "2024-05-01T00:00:00Z"),
                        event("user-2", "Registered", "2024-05-01T00:00:00Z"),
                        event("user-2", "Registered", "2024-05-31T23:59:59.999Z"),
                        event("user-2", "Registered", "2024-06-01T00:00:00Z"),
                        event("order-1", "Registered", "2024-05-01T00:00:00Z")));

        assertThat(exported("--prefix", "user-")).hasSize(5);
        assertThat(exported("--name", "Renamed")).hasSize(1);
        assertThat(exported("--from-time", "2024-06-01T02:00+02:00")).hasSize(1);
        assertThat(exported("--to-time", "1714521600000")).hasSize(1);
        assertThat(exported("--from-time", "1969-12-31", "--to-time", "9999-12-31")).hasSize(6);
        assertThat(exported("--stream", "user-2", "--to-time", "2024-06-01T00:00Z")).hasSize(2);
        assertThat(
                        exported(
                                "--prefix",
                                "user-",
                                "--name",
                                "Registered",
                                "--from-time",
                                "2024-05-01",
                                "--to-time",
                                "2024-06-01"))
                .hasSize(2)
                .allMatch(
                        line -> line.startsWith("{\"stream\":\"user-2\",\"name\":\"Registered\""));
        assertThat(exported("--prefix", "nobody")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "1714521600, the time must be milliseconds since 1970\\, but 1714521600 looks like seconds",
        "yesterday, the time must be milliseconds since 1970 or a time like 2024-05-06T07:08:09Z",
        "2024-05-01T00:00, the time must have an offset"
    })
    void export_invalidTime_isUsageError(String time, String reason) {
        CommandLineResult run = export("--from-time", time);
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("'--from-time'", reason.replace("\\", ""));
    }

    @Test
    void export_missingStream_failsAndKeepsTheFile() throws Exception {
        Path file = Files.writeString(directory.resolve("out.jsonl"), "of yesterday");

        CommandLineResult run = export("--stream", "größe", "-o", file.toString());
        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("stream 'größe' does not exist; if it was written with");
        assertThat(file).hasContent("of yesterday");
    }

    /** By default picocli would expand {@code @name} as an argument file. */
    @Test
    void argumentStartingWithAtSign_isTakenLiterally() throws Exception {
        Path file = Files.writeString(directory.resolve("x"), "--help");

        assertThat(run("import", new String[0], "@" + file).err())
                .isEqualTo("sierradb: cannot read @%s\n".formatted(file));
        assertThat(export("--stream", "@pom.xml", "-o", "" + directory.resolve("out")).err())
                .contains("stream '@pom.xml' does not exist");
    }

    @Test
    void export_upperCaseGzSuffix_enablesCompression() throws Exception {
        importFile(write(line("a", 0)));
        Path file = directory.resolve("EVENTS.JSONL.GZ");

        CommandLineResult run = export("-o", file.toString());
        assertThat(run.err()).isEmpty();
        assertThat(run.out()).startsWith("1 events in ");
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            assertThat(in.readAllBytes()).asString().contains("\"stream\":\"a\"");
        }
        CommandLineResult again = importFile(file);
        assertThat(again.out()).as(again.err()).contains("1 already there");
    }

    @Test
    void export_streamOrPartitionOption_selectsOnlyItsEvents() throws Exception {
        String key = "\"partition_key\":\"00000000-0000-0000-8000-000000000000\"";
        importFile(
                write(
                        line("a", 0),
                        line("a", 1),
                        "{\"stream\":\"a\",\"name\":\"Elsewhere\"," + key + "}"));
        Path file = directory.resolve("out.jsonl");

        export("--stream", "a", "--output", file.toString());
        assertThat(Files.readAllLines(file)).hasSize(2).allMatch(line -> line.contains("\"n\":"));
        export(
                "--stream",
                "a",
                "--partition-key",
                "00000000-0000-0000-8000-000000000000",
                "-o",
                file.toString());
        assertThat(Files.readAllLines(file))
                .hasSize(1)
                .allMatch(line -> line.contains("Elsewhere"));
        CommandLineResult run = export("--partition", "0", "-o", file.toString());
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(Files.readAllLines(file))
                .isNotEmpty()
                .allMatch(line -> line.contains("\"partition_id\":0"));
    }

    @Test
    void export_lineFormat_matchesDocumentation() throws Exception {
        importFile(
                write(
                        "{\"stream\":\"s\",\"name\":\"N\",\"timestamp\":1700000000005,\"payload\":{\"a\":1.0},"
                            + "\"event_id\":\"00000000-0000-0000-0000-000000000001\"}"));
        Path file = directory.resolve("out.jsonl");

        export("-o", file.toString());

        FakeServer.StoredEvent event = server.events().getFirst();
        assertThat(Files.readString(file))
                .isEqualTo(
                        "{\"stream\":\"s\",\"name\":\"N\",\"timestamp\":1700000000005,\"payload\":{\"a\":1.0},\"event_id\":\"00000000-0000-0000-0000-000000000001\",\"partition_key\":\"%s\",\"stream_version\":0,\"partition_id\":%d,\"partition_sequence\":0}\n"
                                .formatted(event.key(), event.partition()));
    }

    @Test
    void export_readError_reportsServerMessage() {
        server.error = "READERR read error: data.evts at offset 64: checksum";
        server.rejectsReads = true;

        CommandLineResult run = export("--output", directory.resolve("out.jsonl").toString());
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .isEqualTo("sierradb: the server returned an error: " + server.error + "\n");
    }

    @Test
    void export_fromANodeWithLocalReads_asksForCurrentReads() throws IOException {
        server.error = "ERR stale";
        server.readsLocally = true;

        assertThat(exported()).isEmpty();
        assertThat(server.readsLocally).isFalse();
    }

    @Test
    void export_conflictingOptions_areUsageErrors() {
        assertThat(export("--stream", "a", "--partition", "1").exitCode()).isEqualTo(2);
        assertThat(export("--partition-key", "x").exitCode()).isEqualTo(2);
    }

    private List<String> exported(String... options) throws IOException {
        Path file = directory.resolve("out.jsonl");
        CommandLineResult run = run("export", options, "-o", file.toString());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return Files.readAllLines(file);
    }

    private static String event(String stream, String name, String time) {
        return "{\"stream\":\"%s\",\"name\":\"%s\",\"timestamp\":\"%s\"}"
                .formatted(stream, name, time);
    }

    private static String[] oddEvents() {
        List<String> lines = new ArrayList<>();
        for (String data :
                List.of(
                        "{\"a\": 1}",
                        "[1.0,2]",
                        "1.50",
                        "true",
                        "null",
                        "\"plain text\"",
                        "\"\\\"a JSON string\\\"\"",
                        "\"null\"",
                        "\"17\"",
                        "\" {} \"",
                        "\"{\\n}\"",
                        "\"{not json\"",
                        "\"\\u0000\\u001f\\ud83d\\ude00\"",
                        "\"\"")) {
            lines.add(
                    "{\"stream\":\"odd\",\"name\":\"é\",\"timestamp\":1700000000001,\"payload\":%s,"
                                    .formatted(data)
                            + "\"metadata\":%s}".formatted(data));
        }
        lines.add("{\"stream\":\"odd\",\"name\":\"\",\"payload_base64\":\"/wCA\"}");
        lines.addAll(List.of(manyLines(50)));
        return lines.toArray(new String[0]);
    }

    private static String[] manyLines(int count) {
        Random random = new Random(42);
        int[] next = new int[9];
        String[] lines = new String[count];
        for (int i = 0; i < count; i++) {
            int stream = random.nextInt(next.length);
            lines[i] = line("stream-" + stream, next[stream]++);
        }
        return lines;
    }

    private static String line(String stream, int number) {
        return "{\"stream\":\"%s\",\"name\":\"N\",\"payload\":{\"n\":%d}}"
                .formatted(stream, number);
    }

    private void assertOrderIsThatOf(String... lines) {
        for (String stream :
                server.events().stream().map(FakeServer.StoredEvent::stream).distinct().toList()) {
            List<String> expected =
                    List.of(lines).stream()
                            .filter(line -> line.contains("\"" + stream + "\""))
                            .toList();
            assertThat(server.events().stream().filter(e -> e.stream().equals(stream)))
                    .extracting(e ->
                            "{\"stream\":\"%s\",\"name\":\"N\",\"payload\":%s}"
                                    .formatted(
                                            stream,
                                            new String(e.payload(), StandardCharsets.UTF_8)))
                    .isEqualTo(expected);
        }
        assertThat(server.events()).hasSize(lines.length);
    }

    private Path write(String... lines) throws IOException {
        return Files.write(directory.resolve("events.jsonl"), List.of(lines));
    }

    private CommandLineResult importFile(Path file, String... options) {
        return run("import", options, file.toString());
    }

    private CommandLineResult export(String... options) {
        return run("export", options);
    }

    private CommandLineResult run(String command, String[] options, String... more) {
        List<String> arguments = new ArrayList<>(List.of(command, "--address"));
        arguments.add(server.address().toString());
        arguments.addAll(List.of(options));
        arguments.addAll(List.of(more));
        return CommandLineResult.of(directory, arguments.toArray(new String[0]));
    }
}
