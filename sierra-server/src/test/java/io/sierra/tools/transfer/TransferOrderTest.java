package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.config.HostAndPort;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteServer;
import io.sierra.tools.remote.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that import and export keep the order of streams and of the feed. */
@IntegrationTest
final class TransferOrderTest {
    private static final long TIME = TransferServerFixture.START_MILLIS;

    @TempDir private Path directory;
    private TransferServerFixture server;

    @BeforeEach
    void start() throws IOException {
        server = new TransferServerFixture(directory.resolve("a"), false, 3);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    @Test
    void equalTimes_keepTheirOrderAcrossFilesAndPartitionCounts() throws IOException {
        server.call("ACL", "SETUSER", "created-before-the-import");
        assertThat(server.importFrom(history(0, 550)).err()).isEmpty();
        assertThat(server.importFrom(history(550, 620)).err()).isEmpty();
        assertThat(server.feed("payload")).isEqualTo(numbers(620));
        assertThat(server.importFrom(history(0, 620), "--verify").out())
                .contains("620 events compared: 0 differences");
        for (int i = 620; i < 640; i++) {
            server.call("EAPPEND", "live-" + i, "N", i);
        }

        Path export = server.exportTo(directory.resolve("all.jsonl"));
        try (TransferServerFixture other =
                new TransferServerFixture(directory.resolve("b"), false, 7)) {
            assertThat(other.importFrom(export).err()).isEmpty();
            assertThat(other.feed("payload")).isEqualTo(numbers(640));
        }
    }

    @Test
    void loginRecords_areNotExported() throws IOException {
        server.call("EAPPEND", "$users", "LoginWaived", "PAYLOAD", "{}");

        assertThat(server.exportTo(directory.resolve("users.jsonl"), "--users"))
                .content()
                .doesNotContain("LoginWaived");
    }

    @Test
    void userWhoMayOnlyAppend_importsAFileWithoutVersions() throws IOException {
        server.call("ACL", "SETUSER", "default", "resetkeys", "%W~*");
        Path file =
                Files.writeString(
                        directory.resolve("plain.csv"),
                        "stream,name,payload\na,N,0\nb,N,1\na,N,2\n");

        assertThat(server.importFrom(file).out()).contains("3 new");
        assertThat(server.importFrom(file).exitCode()).isZero();

        server.call("ACL", "SETUSER", "default", "~*");
        assertThat(server.feed("payload")).containsExactlyInAnyOrderElementsOf(numbers(3));
    }

    @Test
    void lineOfAForbiddenStream_isRejectedAlone() throws IOException {
        server.call("ACL", "SETUSER", "default", "resetkeys", "~order-*");
        Path file =
                Files.writeString(
                        directory.resolve("mixed.jsonl"),
                        """
                        {"stream":"order-1","name":"Placed"}
                        {"stream":"cart-1","name":"Filled"}
                        """);

        CommandLineResult run = server.importFrom(file, "--skip-bad");

        assertThat(run.out()).contains("1 new");
        assertThat(run.err()).contains("line 2", "NOPERM");
    }

    @Test
    @SystemTest
    void temporaryErrorAtEachRequest_changesNoResult() throws IOException {
        int[] end = {0};
        disturbEachRequest(proxy -> {
            end[0] += 5;
            assertThat(proxy.run(directory, "import", history(end[0] - 5, end[0]).toString()).out())
                    .contains("5 new, 0 already there, 0 failed");
            assertThat(server.feed("payload")).isEqualTo(numbers(end[0]));
        });
        Path expected = server.exportTo(directory.resolve("expected"));
        disturbEachRequest(proxy -> {
            Path actual = directory.resolve("actual");
            assertThat(proxy.run(directory, "export", "-o", actual.toString()).err()).isEmpty();
            assertThat(actual).hasSameTextualContentAs(expected);
        });
        disturbEachRequest(proxy -> {
            CommandLineResult run =
                    proxy.run(
                            directory,
                            "backup",
                            Files.createTempDirectory(directory, "backup").toString());
            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(run.out()).contains(end[0] + " events");
        });
    }

    @Test
    void backup_doesNotTakeTheEmptyScansOfALaggingReplicaForExpiry() throws IOException {
        server.call("EAPPEND", "order-1", "Placed", "still-there");
        AtomicInteger scans = new AtomicInteger();
        try (RejectingProxy lagging =
                new RejectingProxy(
                        server.address(),
                        words -> words.getFirst().equals("EPSCAN") && scans.incrementAndGet() <= 3,
                        "%2\r\n+has_more\r\n#f\r\n+events\r\n*0\r\n")) {
            assertThat(lagging.run(directory, "backup", "target").exitCode()).isZero();
        }

        try (Stream<Path> files = Files.walk(directory.resolve("target/segments"))) {
            assertThat(files.filter(Files::isRegularFile))
                    .anySatisfy(file ->
                            assertThat(file)
                                    .content(StandardCharsets.ISO_8859_1)
                                    .contains("still-there"));
        }
    }

    private void disturbEachRequest(ThrowingConsumer<RejectingProxy> tool) throws IOException {
        AtomicInteger untilError = new AtomicInteger();
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(),
                        "TRYAGAIN later",
                        _ -> untilError.decrementAndGet() == 0)) {
            for (int request = 1; untilError.get() <= 0; request++) {
                untilError.set(request);
                tool.accept(proxy);
            }
        }
    }

    @Test
    void versions_mayRepeatALineButNotGoBack() throws IOException {
        assertThat(server.importFrom(rows("s,1,a", "s,2,b", "s,1,a", "s,3,c")).out())
                .contains("3 new, 1 already there");
        Path bad = rows("t,2,b", "t,1,a");
        assertThat(server.importFrom(bad).exitCode()).isEqualTo(1);
        assertThat(server.importFrom(bad, "--skip-bad").exitCode()).isEqualTo(1);
        assertThat(server.payloads("t")).isEmpty();
        assertThat(server.importFrom(bad, "--ignore-versions").exitCode()).isZero();
        assertThat(server.payloads("t")).containsExactly("b", "a");
    }

    @Test
    void verify_reportsEachKindOfDifference() throws IOException {
        server.importFrom(rows("s,,a", "s,,b", "t,,c"));

        assertThat(differences(rows("s,,a", "s,,b")))
                .contains("stream t, version 0: the file does not have");
        assertThat(differences(rows("s,,a", "s,,b", "t,,c", "t,,d")))
                .contains("line 5: the store has no event");
        assertThat(differences(rows("s,,b", "s,,a", "t,,c")))
                .contains("line 3: the stored event precedes");
        assertThat(differences(rows("t,,c", "s,,a", "s,,b")))
                .contains("not in the order of the file");
        Path export = server.exportTo(directory.resolve("all.jsonl"));
        Files.writeString(
                export,
                Files.readString(export).replace("\"c\"", "\"x\"").replaceFirst("" + TIME, "7"));
        assertThat(differences(export))
                .contains("differs in its payload", "differs in its timestamp");
    }

    @Test
    void verifyWithSkipBad_failsIfTheRestOfTheFileIsUnreadable() throws IOException {
        server.importFrom(rows("s,,a"));

        CommandLineResult run =
                server.importFrom(rows("s,,a", "s,,\"b", "s,,c"), "--verify", "--skip-bad");

        assertThat(run.err()).contains("cannot be read from line 3");
        assertThat(run.exitCode()).isEqualTo(1);
    }

    private String differences(Path file) {
        CommandLineResult run = server.importFrom(file, "--verify");
        assertThat(run.exitCode()).isEqualTo(1);
        return run.err();
    }

    @Test
    void storeWithNewerEvents_causesAWarningForNewLinesOnly() throws IOException {
        server.call("EAPPEND", "live", "N");

        assertThat(server.importFrom(history(0, 9)).err())
                .startsWith("9 lines were appended although");
        assertThat(server.importFrom(history(0, 9)).err()).isEmpty();
    }

    @Test
    void futureTimeWithFraction_doesNotHoldItsPartitionBack() throws IOException {
        server.call(
                "EAPPEND",
                "s-1",
                "N",
                0,
                "TIMESTAMP",
                TIME + TransferServerFixture.CENTURY_MILLIS,
                "FRACTION",
                1);
        for (int i = 1; i < 10; i++) {
            server.call("EAPPEND", "s-" + i, "N", i);
        }

        assertThat(server.feed("payload")).isEqualTo(numbers(10));
    }

    @Test
    void orderOptions_rejectBadValuesAndForeignStreams() throws IOException {
        server.call("ACL", "SETUSER", "limited", "on", ">secret", "~s", "+@all");
        HostAndPort address = new HostAndPort("127.0.0.1", server.address().getPort());
        try (RespClient client =
                new RespClient(
                        new RemoteServer(address, new Credentials("limited", "secret"), null))) {
            for (var example :
                    Map.of(
                                    "FRACTION 1", "must follow a TIMESTAMP",
                                    "TIMESTAMP 5 FRACTION 500000", "must be 0 to 499999",
                                    "TIMESTAMP 5 FRACTION 1 FRACTION 1", "already specified",
                                    "TIMESTAMP 5 FRACTION 1 AFTER s", "version after AFTER",
                                    "TIMESTAMP 5 FRACTION 1 AFTER s 0", "WRONGVER",
                                    "TIMESTAMP 5 FRACTION 1 AFTER other 0", "NOPERM")
                            .entrySet()) {
                Object[] words = ("EAPPEND s N data " + example.getKey()).split(" ", -1);
                assertThat(client.call(words)).asString().contains(example.getValue());
            }
        }
    }

    @Test
    void dump_printsTheLinesOfExport() throws IOException {
        server.importFrom(history(0, 20));
        server.call("XGROUP", "CREATE", "s-1", "workers", 0);
        server.call("ELATER", "+1h", "s-1", "Due");
        server.call("EERASE", "s-1", "-", "+");

        assertThat(
                        IntStream.range(0, 3)
                                .boxed()
                                .flatMap(id ->
                                        CommandLineResult.onStore(
                                                        directory,
                                                        "a",
                                                        "dump",
                                                        "--for-import",
                                                        "--partition=" + id)
                                                .out()
                                                .lines()))
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(server.exportTo(directory.resolve("all.jsonl"))).stream()
                                .filter(line -> !line.contains("\"name\":\"Groups\""))
                                .toList());
    }

    @Test
    void exportForAnalysis_hasOnlyApplicationEventsAsJson() throws IOException {
        server.append("s", "secret", TIME);
        server.call("EERASE", "s", 0, 0);
        server.append("s", "{\n\"total\":1}\n", TIME);
        server.snapshot("s", TIME);
        server.call("ELATER", "+1h", "s", "Due");

        assertThat(server.exportTo(directory.resolve("all.jsonl"), "--events-only", "--embed-json"))
                .content()
                .hasLineCount(1)
                .contains("\"payload\":{ \"total\":1},");
    }

    private static List<String> numbers(int end) {
        return IntStream.range(0, end).mapToObj(Integer::toString).toList();
    }

    private Path history(int first, int end) throws IOException {
        return rows(
                IntStream.range(first, end)
                        .mapToObj(i -> "s-%d,%d,%d".formatted(i % 17, i / 17 + 1, i))
                        .toArray(String[]::new));
    }

    /** Writes rows of stream, version and payload, which all have the same time. */
    private Path rows(String... rows) throws IOException {
        return Files.writeString(
                directory.resolve("events.csv"),
                Stream.of(rows)
                        .map(row -> row + ",N," + TIME)
                        .collect(
                                Collectors.joining(
                                        "\n",
                                        "stream,stream_version,payload,name,timestamp\n",
                                        "\n")));
    }
}
