package io.sierra.tools.transfer;

import static io.sierra.tools.transfer.TransferServerFixture.START_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which events the erasures in a file hit. Both stores have one partition, so that other
 * events get the same sequences, and all timestamps precede the erasures.
 */
@SystemTest
final class ErasureImportTest {
    /** How the erasures reach the file. */
    enum Format {
        TOMBSTONES,
        WHOLE_EXPORT,
        DUMP,
        WITHOUT_IDS
    }

    @TempDir private Path directory;
    private TransferServerFixture source;
    private TransferServerFixture target;

    @BeforeEach
    void start() throws IOException {
        source = new TransferServerFixture(directory.resolve("source"), false, /* partitions= */ 1);
        target = new TransferServerFixture(directory.resolve("target"), false, /* partitions= */ 1);
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        target.close();
    }

    @Test
    void newerEventsAtTheSamePositions_stay() throws IOException {
        append(source, "a");
        copy();
        append(source, "b", "c");
        source.call("EERASE", "s", "-", "+");
        Path file = erasures(Format.TOMBSTONES);
        source.awaitNextMillisecond();
        append(target, "x", "y");

        succeeds(target.importFrom(file, "--erase"));

        assertThat(target.payloads("s")).containsExactly("", "x", "y");
    }

    @ParameterizedTest
    @CsvSource({"TOMBSTONES, false", "TOMBSTONES, true", "WITHOUT_IDS, false", "WITHOUT_IDS, true"})
    void restoredStore_losesOnlyTheErasedEvents(Format format, boolean isDeleted)
            throws IOException {
        append(source, "a", "b");
        source.snapshot("s", START_MILLIS);
        source.append("t", "kept", START_MILLIS);
        source.call("ELATER", "+1h", "timer", "Due", "secret");
        restoreTarget();
        append(source, "c");
        source.append("t", "lost", START_MILLIS);
        source.call("EERASE", "s", "-", "+");
        source.call("EERASE", "t", 1, 1);
        source.call("EERASE", "timer", "-", "+");
        if (isDeleted) {
            source.call("ETRIM", "s", "ALL");
            source.call("ETRIM", "t", "ALL");
        }
        Path file = erasures(format);
        source.awaitNextMillisecond();
        if (!isDeleted) {
            append(target, "new");
        }

        for (int i = 0; i < 2; i++) {
            succeeds(target.importFrom(file, "--erase"));
            assertThat(String.join("", target.payloads("s"))).isEqualTo(isDeleted ? "" : "new");
            assertThat(target.snapshots("s")).containsExactly("");
            assertThat(target.payloads("t")).containsExactly("kept");
            assertThat(target.call("ELATERS").get("deadlines").elements()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"TOMBSTONES, false, 0", "TOMBSTONES, true, 1", "WITHOUT_IDS, false, 1"})
    void olderEventsOfAnotherStore_stay(Format format, boolean isDeleted, int exitCode)
            throws IOException {
        append(target, "x", "y");
        append(source, "a", "b");
        source.call("EERASE", "s", 0, 1);
        if (isDeleted) {
            source.call("ETRIM", "s", "ALL");
        }

        assertThat(target.importFrom(erasures(format), "--erase").exitCode()).isEqualTo(exitCode);

        assertThat(target.payloads("s")).containsExactly("x", "y");
    }

    @ParameterizedTest
    @CsvSource({"TOMBSTONES, 3", "TOMBSTONES, -", "WHOLE_EXPORT, -", "DUMP, 3", "DUMP, -"})
    void renumberedCopy_losesOnlyTheErasedEvent(Format format, String first) throws IOException {
        append(source, "a", "b", "c", "d", "e", "f", "g");
        source.call("ETRIM", "s", "BEFORE", 3);
        copy("--renumber");
        source.call("EERASE", "s", first, 3);

        succeeds(target.importFrom(erasures(format), "--erase", "--renumber"));

        assertThat(target.payloads("s")).containsExactly("", "e", "f", "g");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3", "-"})
    void renumberedCopy_rejectsTombstonesWithoutIds(String first) throws IOException {
        append(source, "a", "b", "c", "d", "e", "f", "g");
        source.call("ETRIM", "s", "BEFORE", 3);
        copy("--renumber");
        source.call("EERASE", "s", first, 3);

        CommandLineResult run = target.importFrom(erasures(Format.WITHOUT_IDS), "--erase");

        assertThat(run.exitCode()).isOne();
        assertThat(target.payloads("s")).containsExactly("d", "e", "f", "g");
    }

    @Test
    void tombstoneWithoutIds_atOtherSequences_namesTheCommandAndErasesNothing() throws IOException {
        source.append("proven", "p", START_MILLIS);
        restoreTarget();
        target.append("other", "x", START_MILLIS);
        append(source, "a", "b");
        copy();
        source.call("EERASE", "proven", 0, 0);
        source.call("EERASE", "s", 0, 0);
        Path file = erasures(Format.WITHOUT_IDS);

        CommandLineResult run = target.importFrom(file, "--erase");

        assertThat(run.exitCode()).isOne();
        assertThat(target.payloads("proven")).containsExactly("p");
        assertThat(target.payloads("s")).containsExactly("a", "b");
        eraseAsAdvised(run, "a");
        succeeds(target.importFrom(file, "--erase", "--keep-deleted"));
        assertThat(target.payloads("proven")).containsExactly("");
        assertThat(target.payloads("s")).containsExactly("", "b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void renumberedCopy_withoutProof_listsTheMeantEvents(boolean isTrimmed) throws IOException {
        append(source, "a", "b", "c", "d", "e");
        source.call("ETRIM", "s", "BEFORE", 1);
        copy("--renumber");
        source.call("EERASE", "s", 3, 3);
        if (isTrimmed) {
            source.call("ETRIM", "s", "KEEP", 0);
        }
        Path file = erasures(isTrimmed ? Format.TOMBSTONES : Format.WITHOUT_IDS);

        eraseAsAdvised(target.importFrom(file, "--erase"), "d");

        succeeds(target.importFrom(file, "--erase", "--keep-deleted"));
        assertThat(target.payloads("s")).containsExactly("b", "c", "", "e");
    }

    @Test
    void newerEventsInTheRange_stayEvenIfTheirSuccessorMatches() throws IOException {
        append(source, "lost");
        source.call("EERASE", "s", 0, 0);
        Path file = erasures(Format.TOMBSTONES);
        source.awaitNextMillisecond();
        append(target, "x");
        String successor = target.call("EAPPEND", "s", "Added", "y").get("event_id").text();
        String ids = "\"event_ids\":{\"1\":\"%s\"}".formatted(successor);
        Files.writeString(file, Files.readString(file).replaceAll("\"event_ids\":.*?}", ids));
        assertThat(file).content().contains(successor);

        succeeds(target.importFrom(file, "--erase"));

        assertThat(target.payloads("s")).containsExactly("x", "y");
    }

    @Test
    void erasedNewestCheckpoint_isRejectedBeforeAnyErasure() throws IOException {
        append(source, "a");
        SecondCopyStateTest.catchUp(source);
        restoreTarget();
        long newest = source.call("ESVER", "$group-g").number();
        append(source, "b");
        SecondCopyStateTest.catchUp(source);
        assertThat(source.call("EERASE", "$group-g", 0, newest).isError()).isFalse();
        source.call("EERASE", "s", 0, 0);
        Path file = erasures(Format.TOMBSTONES);

        CommandLineResult run = target.importFrom(file, "--erase");

        assertThat(run.err()).contains("$group-g", "newest checkpoint", "nothing was imported");
        assertThat(target.payloads("s")).containsExactly("a");
        succeeds(target.importFrom(file, "--erase", "--keep-deleted"));
        assertThat(target.payloads("s")).containsExactly("");
    }

    @Test
    void tombstoneOfAnotherStore_appliesToAStreamWithErasedLines() throws IOException {
        append(source, "a", "b", "c");
        source.call("EERASE", "s", 0, 0);
        List<String> lines = new ArrayList<>(Files.readAllLines(export()));
        target.append("other", "x", START_MILLIS);
        copy();
        target.call("EERASE", "s", 1, 1);
        Path file = target.exportTo(directory.resolve("both.jsonl"), "--name=StreamErased");
        lines.addAll(Files.readAllLines(file));

        try (var empty = new TransferServerFixture(directory.resolve("empty"), false)) {
            succeeds(empty.importFrom(Files.write(file, lines)));

            assertThat(empty.payloads("s")).containsExactly("", "", "c");
        }
    }

    @Test
    void trimmedEvents_areIdentifiedByTheNextEvent_evenAtOtherSequences() throws IOException {
        target.append("other", "x", START_MILLIS);
        append(source, "a", "b", "c", "d");
        copy();
        source.call("EERASE", "s", 1, 1);
        source.call("ETRIM", "s", "BEFORE", 3);

        succeeds(target.importFrom(erasures(Format.TOMBSTONES), "--erase"));

        assertThat(target.payloads("s")).containsExactly("a", "", "c", "d");
    }

    @Test
    void longErasure_takesSeveralLines() throws IOException {
        for (int batch = 0; batch < 11; batch++) {
            source.call("MULTI");
            for (int i = 0; i < 100; i++) {
                source.call("EAPPEND", "s", "Added", "x");
            }
            source.call("EXEC");
        }
        copy();
        source.call("EERASE", "s", 0, 1_098);
        Path file = erasures(Format.TOMBSTONES);

        assertThat(succeeds(target.importFrom(file, "--erase")).out()).contains("1,099 erased");

        assertThat(Files.readAllLines(file)).hasSize(2);
        assertThat(String.join("", target.payloads("s"))).isEqualTo("x");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void secondCopy_erasesOnlyOnRequest_andKeepsNewerSnapshotsAndDeadlines(boolean hasTombstones)
            throws IOException {
        append(source, "a", "b");
        source.snapshot("s", START_MILLIS);
        copy();
        source.call("EERASE", "s", 1, 1);
        source.snapshot("s", START_MILLIS);
        source.call("ELATER", "+1h", "s", "Due");
        Path file = hasTombstones ? export() : export("--stream=s");

        CommandLineResult run = target.importFrom(file);

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("%n  s%n".formatted(), "--erase", "--keep-deleted");
        assertThat(target.snapshots("s")).containsExactly("ab");
        for (int i = 0; i < 2; i++) {
            succeeds(target.importFrom(file, "--erase"));
            assertThat(target.payloads("s")).containsExactly("a", "");
            assertThat(target.snapshots("s")).containsExactly("", "a");
            assertThat(target.call("ELATERS").get("deadlines").elements()).hasSize(1);
        }
        succeeds(target.importFrom(file));
    }

    @Test
    void keepDeleted_keepsTheContents() throws IOException {
        append(source, "a");
        copy();
        source.call("EERASE", "s", 0, 0);
        append(source, "b");

        copy("--keep-deleted");

        assertThat(target.payloads("s")).containsExactly("a", "b");
    }

    @Test
    void firstCopy_needsNoOption_andGetsNoAdvice() throws IOException {
        append(source, "a", "b");
        source.call("EERASE", "s", 0, 0);

        assertThat(succeeds(target.importFrom(export())).err()).doesNotContain("erase");

        assertThat(target.payloads("s")).containsExactly("", "b");
    }

    @ParameterizedTest
    @CsvSource({"--stream=s, false", "--name=StreamErased, false", "--name=StreamErased, true"})
    void concatenatedExports_storeNoErasedContents(String filter, boolean startsWithErasure)
            throws IOException {
        append(source, "a", "b");
        List<String> lines = new ArrayList<>(Files.readAllLines(export()));
        source.call("EERASE", "s", 0, 0);
        lines.addAll(startsWithErasure ? 0 : lines.size(), Files.readAllLines(export(filter)));

        succeeds(target.importFrom(Files.write(directory.resolve("both.jsonl"), lines)));

        assertThat(target.payloads("s")).containsExactly("", "b");
    }

    /** Reads the suspects with the printed command, and erases the one with this payload. */
    private void eraseAsAdvised(CommandLineResult run, String payload) throws IOException {
        assertThat(run.exitCode()).isOne();
        Matcher advice = Pattern.compile("read with (.*); erase with (.*)").matcher(run.err());
        assertThat(advice.find()).as(run.err()).isTrue();
        for (RespReply event : target.call((Object[]) advice.group(1).split(" ", -1)).events()) {
            if (event.get("payload").text().equals(payload)) {
                String version = Long.toString(event.get("stream_version").number());
                target.call((Object[]) advice.group(2).replace("VERSION", version).split(" ", -1));
            }
        }
    }

    private static void append(TransferServerFixture store, String... payloads) throws IOException {
        for (String payload : payloads) {
            store.append("s", payload, START_MILLIS);
        }
    }

    /** Replaces the target with a restore of the source. */
    private void restoreTarget() throws IOException {
        String address = "--address=127.0.0.1:" + source.address().getPort();
        succeeds(CommandLineResult.of(directory, "backup", "backups", address));
        succeeds(CommandLineResult.of(directory, "restore", "backups", "--dir=restored"));
        target.close();
        target =
                new TransferServerFixture(
                        directory.resolve("restored"), false, /* partitions= */ 1);
    }

    private void copy(String... options) {
        succeeds(target.importFrom(export(), options));
    }

    private Path export(String... options) {
        return source.exportTo(directory.resolve("export.jsonl"), options);
    }

    private Path erasures(Format format) throws IOException {
        return switch (format) {
            case TOMBSTONES -> export("--name=StreamErased");
            case WHOLE_EXPORT -> export();
            case WITHOUT_IDS -> {
                Path file = export("--name=StreamErased");
                yield Files.writeString(
                        file, Files.readString(file).replaceAll("\"metadata\":.*?}},", ""));
            }
            case DUMP -> {
                String last = "--from=" + source.call("EPSEQ", 0).number();
                String store = "--dir=" + directory.resolve("source");
                CommandLineResult dump =
                        CommandLineResult.of(
                                directory, "dump", store, "--partition=0", last, "--for-import");
                yield Files.writeString(directory.resolve("dump.jsonl"), succeeds(dump).out());
            }
        };
    }

    private static CommandLineResult succeeds(CommandLineResult run) {
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }
}
