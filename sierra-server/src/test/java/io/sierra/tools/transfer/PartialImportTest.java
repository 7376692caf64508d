package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests imports that store only a part of a stream. In a file such as {@code 0a 1b}, each word is
 * the version and the payload of an exported event. A word without a digit has only a payload.
 */
@IntegrationTest
final class PartialImportTest {
    private static final String STREAM = "s";

    @TempDir private Path directory;
    private TransferServerFixture server;

    @BeforeEach
    void start() throws IOException {
        server = new TransferServerFixture(directory.resolve("store"), /* compacts= */ false);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    @ParameterizedTest
    @CsvSource({"a c,a b c,acb", "b c,a b c,bca", "a c e,a b c d e,acebd"})
    void lineThatWouldFollowLaterLines_isAppendedOnlyOnRequest(
            String first, String second, String stored) throws IOException {
        load(events(first), "--source=s");

        assertThat(server.importFrom(write(events(second)), "--source=s").err())
                .contains("but the later line", "nothing was imported");
        load(events(second), "--source=s", "--ignore-versions");
        assertThat(String.join("", server.payloads(STREAM))).isEqualTo(stored);
    }

    @ParameterizedTest
    @CsvSource({"a b,a b c", "a x,b a", "0a 1b,0a 1b 2c 0a 1b 2c 3d", "0a 1b,2c 3d 2c"})
    void repeatedLinesAndOtherEvents_areNotReported(String first, String second)
            throws IOException {
        load(events(first));

        assertThat(load(events(second))).isEmpty();
    }

    @Test
    void exportedLineThatWasSkipped_isAConflictOnceTheServerAcceptsIt() throws IOException {
        Path file = write(events("5a 6b 7c"));
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(), "INVALIDARG no", command -> command.contains("b"))) {
            for (int run = 0; run < 2; run++) {
                assertThat(
                                proxy.run(
                                                directory,
                                                "import",
                                                file.toString(),
                                                "--skip-bad",
                                                "--renumber")
                                        .exitCode())
                        .isZero();
            }
        }

        CommandLineResult run = server.importFrom(write(events("5a 6b 7c 8d")));

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("line 2: version 6 of stream s", "--ignore-versions");
        assertThat(server.payloads(STREAM)).containsExactly("a", "c");
        load(events("5a 6b 7c"), "--ignore-versions");
        assertThat(server.payloads(STREAM)).containsExactly("a", "c", "b");
    }

    @Test
    void exportsInTheWrongOrder_areRejected() throws IOException {
        assertThat(server.importFrom(write(events("2c"))).err()).contains("--renumber");
        assertThat(server.payloads(STREAM)).isEmpty();
        load(events("2c"), "--renumber");

        assertThat(server.importFrom(write(events("0a 1b")), "--renumber").err())
                .contains("version 0 of stream s does not fit");
        assertThat(server.payloads(STREAM)).containsExactly("c");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void snapshotAfterARejectedLine_hidesNoEvent(boolean renumbers) throws IOException {
        String file = write(events("0a 1b 2c") + snapshot(2, "abc") + events("3d")).toString();
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(), "INVALIDARG no", command -> command.contains("b"))) {
            if (!renumbers) {
                CommandLineResult run = proxy.run(directory, "import", file, "--skip-bad");
                assertThat(run.exitCode()).isOne();
                assertThat(run.err()).contains("--renumber");
            }
            assertThat(proxy.run(directory, "import", file, "--skip-bad", "--renumber").exitCode())
                    .isZero();
        }

        assertThat(server.state(STREAM)).isEqualTo("abcd");
    }

    @Test
    void snapshotWithoutEventsInTheFile_cannotBeRenumbered() throws IOException {
        assertThat(load(events("0a 1b") + snapshot(0, "a"), "--renumber")).isEmpty();

        assertThat(reject(snapshot(1, "ab"), "--renumber")).contains("none of their events");
        assertThat(server.snapshots(STREAM)).containsExactly("a");

        load(events("0a 1b") + snapshot(1, "ab"), "--renumber");
        assertThat(server.snapshots(STREAM)).containsExactly("a", "ab");
    }

    @Test
    void erasureOfARenumberedEventFromAnEarlierFile_isRejected() throws IOException {
        load(events("2c 3d") + erasure(1), "--erase", "--renumber");

        assertThat(reject(events("4e") + erasure(2), "--erase", "--renumber"))
                .contains("line 2", "EERASE");
        assertThat(server.payloads(STREAM)).containsExactly("c", "d");
    }

    @Test
    void erasure_isRejectedUnlessAStoredLineConfirmsTheVersions() throws IOException {
        load(events("0a 1b 2c"));

        assertThat(reject(erasure(1), "--erase")).contains("ESCAN s 0 2", "EERASE s VERSION");
        assertThat(load(events("2c") + erasure(0), "--erase")).isEmpty();
        assertThat(server.payloads(STREAM)).containsExactly("", "b", "c");
    }

    @Test
    void erasureOfAVersionThatTwoEventsHave_isRejected() throws IOException {
        assertThat(reject(events("0a 0x 1y") + erasure(0), "--erase", "--ignore-versions"))
                .contains("line 4", "only by version");

        assertThat(server.payloads(STREAM)).isEmpty();
    }

    @Test
    void snapshotOfAVersionThatTwoEventsHave_isSkipped() throws IOException {
        assertThat(load(events("0a 0x") + snapshot(0, "x"), "--renumber", "--ignore-versions"))
                .contains("1 snapshots were skipped");

        assertThat(server.state(STREAM)).isEqualTo("ax");
    }

    /** Imports the lines and returns the warnings. */
    private String load(String lines, String... options) throws IOException {
        CommandLineResult run = server.importFrom(write(lines), options);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.err();
    }

    private String reject(String lines, String... options) throws IOException {
        CommandLineResult run = server.importFrom(write(lines), options);
        assertThat(run.exitCode()).as(run.err()).isOne();
        return run.err();
    }

    private Path write(String lines) throws IOException {
        return Files.writeString(directory.resolve("events.jsonl"), lines.replace('\'', '"'));
    }

    private static String events(String words) {
        return Stream.of(words.split(" "))
                .map(PartialImportTest::event)
                .collect(Collectors.joining());
    }

    private static String event(String word) {
        String position =
                word.length() == 1
                        ? ""
                        : ",'stream_version':%c,'partition_id':0,'partition_sequence':%1$c,'event_id':'%s','partition_key':'%s'"
                                .formatted(
                                        word.charAt(0),
                                        UUID.nameUUIDFromBytes(
                                                word.getBytes(StandardCharsets.UTF_8)),
                                        PartitionKeyRule.TAG.keyOf(StreamId.of("s")));
        return "{'stream':'s','name':'N','payload':'%c'%s}%n"
                .formatted(word.charAt(word.length() - 1), position);
    }

    private static String snapshot(int version, String state) {
        return ("{'stream':'s~','name':'N','partition_key':'%s','payload':'%s',"
                        + "'metadata':{'stream_version':'%d'}}%n")
                .formatted(key(), state, version);
    }

    private static String erasure(int version) {
        return ("{'stream':'$erased','name':'StreamErased','payload':{'stream':'s',"
                        + "'partition_key':'%s','first_version':%d,'last_version':%d,"
                        + "'first_sequence':0,'last_sequence':9}}%n")
                .formatted(key(), version, version);
    }

    private static UUID key() {
        return PartitionKeyRule.TAG.keyOf(StreamId.of(STREAM)).toUuid();
    }
}
