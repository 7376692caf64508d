package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests files without ids and versions. In a file such as {@code a1 b}, each word is a line with a
 * payload and, optionally, the day of its timestamp. Every file has another name.
 */
@IntegrationTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ImportOrderAndDuplicatesTest {
    private Path directory;
    private TransferServerFixture server;
    private int streams;
    private int files;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        server = new TransferServerFixture(directory.resolve("store"), /* compacts= */ false);
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void nextStream() {
        streams++;
    }

    @ParameterizedTest
    @ValueSource(strings = {"a3 b2 c1", "a3 b3 c1"})
    void streamSortedNewestFirst_isStoredOnlyOnRequest(String lines) throws IOException {
        assertThat(load(lines).err()).contains("line 2", "newest first", "nothing was imported");
        assertThat(load(lines, "--check").exitCode()).isOne();
        assertThat(stored()).isEmpty();

        assertThat(load(lines, "--ignore-versions").exitCode()).isZero();
        assertThat(stored()).isEqualTo("abc");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a2 b1 c3", "a1 b3 c2", "a1 b1 c1"})
    void clockThatWentBack_isAccepted(String lines) throws IOException {
        assertThat(load(lines).exitCode()).isZero();
        assertThat(stored()).isEqualTo("abc");
    }

    @Test
    void filesInReverseOrder_areRejected() throws IOException {
        load("b2");

        assertThat(load("a1").err()).contains("older than the stored events");
        assertThat(stored()).isEqualTo("b");
    }

    @ParameterizedTest
    @CsvSource({
        "a b, a b, ab",
        "a b, a b c, abc",
        "a a, a a a, aaa",
        "a b, c d, abcd",
        "a b, c a, abca",
        "a1 b2, a1 b2, ab",
        "a1 b2, b2 c3, abc",
        "a1 b2, a3 b4, abab"
    })
    void secondFile_addsExactlyItsNewLines(String first, String second, String stored)
            throws IOException {
        load(first);

        CommandLineResult run = load(second);

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(stored()).isEqualTo(stored);
    }

    @ParameterizedTest
    @CsvSource({
        "a b, a c",
        "a b, a",
        "a b, b",
        "a b, b c",
        "a b c, x b",
        "a b c, b",
        "a b c, a c d",
        "a b c, a c b"
    })
    void secondFileThatSharesLines_needsASource(String first, String second) throws IOException {
        load(first);

        assertThat(load(second).err()).contains("--source WORD", "nothing was imported");
        assertThat(load(second, "--ignore-versions").exitCode()).isOne();
        for (int run = 0; run < 2; run++) {
            assertThat(load(second, "--source=june").exitCode()).isZero();
            assertThat(stored()).isEqualTo((first + second).replace(" ", ""));
        }
    }

    @Test
    void eventsOfTheApplication_neitherCountAsLinesNorPreventARepetition() throws IOException {
        server.call("EAPPEND", stream(), "N", "a");
        load("a b");
        server.call("EAPPEND", stream(), "N", "x");

        assertThat(load("a b").out()).contains("0 new, 2 already there");
        assertThat(load("a b c").exitCode()).isZero();
        assertThat(stored()).isEqualTo("aabxc");
    }

    @Test
    void lineWithoutATime_followsEventsWhoseTimesFall() throws IOException {
        load("a2 b1", "--ignore-versions");

        assertThat(load("c").exitCode()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b", "a1 b2"})
    void importThatBeganWithASource_needsThatSource(String lines) throws IOException {
        load(lines, "--source=events.csv");

        assertThat(load(lines + " c").err()).contains("the --source of the earlier import");
        assertThat(load(lines + " c", "--ignore-versions").exitCode()).isOne();
        assertThat(load(lines + " c", "--source=events.csv").exitCode()).isZero();
        assertThat(stored()).isEqualTo("abc");
    }

    @Test
    void fileThatWasSavedInAnotherForm_isNotStoredTwice() throws IOException {
        load("a1 b2");
        Path resaved =
                Files.writeString(
                        directory.resolve("resaved.jsonl"),
                        "{\"stream\":\"%s\",\"name\":\"N\",\"payload\":\"a\",\"timestamp\":\"2024-05-01T00:00:00.000Z\"}"
                                .formatted(stream()));

        assertThat(server.importFrom(resaved).err())
                .contains("equals an event of an earlier import");
        assertThat(stored()).isEqualTo("ab");
    }

    @Test
    void doubledBackslashes_areStoredOnlyIfTheFormatIsNamed() throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("copy.jsonl"),
                        "{\"stream\":\"%s\",\"name\":\"N\",\"payload\":\"a\\\\nb\"}"
                                .formatted(stream()));

        assertThat(server.importFrom(file).err()).contains("doubled", "--format jsonl");
        assertThat(stored()).isEmpty();
        server.importFrom(file, "--format", "jsonl");
        assertThat(stored()).isEqualTo("a\\nb");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"stream,name|0", "connection failed, try again|1"})
    void singleLine_isAcceptedOnlyAsAHeader(String line, int exitCode) throws IOException {
        Path file = Files.writeString(directory.resolve("single.csv"), line + "\n");

        assertThat(server.importFrom(file).exitCode()).isEqualTo(exitCode);
    }

    private String stream() {
        return "account-" + streams;
    }

    private String stored() throws IOException {
        return String.join("", server.payloads(stream()));
    }

    private CommandLineResult load(String lines, String... options) throws IOException {
        List<String> rows = new ArrayList<>(List.of("stream,name,payload,timestamp"));
        for (String line : lines.split(" ", -1)) {
            String time = line.length() == 1 ? "" : "2024-05-0" + line.charAt(1) + "T00:00:00Z";
            rows.add("%s,N,%c,%s".formatted(stream(), line.charAt(0), time));
        }
        return server.importFrom(Files.write(directory.resolve(++files + ".csv"), rows), options);
    }
}
