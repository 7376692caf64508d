package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SampledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import io.sierra.tools.imports.BatchLimits;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests repeated and corrected imports of files with versions. In a file such as {@code 1a 2b},
 * each word is a line with a version and a payload, and the payload {@code !} makes a line invalid.
 */
@IntegrationTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class VersionedImportTest {
    private enum Source {
        PLAIN,
        /** Each export has another value in an ignored column. */
        CHANGING,
        CHANGING_WITH_TIMES,
        WITH_IDS
    }

    private Path directory;
    private TransferServerFixture server;
    private Source source = Source.CHANGING;
    private int streams;
    private int exports;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        server = new TransferServerFixture(directory.resolve("store"), /* compacts= */ true);
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void nextStream() {
        source = Source.CHANGING;
        streams++;
    }

    @ParameterizedTest
    @CsvSource({
        "0a 1b, 0a 1b 2c, abc",
        "1a 2b, 1a 2b 3c, abc",
        "1a 2b 3c, 1a 2b, abc",
        "1a 2b 3c, 2b 3c 4d, abcd",
        "0a 1b, 2a, aba",
        "0a 1b, 2c 3a, abca",
        "5a 6b 7c, 8b 9d, abcbd",
        "0a 1b 2c, 1b 2c 3d, abcd",
        "1a 2b, 3c, abc",
        "0a 1b, 2c, abc",
        "1a 2b 3c, 1a 3c, abc",
        "1a 2b, 1a 2b 1a 3c, abc",
        "1a 5b, 1a 5b 9c, abc",
        "1a 2! 3c, 1a 2! 3c 4d, acd",
        "1a 2b 3!, 1a 2b 3c, abc"
    })
    void fileThatFits_addsOnlyItsNewLines(String first, String second, String stored)
            throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            load(first, "--skip-bad", "--renumber");
            CommandLineResult run = load(second, "--skip-bad");

            assertThat(run.exitCode()).as("%s: %s", source, run.err()).isZero();
            assertThat(stored()).as(source.name()).isEqualTo(stored);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1a 2b 3c, 1a 2x 3c 4d, 3",
        "1a 2b, 1a 2x 3c, 3",
        "0a 1b, 0x 1b 2c, 2",
        "1a 2b, 1x 2b 3c, 2",
        "1a 2! 3c, 1a 2b 3c 4d, 3",
        "1a 2! 3c, 1a 2b, 3",
        "1! 2b, 1a 2b, ",
        "1! 2b 3c, 1a 2b 3c, "
    })
    void fileThatDoesNotFit_storesNothing(String first, String second, Integer line)
            throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            load(first, "--skip-bad", "--renumber");
            String before = stored();
            CommandLineResult run = load(second);

            assertThat(run.exitCode()).as(source.name()).isEqualTo(1);
            assertThat(run.err())
                    .contains(line == null ? "line" : "line " + line + ":", "nothing was imported");
            assertThat(stored()).isEqualTo(before);
        }
    }

    @Test
    void fileThatBeginsWithTheSkippedLine_isAConflict() throws IOException {
        for (Source next : List.of(Source.PLAIN, Source.CHANGING_WITH_TIMES, Source.WITH_IDS)) {
            nextStream();
            source = next;
            load("1a 2! 3c", "--skip-bad");

            assertThat(load("2b 3c").exitCode()).as(source.name()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"1! 2b, b", "1! 2b 3c, bc", "5b 7c, bc"})
    void streamWithoutItsFirstVersion_isNotStoredTwice(String lines, String stored)
            throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            load(lines, "--skip-bad", "--renumber");
            load(lines, "--skip-bad", "--renumber");

            assertThat(stored()).as(source.name()).isEqualTo(stored);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1a, 1a 2b, ab",
        "1a 2b 3c, 3c 4d, abcd",
        "6a 7b 8c, 7b 8c 9d, abcd",
        "6a 7b 8c, 7b, abc",
        "6a 7b 8c, 7x 8c 9d, ",
        "1a 2! 3c 4d, 3c 4d 5e, acde",
        "0a 1b, 2b 3c, abbc"
    })
    void fileThatOverlaps_addsOnlyItsNewLines_orIsRejected(
            String earlier, String lines, String correct) throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            assertThat(load(earlier, "--skip-bad", "--renumber").exitCode()).isZero();
            String before = stored();

            CommandLineResult run = load(lines);

            assertThat(run.exitCode())
                    .as("%s: %s", source, run.err())
                    .isEqualTo(correct == null ? 1 : 0);
            assertThat(stored()).as(source.name()).isEqualTo(correct == null ? before : correct);
        }
    }

    /** The ids of an import with a source record no versions, so only the contents can tell. */
    @ParameterizedTest
    @CsvSource({
        "1a 2b, 1a 2b 1a 3c, abc",
        "0a 1b 2c, 1b 2c 3d, abcd",
        "1a 2b 3c, 2b 3c 4d, abcd",
        "1a 5b, 1a 5b 9c, abc",
        "1a 2b, 3c, abc",
        "0a 1b, 2c, abc",
        "1a 2b 3c, 3c 4d, ",
        "1a 5b 9c, 5b 9c, ",
        "1a 2b 3c, 1a 2x 3c 4d, "
    })
    void linesOfAnImportWithASource_areRecognizedByContents_orRejected(
            String earlier, String lines, String correct) throws IOException {
        for (Source next : List.of(Source.CHANGING, Source.CHANGING_WITH_TIMES)) {
            nextStream();
            source = next;
            load(earlier, "--source=events.csv");
            String before = stored();

            CommandLineResult run = load(lines);

            assertThat(run.exitCode())
                    .as("%s: %s", source, run.err())
                    .isEqualTo(correct == null ? 1 : 0);
            assertThat(stored()).as(source.name()).isEqualTo(correct == null ? before : correct);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1a, 1a 2b, ab",
        "1a 2b 3c, 3c 4d, abcd",
        "6a 7b 8c, 7b 8c 9d, abcd",
        "0a 1b, 2b 3c, abbc"
    })
    void timestamps_showWhetherALineIsStored(String first, String second, String stored)
            throws IOException {
        source = Source.CHANGING_WITH_TIMES;
        load(first, "--renumber");

        assertThat(load(second).exitCode()).isZero();
        assertThat(stored()).isEqualTo(stored);
    }

    @Test
    void otherStream_showsThatTheSourceCountsFromOne() throws IOException {
        String other = "other-" + streams;
        for (String stream : List.of(stream(), other)) {
            server.call("EAPPEND", stream, "N", "PAYLOAD", "a");
            server.call("EAPPEND", stream, "N", "PAYLOAD", "b");
        }
        Path file = directory.resolve("delta.csv");
        String rows =
                "stream,name,stream_version,payload\n%1$s,N,2,b\n%1$s,N,3,c\n".formatted(stream());

        assertThat(server.importFrom(Files.writeString(file, rows)).err())
                .contains("may be stored or new");
        server.importFrom(Files.writeString(file, rows + other + ",N,1,a"));

        assertThat(stored()).isEqualTo("abc");
    }

    @Test
    void concurrentImportOfTheSameLines_stopsTheImport() throws IOException {
        load("1a 2b");
        Path file = Files.copy(write("1a 2b 3c"), directory.resolve("concurrent.csv"));
        int[] reads = {0};
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(),
                        "unused",
                        command -> {
                            if (command.getFirst().equals("ESVER")
                                    && command.contains(stream())
                                    && ++reads[0] == 1) {
                                assertThatCode(() -> load("1a 2b 3c", "--source=other"))
                                        .doesNotThrowAnyException();
                            }
                            return false;
                        })) {
            assertThat(proxy.run(directory, "import", file.toString(), "--map=payload=data").err())
                    .contains("another client appended");
        }
        assertThat(server.importFrom(file, "--map=payload=data").out()).contains("3 already there");
        assertThat(stored()).isEqualTo("abc");
    }

    @ParameterizedTest
    @EnumSource
    void appendOfAnotherClientWithinABatch_neverReordersTheLines(Source next) throws IOException {
        source = next;
        Path file = write("1a 2b 3c");
        AtomicBoolean hasAppended = new AtomicBoolean();
        Predicate<List<String>> appendBeforeSecondLine =
                command -> {
                    if (command.contains("b")
                            && command.contains("0")
                            && !hasAppended.getAndSet(true)) {
                        assertThatCode(() -> server.call("EAPPEND", stream(), "N", "x"))
                                .doesNotThrowAnyException();
                    }
                    return false;
                };
        try (RejectingProxy proxy =
                new RejectingProxy(server.address(), "unused", appendBeforeSecondLine)) {
            CommandLineResult run =
                    proxy.run(directory, "import", file.toString(), "--map=payload=data");

            assertThat(stored()).isEqualTo("axc");
            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.err()).contains("line 3: another client", "later lines");
        }
        assertThat(server.importFrom(file, "--map=payload=data").exitCode()).isEqualTo(1);
        assertThat(server.importFrom(file, "--map=payload=data", "--ignore-versions").exitCode())
                .isZero();
        assertThat(stored()).isEqualTo("axcb");
    }

    @Test
    void userWithoutEscan_mustWaiveTheComparison() throws IOException {
        load("1a 2b");
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(), "NOPERM no", command -> command.contains("ESCAN"))) {
            String file = write("3c").toString();
            assertThat(proxy.run(directory, "import", file, "--map=payload=data").err())
                    .contains("+escan", "--ignore-versions", "--source");
            assertThat(stored()).isEqualTo("ab");
            proxy.run(
                    directory,
                    "import",
                    file,
                    "--map=payload=data",
                    "--ignore-versions",
                    "--source=x");
        }
        assertThat(stored()).isEqualTo("abc");
    }

    @Test
    void exportFromASmallTime_isAccepted() {
        assertThat(
                        server.exportTo(
                                directory.resolve("all.jsonl"),
                                "--from-time=1970-01-01T00:00:10Z",
                                "--prefix=none"))
                .exists();
    }

    @Test
    void ignoreVersions_doesNotDoubleTheLinesOfAnImportWithASource() throws IOException {
        source = Source.PLAIN;
        load("1a 3c", "--source=events.csv");

        assertThat(load("1a 2b 3c", "--ignore-versions").err()).contains("--source");
        load("1a 2b 3c", "--ignore-versions", "--source=events.csv");
        assertThat(stored()).isEqualTo("acb");
    }

    @Test
    void userWithoutEslife_doesNotTakeAMissingLineForExpired() throws IOException {
        source = Source.WITH_IDS;
        load("0a 2c");
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(), "NOPERM no", command -> command.contains("ESLIFE"))) {
            String file = write("0a 1b 2c").toString();

            assertThat(proxy.run(directory, "import", file, "--map=payload=data").err())
                    .contains("version 1 of stream", "nothing was imported");
        }
    }

    @Test
    void ignoreVersions_appendsTheCorrectedLine() throws IOException {
        source = Source.PLAIN;
        load("1a 2! 3c", "--skip-bad");

        assertThat(load("1a 2b 3c", "--skip-bad").err()).contains("--ignore-versions");
        assertThat(load("1a 2b 3c", "--ignore-versions").exitCode()).isZero();
        assertThat(stored()).isEqualTo("acb");
    }

    @ParameterizedTest
    @CsvSource({"0a, 0x 1y", "1a, 1x 2y", "1a 2b, 1x 2y"})
    void secondFileThatStartsTheStream_isRejected(String first, String second) throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            load(first);
            String before = stored();

            CommandLineResult run = load(second, "--source=other");

            assertThat(run.exitCode()).as(source.name()).isOne();
            assertThat(stored()).isEqualTo(before);
        }
    }

    @Test
    void editedOnlyLineOfAStream_isFoundThroughTheOtherStreams() throws IOException {
        Path file = directory.resolve("single.csv");
        String text = "stream,name,stream_version,payload\nkept,N,1,a\nedited,N,1,";
        server.importFrom(Files.writeString(file, text + "b"));

        assertThat(server.importFrom(Files.writeString(file, text + "x")).err())
                .contains("line 3: version 1 of stream edited");
    }

    @Test
    void identicalEvents_areNeverDroppedSilently() throws IOException {
        load("0a 1a");

        assertThat(load("1a").out()).contains("0 new, 1 already there");
        assertThat(load("2a").out()).contains("1 new");
        assertThat(load("0a 1a 2a").out()).contains("0 new, 3 already there");
        assertThat(stored()).isEqualTo("aaa");

        nextStream();
        load("1a 2a");
        assertThat(load("3a 4a").out()).contains("2 new");
    }

    @Test
    @SystemTest
    void trimmedStream_getsOnlyNewLines() throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            load("1a 2b 3c 4d");
            server.call("ETRIM", stream(), "KEEP", 2);

            assertThat(load("1a 2b 3x 4d 5e").exitCode()).as(source.name()).isEqualTo(1);
            assertThat(load("1a 2b 3c 4d 5e").exitCode()).as(source.name()).isZero();
            assertThat(stored()).isEqualTo("cde");

            server.call("ETRIM", stream(), "KEEP", 0);
            server.awaitCompaction();
            load("1a 2b 3c 4d 5e 6f");
            assertThat(stored()).as(source.name()).isIn("", "f");
        }
    }

    @Test
    void erasedEvent_isNotStoredAgain() throws IOException {
        for (Source next : Source.values()) {
            nextStream();
            source = next;
            load("1a 2b");
            server.call("EERASE", stream(), 0, 0);

            assertThat(load("1a 2b 3c").out()).as(source.name()).contains("1 new, 2 already there");
            assertThat(stored()).isEqualTo("bc");
        }
    }

    @Test
    void verify_findsEventsWhoseIgnoredColumnHasChanged() throws IOException {
        try (TransferServerFixture own =
                new TransferServerFixture(directory.resolve("own"), false)) {
            source = Source.CHANGING_WITH_TIMES;
            own.importFrom(write("1a 2b"), "--map=payload=data");

            assertThat(own.importFrom(write("1a 2b"), "--map=payload=data", "--verify").out())
                    .contains(" 0 differences");
            assertThat(own.importFrom(write("1a 2x"), "--map=payload=data", "--verify").exitCode())
                    .isEqualTo(1);
        }
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void pipe_isCheckedLikeAFile() throws Exception {
        load("1! 2b", "--skip-bad", "--renumber");

        assertThat(pipe(Files.readString(write("1a 2b 3c"))).exitCode()).isEqualTo(1);
        assertThat(stored()).isEqualTo("b");
        assertThat(pipe("stream,name,data,timestamp\nd,N,1,01/02/2024\nd,N,2,13/02/2024").out())
                .contains("2 new");
        assertThat(pipe("Title\nstream,name,data\nt,N,1").out()).contains("1 new");
        assertThat(pipe("{\"stream\":\"m\",\"name\":\"N\"}").err())
                .contains("names the column data");
        assertThat(server.payloads("m")).isEmpty();
    }

    @ParameterizedTest
    @SystemTest
    @CsvSource({"1a 2b 3c, 0, abc", "1a 2x 3c, 1, ab"})
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void pipe_storesNewStreamsBeforeItEnds(String lines, int exitCode, String stored)
            throws Exception {
        load("1a 2b");
        String fresh = "fresh-" + streams;
        List<String> rows = Files.readAllLines(write(lines));
        int count = 4 * BatchLimits.LINES;

        CommandLineResult run =
                pipe(
                        out -> {
                            out.println(rows.getFirst());
                            for (int version = 1; version <= count; version++) {
                                out.println(fresh + "," + version + ",N,same,,," + "x".repeat(50));
                            }
                            out.flush();
                            long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
                            while (server.lastVersion(fresh) < count - 1) {
                                assertThat(deadline - System.nanoTime()).isPositive();
                                PollingSupport.pause();
                            }
                            rows.stream().skip(1).forEach(out::println);
                            // This line waits wherever a batch ends, because it follows a stored
                            // stream.
                            out.println(fresh + "," + (count + 1) + ",N,same,,,");
                        },
                        "--skip-bad");

        assertThat(run.exitCode()).as(run.err()).isEqualTo(exitCode);
        assertThat(run.err()).contains("waits for the end of the input");
        assertThat(stored()).isEqualTo(stored);
        assertThat(server.lastVersion(fresh)).isEqualTo(count - exitCode);
    }

    @Test
    void lineThatIsNotNewerThanTheLastEvent_needsAKnownVersion() throws IOException {
        String header = "stream,name,stream_version,payload,event_id,timestamp\n";
        String row = stream() + ",N,%d,%s,%s,2024-05-0%dT00:00Z\n";
        String second = row.formatted(1, "b", UUID.randomUUID(), 5);
        String third = row.formatted(2, "c", UUID.randomUUID(), 4);
        Path file = directory.resolve("clock.csv");
        server.importFrom(
                Files.writeString(
                        file, header + row.formatted(0, "a", UUID.randomUUID(), 1) + second));

        assertThat(server.importFrom(Files.writeString(file, header + third)).err())
                .contains("include that event in the file");
        assertThat(stored()).isEqualTo("ab");
        server.importFrom(Files.writeString(file, header + second + third));
        assertThat(stored()).isEqualTo("abc");
    }

    @Test
    void lineThatEqualsAnEventAfterAGap_isNotDroppedSilently() throws IOException {
        load("0a 1b");

        assertThat(load("0a 2b").exitCode()).isOne();
        assertThat(load("0a 1b 2b").exitCode()).isZero();
        assertThat(stored()).isEqualTo("abb");
    }

    @Test
    void correctedFirstLineThatEqualsALaterEvent_isRejected() throws IOException {
        load("1! 2a 3b", "--skip-bad", "--renumber");

        assertThat(load("1b 2a 3b").err()).contains("nothing was imported");
        assertThat(load("1b 2a 3b", "--verify").err()).contains("line 2: the store has no event");
    }

    @Test
    void streamThatLacksItsFirstVersions_needsRenumbering() throws IOException {
        assertThat(load("2b 3c").err()).contains("--renumber", "nothing was imported");
        assertThat(load("2b 3c", "--renumber").exitCode()).isZero();
        assertThat(load("1a").err()).contains("nothing was imported");
        assertThat(stored()).isEqualTo("bc");
    }

    /** Each export has the whole stream so far, with one line that may be invalid or edited. */
    @ParameterizedTest
    @EnumSource
    @SampledTest
    void randomExports_addExactlyTheirNewLinesOrNothing(Source next) throws IOException {
        SplittableRandom random = new SplittableRandom(next.name().hashCode());
        for (int round = 0; round < TestScale.choose(2, 8); round++) {
            nextStream();
            source = next;
            int base = random.nextInt(2);
            List<String> history = new ArrayList<>(List.of(base + "a", (base + 1) + "b"));
            NavigableSet<String> model = new TreeSet<>(history);
            load(String.join(" ", history));
            for (int version = base + 2; version < 9; version += random.nextInt(1, 3)) {
                history.add(version + Character.toString('a' + history.size()));
                List<String> lines = new ArrayList<>(history);
                if (random.nextInt(3) == 0) {
                    int index = random.nextInt(2, lines.size());
                    lines.set(
                            index, lines.get(index).charAt(0) + (random.nextBoolean() ? "!" : "x"));
                }
                String file = String.join(" ", lines);
                boolean hasInvalidLine = lines.removeIf(line -> line.endsWith("!"));
                boolean fits =
                        lines.stream().limit(model.size()).toList().equals(List.copyOf(model));

                CommandLineResult run = hasInvalidLine ? load(file, "--skip-bad") : load(file);

                if (fits || !hasInvalidLine) {
                    assertThat(run.exitCode())
                            .as("%s after %s", file, model)
                            .isEqualTo(fits ? 0 : 1);
                }
                if (run.exitCode() == 0) {
                    lines.stream()
                            .filter(line -> line.charAt(0) > model.getLast().charAt(0))
                            .forEach(model::add);
                }
                assertThat(stored())
                        .as(file)
                        .isEqualTo(String.join("", model).replaceAll("\\d", ""));
            }
        }
    }

    @Test
    void nextVersionWithNewContents_getsNoWarning() throws IOException {
        load("1a 2b");

        assertThat(load("3c").err().lines()).containsExactly("the column flag is not imported");
        assertThat(stored()).isEqualTo("abc");
    }

    @ParameterizedTest
    @CsvSource({"1a 2! 3c, 2b, acb", "0a 1! 2c, 1b, acb", "1a 2! 3c 4d, 2b, acdb"})
    void fileOfOnlyCorrectedLines_isAppendedOnlyOnRequest(
            String first, String second, String stored) throws IOException {
        for (Source next : List.of(Source.PLAIN, Source.CHANGING, Source.CHANGING_WITH_TIMES)) {
            nextStream();
            source = next;
            load(first, "--skip-bad");

            assertThat(load(second).err())
                    .as(source.name())
                    .contains("--ignore-versions", "nothing was imported");
            assertThat(load(second, "--ignore-versions").exitCode()).isZero();
            assertThat(stored()).isEqualTo(stored);
        }
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void pipeThatBeginsWithoutAVersion_isComparedWithTheStore() throws Exception {
        load("1a 2b");
        List<String> rows = new ArrayList<>(Files.readAllLines(write("2x")));
        rows.add(1, "unversioned,,N,x,,,");

        assertThat(pipe(out -> rows.forEach(out::println)).exitCode()).isOne();
        assertThat(stored()).isEqualTo("ab");
    }

    @ParameterizedTest
    @CsvSource({"0a 1b 2c, 1, ac", "1a 2b 3c, 2, ac", "1a 5b 9c, 5, ac"})
    void erasure_appliesToLinesThatAreRecognizedByContents(String lines, int version, String stored)
            throws IOException {
        load(lines);

        CommandLineResult run =
                server.importFrom(writeJson(lines, erasure(version, version)), "--erase");

        assertThat(run.out()).as(run.err()).contains("0 new, 3 already there, 0 failed, 1 erased");
        assertThat(stored()).isEqualTo(stored);
    }

    @Test
    void erasure_followsRenumberedLinesWithoutAPartitionKey() throws IOException {
        server.importFrom(writeJson("0a 2c", erasure(0, 1)), "--erase");

        assertThat(server.payloads(stream())).containsExactly("", "c");
    }

    @Test
    void erasure_canBeRepeatedAfterOneLineWasReformatted() throws IOException {
        Path file = writeJson("1a 2b 3c 4d", erasure(1, 3));
        server.importFrom(file, "--erase");
        Files.writeString(file, Files.readString(file).replace("\"b\"", " \"b\""));

        CommandLineResult run = server.importFrom(file, "--erase");

        assertThat(run.out()).as(run.err()).contains("0 new, 4 already there, 0 failed, 3 erased");
        assertThat(stored()).isEqualTo("d");
    }

    @Test
    void snapshot_isAdjustedToLinesThatAreRecognizedByContents() throws IOException {
        load("1a 2b 3c");
        String snapshot =
                ("{'stream':'%s~','name':'Snapshot','partition_key':'%s','payload':'AB',"
                                + "'metadata':{'event_version':'1','stream_version':'2'}}")
                        .formatted(stream(), key());
        Path file = writeJson("1a 2b 3c", snapshot);

        assertThat(server.importFrom(file).err()).contains("nothing was imported", "--renumber");
        assertThat(server.importFrom(file, "--renumber").exitCode()).isZero();
        assertThat(server.state(stream())).isEqualTo("ABc");
    }

    /** If the source counts from 1, the first line is the last trimmed event. */
    @ParameterizedTest
    @CsvSource({"2, 1b 2x 3d 4e, 0a 1b 2c 3d 4e, --skip-bad, cd", "0, 4e, 4e, --append-older, ''"})
    void firstLineThatMayHaveBeenTrimmed_isRejected(
            int kept,
            String lines,
            String accepted,
            String option,
            String remaining,
            @TempDir Path store)
            throws IOException {
        try (TransferServerFixture own = new TransferServerFixture(store, false)) {
            own.importFrom(write("0a 1b 2c 3d"), "--map=payload=data", "--source=events.csv");
            own.call("ETRIM", stream(), "KEEP", kept);

            assertThat(own.importFrom(write(lines), "--map=payload=data").err())
                    .contains("nothing was imported");
            assertThat(own.importFrom(write(accepted), "--map=payload=data", option).out())
                    .contains("1 new");
            assertThat(String.join("", own.payloads(stream()))).isEqualTo(remaining + "e");
        }
    }

    private String key() {
        return StreamId.of(stream()).defaultPartitionKey().toString();
    }

    private String erasure(int first, int last) {
        return ("{'stream':'$erased','name':'StreamErased','event_id':'%s','payload':{'stream':'%s',"
                    + "'partition_key':'%s','first_version':%d,'last_version':%d,"
                    + "'first_sequence':0,'last_sequence':9}}")
                .formatted(
                        UUID.nameUUIDFromBytes(stream().getBytes(UTF_8)),
                        stream(),
                        key(),
                        first,
                        last);
    }

    private Path writeJson(String lines, String lastRow) throws IOException {
        List<String> rows = new ArrayList<>();
        for (String line : lines.split(" ", -1)) {
            rows.add(
                    "{'stream':'%s','name':'N','stream_version':%c,'payload':'%s'}"
                            .formatted(stream(), line.charAt(0), line.substring(1)));
        }
        rows.add(lastRow);
        rows.replaceAll(row -> row.replace('\'', '"'));
        return Files.write(directory.resolve("events.jsonl"), rows);
    }

    private CommandLineResult pipe(String text) throws Exception {
        return pipe(out -> out.print(text));
    }

    private CommandLineResult pipe(ThrowingConsumer<PrintWriter> producer, String... options)
            throws Exception {
        return pipe(server, producer, options);
    }

    private CommandLineResult pipe(
            TransferServerFixture target, ThrowingConsumer<PrintWriter> producer, String... options)
            throws Exception {
        Path pipe = directory.resolve("pipe-" + exports++);
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        FutureTask<Path> writer =
                new FutureTask<>(() -> {
                    try (PrintWriter out = new PrintWriter(pipe.toFile(), UTF_8)) {
                        producer.accept(out);
                    }
                    return pipe;
                });
        Thread.ofPlatform().daemon().start(writer);
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.add("--map=payload=data");
        CommandLineResult run = target.importFrom(pipe, arguments.toArray(String[]::new));
        writer.get();
        return run;
    }

    private String stream() {
        return "order-" + streams;
    }

    private String stored() throws IOException {
        return String.join("", server.payloads(stream()));
    }

    private CommandLineResult load(String lines, String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.add("--map=payload=data");
        return server.importFrom(write(lines), arguments.toArray(String[]::new));
    }

    private Path write(String lines) throws IOException {
        exports++;
        List<String> rows =
                new ArrayList<>(List.of("stream,stream_version,name,data,timestamp,event_id,flag"));
        for (String line : lines.split(" ", -1)) {
            int version = line.charAt(0) - '0';
            rows.add(
                    "%s,%d,%s,%s,%s,%s,%s"
                            .formatted(
                                    stream(),
                                    version,
                                    line.endsWith("!") ? "" : "N",
                                    line.substring(1),
                                    source == Source.CHANGING_WITH_TIMES
                                            ? TransferServerFixture.START_MILLIS + version
                                            : "",
                                    source == Source.WITH_IDS
                                            ? UUID.nameUUIDFromBytes(
                                                    (stream() + "/" + version).getBytes(UTF_8))
                                            : "",
                                    source == Source.PLAIN ? 0 : exports));
        }
        return Files.write(directory.resolve("events.csv"), rows);
    }
}
