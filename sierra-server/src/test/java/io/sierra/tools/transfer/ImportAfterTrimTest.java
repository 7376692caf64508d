package io.sierra.tools.transfer;

import static io.sierra.tools.transfer.TransferServerFixture.START_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.SystemTest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests import and export of streams that were trimmed in the source or in the target. */
@SystemTest
final class ImportAfterTrimTest {
    @TempDir private Path directory;
    private TransferServerFixture source;
    private TransferServerFixture target;
    private long clock = START_MILLIS;

    @BeforeEach
    void start() throws IOException {
        source = new TransferServerFixture(directory.resolve("source"), /* compacts= */ false);
        target = new TransferServerFixture(directory.resolve("target"), /* compacts= */ true);
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        target.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repeatedImport_skipsExpiredLines_andAddsNewOnes(boolean isPipe) throws IOException {
        succeeds(importFrom(write("prices", 0, 600), isPipe));
        trimTarget(2);

        CommandLineResult run = succeeds(importFrom(write("prices", 0, 601), isPipe));

        assertThat(run.out()).contains("1 new, 2 already there, 0 failed, 598 skipped");
        assertThat(target.payloads("s")).containsExactly("598", "599", "600");
    }

    @Test
    void shortPipeWithExpiredEvents_isRejectedAsAWhole() throws IOException {
        String line = "{\"stream\":\"%s\",\"name\":\"E\",\"payload\":1,\"timestamp\":%d}\n";
        Path file =
                Files.writeString(
                        directory.resolve("lines"),
                        line.formatted("before", START_MILLIS)
                                + line.formatted("s", START_MILLIS)
                                + line.formatted("after", START_MILLIS));
        target.append("s", "expired", START_MILLIS + 1);
        trimTarget(0);

        assertRejected(importFrom(file, /* isPipe= */ true), "nothing was imported");
        assertThat(target.payloads("before")).isEmpty();
        assertThat(target.payloads("after")).isEmpty();

        CommandLineResult run = succeeds(importFrom(file, /* isPipe= */ true, "--append-older"));
        assertThat(run.out()).contains("3 new");
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 601})
    void shortPipeWithABadLine_storesNothing(int goodLines) throws IOException {
        succeeds(importFrom(write("prices", 0, 600), /* isPipe= */ true));
        trimTarget(2);
        List<String> lines = new ArrayList<>(Files.readAllLines(write("prices", 0, 603)));
        lines.add(goodLines, "{malformed");

        CommandLineResult run = pipe(lines);

        assertThat(run.exitCode()).isOne();
        assertThat(run.out()).contains("1 failed");
        assertThat(target.payloads("s")).containsExactly("598", "599");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shortPipeWithAReadError_storesNothing(boolean hasVersions) throws IOException {
        List<String> lines = new ArrayList<>(List.of(lineOfTrimmedStream(hasVersions)));
        IntStream.range(0, 50).forEach(version -> lines.add(versionedLine(version, version)));
        ByteArrayOutputStream gzip = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(gzip)) {
            Files.copy(Files.write(directory.resolve("lines"), lines), out);
        }
        Path truncated =
                Files.write(
                        directory.resolve("truncated"),
                        Arrays.copyOf(gzip.toByteArray(), gzip.size() - 4));

        CommandLineResult run = importFrom(truncated, /* isPipe= */ true);

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("cannot be read from");
        assertThat(target.payloads("s")).as(run.err()).isEmpty();
    }

    @Test
    void pipedExportWithABadLine_storesNothing() throws IOException {
        appendToSource("a", "b");
        source.snapshot("s", ++clock);
        List<String> lines = new ArrayList<>(Files.readAllLines(export()));
        lines.add("{malformed");

        assertThat(pipe(lines).exitCode()).isOne();
        assertThat(target.payloads("s")).isEmpty();

        assertThat(target.snapshots("s")).isEmpty();
    }

    @Test
    void waitingPipe_acceptsARepeatedLine_evenAfterTheLineHasExpired() throws IOException {
        List<String> lines =
                List.of(
                        lineOfTrimmedStream(/* hasVersion= */ false),
                        versionedLine(0, 0),
                        versionedLine(1, 1),
                        versionedLine(1, 1),
                        versionedLine(2, 2));

        assertThat(succeeds(pipe(lines)).out()).contains("4 new, 1 already there");
        assertThat(target.payloads("s")).containsExactly("0", "1", "2");

        trimTarget(1);
        succeeds(pipe(lines));
        assertThat(target.payloads("s")).containsExactly("2");
    }

    @Test
    void shortPipeWithAConflictingVersion_storesNothing() throws IOException {
        CommandLineResult run =
                pipe(
                        List.of(
                                lineOfTrimmedStream(/* hasVersion= */ false),
                                versionedLine(0, 0),
                                versionedLine(0, 7),
                                versionedLine(1, 1)));

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("line 3: version 0 of stream s follows version 0");
        assertThat(target.payloads("s")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tombstones_applyToTheEarlierLinesOfAPipe(boolean startsWithVersion) throws IOException {
        List<String> lines = eventsAndTheirTombstones();
        lines.addFirst(lineOfTrimmedStream(startsWithVersion));

        assertThat(succeeds(pipe(lines, "--renumber")).err())
                .contains("omitted the contents of 2 lines")
                .doesNotContain("already stored");

        assertThat(target.payloads("s")).containsExactly("", "c");
    }

    @Test
    void missingEarlierLine_isRejected_ifStreamWasNeverTrimmed() throws IOException {
        target.append("other", "x", START_MILLIS);
        target.call("ETRIM", "other", "ALL");
        succeeds(target.importFrom(write("prices", 1, 3)));

        assertThat(target.importFrom(write("prices", 0, 3)).exitCode()).isOne();

        assertThat(target.payloads("s")).containsExactly("1", "2");
    }

    @Test
    void fileOfExpiredEvents_isRejected_butNewerFileIsAccepted() throws IOException {
        Path old =
                Files.setLastModifiedTime(write("monday", 0, 3), FileTime.fromMillis(START_MILLIS));
        succeeds(target.importFrom(old));
        target.append("s", "live", START_MILLIS + 1);
        trimTarget(1);

        assertRejected(target.importFrom(old), "--append-older");
        assertThat(target.payloads("s")).containsExactly("live");

        succeeds(target.importFrom(write("tuesday", 7, 8)));
        succeeds(target.importFrom(old, "--append-older"));
        assertThat(target.payloads("s")).containsExactly("live", "7", "0", "1", "2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fileOfExpiredEvents_isRejected_evenIfStreamHasNoNewerEvent(boolean hasOlderEvent)
            throws IOException {
        source.append("s", "expired", START_MILLIS + 1);
        Path file = export();
        succeeds(target.importFrom(file));
        if (hasOlderEvent) {
            target.append("s", "late", START_MILLIS);
        }
        trimTarget(hasOlderEvent ? 1 : 0);

        assertThat(target.importFrom(file).err())
                .contains("--append-older", "nothing was imported");

        succeeds(target.importFrom(write("newer", 7, 8)));
        assertThat(target.payloads("s")).contains("7").doesNotContain("expired");
    }

    /** The snapshot covers events a to c. After trimming 3, it precedes all remaining events. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void import_trimmedStreamWithSnapshots_requiresRenumberOptionAndAdjustsSnapshots(int trimmed)
            throws IOException {
        appendToSource("a");
        source.snapshot("s", ++clock);
        appendToSource("b", "c");
        source.snapshot("s", ++clock);
        appendToSource("d", "e", "f", "g");
        source.call("ETRIM", "s", "BEFORE", trimmed);
        Path file = export();

        assertRejected(target.importFrom(file), "--renumber");
        assertThat(target.payloads("s")).isEmpty();

        for (int i = 0; i < 2; i++) {
            succeeds(target.importFrom(file, "--renumber"));
            assertThat(target.state("s")).isEqualTo("abcdefg");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--skip-bad", "--ignore-versions"})
    void trimsOfTheSource_areAcceptedOnlyByTheirOwnOptions(String other) throws IOException {
        appendToSource("a", "b");
        source.call("ETRIM", "s", "KEEP", 1);
        assertRejected(target.importFrom(export(), other), "--renumber");
        succeeds(target.importFrom(export(), other, "--renumber"));
        source.call("ETRIM", "s", "ALL");
        appendToSource("c");

        assertThat(target.importFrom(export(), other, "--renumber").err())
                .contains("--keep-deleted", "  ETRIM s ALL FORCE");
        assertThat(target.payloads("s")).containsExactly("b");
        target.call("ETRIM", "s", "ALL", "FORCE");
        succeeds(target.importFrom(export(), other, "--renumber"));
        assertThat(target.payloads("s")).containsExactly("c");
    }

    @Test
    void deadlineThatATrimmedEventCanceled_isNamed() throws IOException {
        appendToSource("a");
        source.call("ELATER", "+1h", "s", "Due");
        succeeds(target.importFrom(export()));
        appendToSource("b");
        source.call("ETRIM", "s", "KEEP", 0);

        assertThat(target.importFrom(export(), "--renumber").err()).contains("  ELATER NEVER s");
    }

    @Test
    void streamWithoutEvents_keepsTheStateOfItsSnapshot() throws IOException {
        appendToSource("a", "b");
        source.snapshot("s", ++clock);
        source.call("ETRIM", "s", "KEEP", 0);
        Path file = export("--stream", "s");

        assertRejected(target.importFrom(file), "--renumber");
        succeeds(target.importFrom(file, "--renumber"));

        assertThat(target.state("s")).isEqualTo("ab");
    }

    /** The target stream grows until it has the versions that the skipped snapshots refer to. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repeatedImport_addsNoSkippedSnapshots_afterTheStreamHasGrown(boolean erasesInTarget)
            throws IOException {
        appendToSource("a");
        source.snapshot("s", ++clock);
        source.erase("s", 0);
        appendToSource("b", "c");
        source.snapshot("s", ++clock);
        if (!erasesInTarget) {
            source.snapshot("s", 1, "b", ++clock); // from a slower client
        }
        source.call("ETRIM", "s", "KEEP", 0);
        Path file = export();
        succeeds(target.importFrom(file, "--renumber"));
        assertThat(target.snapshots("s")).containsExactly("bc");
        for (String payload : List.of("x", "y", "z")) {
            target.append("s", payload, ++clock);
        }
        if (erasesInTarget) {
            target.erase("s", 0);
        }

        succeeds(target.importFrom(file, "--renumber"));

        assertThat(target.snapshots("s")).containsExactly(erasesInTarget ? "" : "bc");
    }

    @Test
    void snapshotThatDoesNotCoverAllTrimmedEvents_isSkippedAndReported() throws IOException {
        appendToSource("a");
        source.snapshot("s", ++clock);
        appendToSource("b", "c");
        source.call("ETRIM", "s", "KEEP", 1);

        assertThat(succeeds(target.importFrom(export(), "--renumber")).err())
                .contains("1 snapshots were skipped", "may lack the trimmed events");
        assertThat(target.snapshots("s")).isEmpty();
    }

    @Test
    void pipedExportOfATrimmedStream_needsRenumbering() throws IOException {
        appendToSource("a", "b");
        source.snapshot("s", ++clock);
        appendToSource("c", "d", "e");
        source.call("ETRIM", "s", "BEFORE", 2);
        source.append("whole", "x", ++clock);
        source.snapshot("whole", ++clock);
        Path file = export();

        assertRejected(importFrom(file, /* isPipe= */ true), "--renumber");
        assertThat(target.snapshots("s")).isEmpty();
        assertThat(target.payloads("whole")).isEmpty();

        succeeds(importFrom(file, /* isPipe= */ true, "--renumber"));
        assertThat(target.state("s")).isEqualTo("abcde");
    }

    @Test
    void incrementalExports_keepSnapshotVersions() throws IOException {
        appendToSource("a", "b");
        succeeds(target.importFrom(export()));
        source.snapshot("s", ++clock);
        succeeds(target.importFrom(export("--from-time", Long.toString(clock))));
        appendToSource("c");
        source.snapshot("s", ++clock);

        succeeds(target.importFrom(export("--from-time", Long.toString(clock - 1))));

        assertThat(target.snapshots("s")).containsExactly("ab", "abc");
        assertThat(target.state("s")).isEqualTo("abc");
    }

    @Test
    void importIntoNonEmptyStream_increasesSnapshotVersions() throws IOException {
        target.append("s", "x", ++clock);
        appendToSource("a", "b");
        source.snapshot("s", ++clock);
        appendToSource("c");

        assertThat(target.importFrom(export()).err()).contains("--ignore-versions");
        assertRejected(target.importFrom(export(), "--ignore-versions"), "--renumber");
        succeeds(target.importFrom(export(), "--ignore-versions", "--renumber"));

        assertThat(target.state("s")).isEqualTo("abc");
    }

    @Test
    void tombstones_applyToEarlierLinesOfTheSameFile() throws IOException {
        appendToSource("a", "b", "c");
        source.snapshot("s", ++clock);
        Path both = Files.move(export(), directory.resolve("both.jsonl"));
        source.call("ETRIM", "s", "KEEP", 2);
        source.erase("s", 1);
        Files.write(
                both, Files.readAllLines(export("--prefix", "$erased")), StandardOpenOption.APPEND);

        succeeds(target.importFrom(both, "--renumber"));

        assertThat(target.payloads("s")).containsExactly("", "c");
        assertThat(target.snapshots("s")).containsExactly("");
    }

    @Test
    void snapshotStoredAfterTheDeletionOfItsStream_isNotExported() throws IOException {
        appendToSource("secret");
        source.call("ETRIM", "s", "ALL");
        source.snapshot("s", 0, "secret", ++clock);
        appendToSource("b");

        assertThat(export("--stream", "s")).content().doesNotContain("secret");
    }

    @Test
    void overlappingExports_keepSnapshotVersions() throws IOException {
        appendToSource("a", "b");
        source.snapshot("s", ++clock);
        Path both = Files.move(export(), directory.resolve("both.jsonl"));
        appendToSource("c");
        Files.write(both, Files.readAllLines(export()), StandardOpenOption.APPEND);

        succeeds(target.importFrom(both));

        assertThat(target.state("s")).isEqualTo("abc");
    }

    @Test
    void erasureOfDeletedEvents_sparesNewerEventsWithSameVersions() throws IOException {
        appendToSource("a");
        succeeds(target.importFrom(export()));
        appendToSource("b");
        source.erase("s", 0);
        source.erase("s", 1);
        source.call("ETRIM", "s", "ALL");
        source.awaitNextMillisecond();
        target.append("s", "newer", START_MILLIS + TransferServerFixture.CENTURY_MILLIS);

        CommandLineResult run = target.importFrom(export("--name=StreamErased"), "--erase");

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("ESCAN s 0 0").doesNotContain("ESCAN s 1", "ESCAN s 0 1");
        assertThat(target.payloads("s")).containsExactly("a", "newer");
    }

    /** Returns three events, a trim of the first, and an erasure of the second. */
    private List<String> eventsAndTheirTombstones() throws IOException {
        appendToSource("a", "secret", "c");
        List<String> lines = new ArrayList<>(Files.readAllLines(export()));
        source.call("ETRIM", "s", "KEEP", 2);
        source.erase("s", 1);
        lines.addAll(Files.readAllLines(export("--prefix", "$erased")));
        return lines;
    }

    /** Trims a stream of the target, and returns a new line of that stream. */
    private String lineOfTrimmedStream(boolean hasVersion) throws IOException {
        target.append("old", "x", START_MILLIS);
        target.append("old", "y", START_MILLIS);
        target.call("ETRIM", "old", "KEEP", 1);
        return "{\"stream\":\"old\",\"name\":\"E\"%s}"
                .formatted(hasVersion ? ",\"stream_version\":3" : "");
    }

    private static String versionedLine(int version, int payload) {
        return "{\"stream\":\"s\",\"name\":\"E\",\"stream_version\":%d,\"payload\":%d}"
                .formatted(version, payload);
    }

    private CommandLineResult pipe(List<String> lines, String... options) throws IOException {
        return importFrom(
                Files.write(directory.resolve("lines"), lines), /* isPipe= */ true, options);
    }

    private void appendToSource(String... payloads) throws IOException {
        for (String payload : payloads) {
            source.append("s", payload, ++clock);
        }
    }

    private Path export(String... options) {
        return source.exportTo(directory.resolve("export.jsonl"), options);
    }

    private void trimTarget(int kept) throws IOException {
        target.call("ETRIM", "s", "KEEP", kept);
        target.awaitCompaction();
    }

    private Path write(String name, int first, int end) throws IOException {
        return Files.write(
                directory.resolve(name),
                IntStream.range(first, end)
                        .mapToObj("{\"stream\":\"s\",\"name\":\"Added\",\"payload\":%d}"::formatted)
                        .toList());
    }

    private CommandLineResult importFrom(Path file, boolean isPipe, String... options)
            throws IOException {
        if (!isPipe) {
            return target.importFrom(file, options);
        }
        InputStream original = System.in;
        try (InputStream in = Files.newInputStream(file)) {
            System.setIn(in);
            return target.importFrom("-", options);
        } finally {
            System.setIn(original);
        }
    }

    private static CommandLineResult succeeds(CommandLineResult run) {
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private static void assertRejected(CommandLineResult run, String option) {
        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("%n  s%n".formatted(), option);
    }
}
