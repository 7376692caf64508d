package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests network backups of a partition with a corrupt event, and after its loss is accepted. */
@SystemTest
final class CorruptPartitionBackupTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final String LARGE = "EAPPEND filler E " + "x".repeat(70_000);

    /** Long enough for a repair to list the lost versions in place of the event. */
    private static final String LOST = "<lost>" + ".".repeat(200);

    @TempDir private Path home;
    private int copies;

    @ParameterizedTest
    @CsvSource({"'', --keep=1", "--take-over, ''", "--take-over, --fold-bytes=1"})
    void acceptedLoss_endsTheLag(String first, String later) throws IOException {
        call("live", "EAPPEND ada E a0", "EAPPEND bob E b0");
        backUp(0, first);
        call(
                "live",
                "EAPPEND ada E " + LOST,
                "EAPPEND bob E " + LOST,
                "EAPPEND bob E " + LOST,
                "EAPPEND eve E e0",
                "EAPPEND joe E " + LOST,
                "EAPPEND bob E b3",
                LARGE,
                LARGE,
                LARGE);
        corrupt();
        assertThat(backUp(1, later).err()).contains("partition 0 lags");
        run(0, "repair --accept-loss --yes --dir live");
        call("live", "ETRIM eve KEEP 0", "EAPPEND bob E b4");

        assertThat(backUp(0, later).err()).contains("all events are copied again").hasLineCount(1);

        assertThat(run(0, "backup --verify target").out())
                .doesNotContain(first.isEmpty() ? "INCOMPLETE" : "DAMAGED");
        assertThat(stateOf(restore(0, ""))).isEqualTo(stateOf("live"));
    }

    @ParameterizedTest
    @CsvSource({
        "'', true, true",
        "'', true, false",
        "'', false, true",
        "'', false, false",
        "--take-over, true, true",
        "--take-over, true, false",
        "--take-over, false, true",
        "--take-over, false, false"
    })
    void lossOfBackedUpEvents_keepsTheBackupConsistent(
            String first, boolean isSealed, boolean endsInLoss) throws IOException {
        call("live", "EAPPEND ada E a0", "EAPPEND ada E " + LOST, "EAPPEND bob E " + LOST);
        if (!endsInLoss) {
            call("live", "EAPPEND eve E e0");
        }
        String before = selectorOf(backUp(0, first));
        List<String> then = stateOf("live");
        call("live", "EAPPEND bob E " + LOST, "EAPPEND bob E b2");
        if (isSealed) {
            call("live", LARGE, LARGE, LARGE);
        }
        corrupt();
        run(0, "repair --accept-loss --yes --dir live");
        call("live", "EAPPEND ada E new"); // reuses a version unless the segment had an index

        CommandLineResult backup = backUp(0, "");

        List<String> restored = stateOf(restore(0, ""));

        assertThat(backup.err()).contains("all events are copied again");
        assertThat(restored).isEqualTo(stateOf("live"));
        assertThat(stateOf(restore(0, before))).isEqualTo(then);
        assertThat(backUp(0, "").err()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"'', true", "'', false", "--take-over, true", "--take-over, false"})
    void erasureAfterAnAcceptedLoss_coversTheCopiesOfLostEvents(String option, boolean losesFirst)
            throws IOException {
        call(
                "live",
                "EAPPEND ada E " + (losesFirst ? LOST : "secret"),
                "EAPPEND ada E " + (losesFirst ? "secret" : LOST),
                "EAPPEND eve E kept",
                LARGE,
                LARGE,
                LARGE);
        String before = selectorOf(backUp(0, option));
        corrupt();
        run(0, "repair --accept-loss --yes --dir live");
        call("live", "EERASE ada - +", "EAPPEND ada E later");
        backUp(0, "");

        assertThat(stateOf("live").toString()).contains("later").doesNotContain("secret");
        assertThat(stateOf(restore(0, ""))).isEqualTo(stateOf("live"));
        assertThat(stateOf(restore(0, before)).toString())
                .contains("kept")
                .doesNotContain("<lost>", "secret");
    }

    @ParameterizedTest
    @CsvSource({"'', ''", "--take-over, ''", "--take-over, --fold-bytes=1"})
    void erasureAfterTheCorruptEvent_isApplied(String first, String later) throws IOException {
        call(
                "live",
                "EAPPEND ada E kept",
                "EAPPEND ada E secret",
                "EAPPEND ada E secret",
                "EAPPEND bob E b0");
        String before = selectorOf(backUp(0, first));
        call(
                "live",
                LARGE,
                LARGE,
                "EAPPEND eve E trimmed",
                "EAPPEND joe E j0",
                LARGE,
                LARGE,
                "EAPPEND bob E " + LOST,
                LARGE,
                LARGE,
                LARGE);
        corrupt();
        call("live", "ETRIM eve KEEP 0 FORCE");
        backUp(1, later);
        call("live", "ETRIM ada KEEP 1 FORCE", "EERASE ada 1 +");

        String point = selectorOf(backUp(1, later));

        assertThat(stateOf(restore(1, "")).toString())
                .contains("b0", "j0")
                .doesNotContain("secret");
        assertThat(stateOf(restore(1, before)).toString())
                .contains("kept", "b0")
                .doesNotContain("secret");
        if (!first.isEmpty() && later.isEmpty()) {
            assertThat(selectorOf(backUp(1, later)))
                    .as("an idle store adds no delta")
                    .isEqualTo(point);
        }
    }

    @ParameterizedTest
    @CsvSource({"'', true", "'', false", "--take-over, true"})
    void lostListOfLaggingPartitions_isReported(String option, boolean isDeleted)
            throws IOException {
        call("live", "EAPPEND bob E b0");
        String before = selectorOf(backUp(0, ""));
        call("live", "EAPPEND ada E " + LOST, LARGE, LARGE, LARGE);
        corrupt();
        backUp(1, option);
        Path list =
                (option.isEmpty() ? files("target", ".lagging") : files("target/log", ""))
                        .getLast();
        Files.writeString(list, "?");
        if (isDeleted) {
            Files.delete(list);
        }

        assertThat(run(1, "restore target --dir newest").err())
                .contains("some partitions end early");
        assertThat(run(1, "restore target --dir older " + before).out())
                .contains("restored backup");
        assertThat(run(1, "backup --verify target").out()).contains("INCOMPLETE");
    }

    @Test
    void lostListOfLaggingPartitions_doesNotMakeABackupCountAsComplete() throws IOException {
        call("live", "EAPPEND bob E b0");
        backUp(0, "");
        call("live", "EAPPEND ada E " + LOST, LARGE, LARGE, LARGE);
        corrupt();
        backUp(1, "");
        List<Path> manifests = files("target/manifests", ".json");
        Files.delete(files("target", ".lagging").getLast());
        run(0, "repair --accept-loss --yes --dir live");

        backUp(0, "--keep=2");

        assertThat(files("target/manifests", ".json")).containsAll(manifests);
    }

    @Test
    void retriedErasureOfLostEvents_hasTheSameReply_andKeepsLaterEvents() throws IOException {
        call("live", "EAPPEND ada E secret", "EAPPEND ada E " + LOST, LARGE, LARGE, LARGE);
        corrupt();
        run(0, "repair --accept-loss --yes --dir live");
        String erase = "EERASE ada - + EVENT_ID 019b76da-a800-7288-8852-84f620d6a076";

        List<String> replies = call("live", erase, "EAPPEND ada E later", erase);

        assertThat(replies.getLast()).contains("last_version").isEqualTo(replies.getFirst());
        assertThat(stateOf("live").toString()).contains("later").doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--take-over --yes"})
    void erasureUpToTheEnd_coversEventsWhoseVersionsAreLost(String option) throws IOException {
        call(
                "live",
                "EAPPEND ada E secret",
                "EAPPEND joe E j0",
                "EAPPEND ada E " + LOST,
                "EAPPEND bob E " + LOST,
                "EAPPEND joe E " + LOST,
                "EAPPEND eve E e0");
        String before = selectorOf(backUp(0, option));
        corrupt();
        run(0, "repair --accept-loss --yes --dir live");
        call("live", "EERASE ada - +", "EERASE bob - +", "EERASE joe 1 +", "EAPPEND bob E later");
        backUp(0, "");

        assertThat(stateOf(restore(0, before)).toString())
                .contains("\nj0\r", "\ne0\r")
                .doesNotContain("<lost>", "secret");
        assertThat(stateOf(restore(0, "")))
                .isEqualTo(stateOf("live"))
                .anyMatch(reply -> reply.contains("later"));
    }

    @Test
    void erasureUpToTheEnd_afterATakeover_coversOnlyEarlierEventsOfTheOldStore()
            throws IOException {
        call("live", "EAPPEND ada E secret", "EAPPEND eve E secret", "EERASE eve - +");
        String fork = selectorOf(backUp(0, "--take-over --yes"));
        call("live", "EAPPEND ada E secret", "EAPPEND bob E secret", "EAPPEND eve E returned");
        String abandoned = selectorOf(backUp(0, ""));
        replaceLiveWith(restore(0, fork));
        call("live", "EERASE ada - +", "EERASE bob - +");

        assertThat(backUp(0, "--take-over --yes").err()).contains("seals").hasLineCount(2);

        assertThat(run(0, "restore target --dir noted " + abandoned).err())
                .contains("except that an erasure up to +");
        assertThat(stateOf(restore(0, abandoned)).toString())
                .contains("returned")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--fold-bytes=1"})
    void takeover_listsUndoneErasures_whichRestoresApplyWithoutTheOlderBackups(String fold)
            throws IOException {
        call(
                "live",
                "EAPPEND ada E secret",
                "EAPPEND bob E secret",
                "EAPPEND eve E kept",
                "EAPPEND eve E secret");
        backUp(0, "--take-over --yes");
        String survivor = restore(0, "");
        call(
                "live",
                "EAPPEND ada E lost",
                "EERASE ada - +",
                "EERASE bob - +",
                "ETRIM bob ALL",
                "EERASE eve 1 1");
        backUp(0, fold);
        List<Path> older = files("target/manifests", ".json");
        replaceLiveWith(survivor);
        call("live", "EAPPEND ada E newer", "EAPPEND bob E later");

        String[] commands = erasuresIn(backUp(0, "--take-over --yes"));

        assertThat(commands).hasSize(3);
        for (Path manifest : older) {
            Files.delete(manifest);
        }
        call("live", "EAPPEND joe E j0");
        backUp(0, "--fold-bytes=1");
        assertThat(stateOf(restore(0, "")).toString())
                .contains("kept", "newer", "later")
                .doesNotContain("secret");
        replaceLiveWith(restore(0, "--as-it-was"));
        assertThat(erasuresIn(backUp(1, "--take-over --yes"))).isEqualTo(commands);
        call("live", commands);
        assertThat(erasuresIn(backUp(0, "--take-over --yes"))).isEmpty();
        assertThat(stateOf("live").toString())
                .contains("kept", "newer", "later")
                .doesNotContain("secret");
        assertThat(stateOf(restore(0, ""))).isEqualTo(stateOf("live"));

        Files.writeString(files("target", ".undone").getLast(), "?");
        assertThat(run(1, "restore target --dir last").err()).contains(".undone");
        run(1, "backup --verify target");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--take-over --yes"})
    void lostTombstone_staysAppliedInTheBackup(String option) throws IOException {
        call("live", "EAPPEND ada E secret", "EERASE ada - +", "EAPPEND ada E later");
        backUp(0, option);
        corrupt("first_version");
        run(0, "repair --accept-loss --yes --dir live");

        String[] commands = erasuresIn(backUp(0, ""));

        assertThat(commands).hasSize(1);
        assertThat(stateOf(restore(0, "")).toString()).contains("later").doesNotContain("secret");
        call("live", commands);
        assertThat(stateOf("live").toString()).contains("later").doesNotContain("secret");
    }

    @Test
    void takeover_listsTheErasureOfOnlyADeadlineSeparately() throws IOException {
        call("live", "ELATER +1h ada Expired secret");
        backUp(0, "--take-over --yes");
        String survivor = restore(0, "");
        call("live", "EERASE ada - +");
        backUp(0, "");
        replaceLiveWith(survivor);

        CommandLineResult takeover = backUp(0, "--take-over --yes");

        assertThat(erasuresIn(takeover)).isEmpty();
        assertThat(takeover.err()).contains("only if ada still has no events", "EERASE ada - +");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--take-over --yes"})
    void erasureOfALostStream_needsItsKey_andIsNamedIfSkipped(String option) throws IOException {
        call(
                "live",
                "EAPPEND ada E kept" + LOST,
                "EAPPEND bob E secret" + LOST,
                "EAPPEND eve E e0");
        String before = selectorOf(backUp(0, option));
        corrupt();
        run(0, "repair --accept-loss --yes --dir live");
        call(
                "live",
                "EERASE ada - + PARTITION_KEY 7e124fe8-fe28-5398-bb95-53973100148f",
                "EERASE bob - +");
        backUp(0, "");

        assertThat(stateOf(restore(0, before)).toString())
                .contains("kept")
                .doesNotContain("secret");
        assertThat(run(0, "restore target --dir then --as-it-was " + before).out())
                .containsPattern("bob: erasure .*WARNING");
    }

    @Test
    void takeover_keepsTheSavedErasuresOfALaggingPartition() throws IOException {
        call("live", "EAPPEND bob E " + LOST, "EAPPEND ada E secret", LARGE, LARGE, LARGE);
        backUp(0, "--take-over --yes");
        String survivor = restore(0, "");
        String second = restore(0, "");
        call("live", "EERASE ada - +");
        backUp(0, "");
        replaceLiveWith(survivor);
        assertThat(erasuresIn(backUp(0, "--take-over --yes"))).hasSize(1);
        replaceLiveWith(second);
        corrupt();
        assertThat(backUp(1, "--take-over --yes").err()).contains("partition 0 lags");
        run(0, "repair --accept-loss --yes --dir live");

        backUp(0, "");

        assertThat(stateOf(restore(0, "")).toString()).doesNotContain("secret");
    }

    @Test
    void takeover_findsErasuresThatOnlyAnOlderHistoryHolds() throws IOException {
        call("live", "EAPPEND eve E kept");
        backUp(0, "--take-over --yes");
        String early = restore(0, "");
        call("live", "EAPPEND ada E secret");
        backUp(0, "");
        String late = restore(0, "");
        call("live", "EERASE ada - +");
        backUp(0, "");
        replaceLiveWith(early);
        call("live", "EAPPEND ada E other");
        assertThat(erasuresIn(backUp(0, "--take-over --yes"))).isEmpty();
        replaceLiveWith(late);

        assertThat(erasuresIn(backUp(0, "--take-over --yes"))).hasSize(1);

        assertThat(stateOf(restore(0, "")).toString()).contains("kept").doesNotContain("secret");
    }

    @Test
    void takeover_checksALaggingPartitionWhenItCatchesUp() throws IOException {
        call("live", "EAPPEND bob E " + LOST, "EAPPEND ada E secret", LARGE, LARGE, LARGE);
        backUp(0, "--take-over --yes");
        String survivor = restore(0, "");
        call("live", "EERASE ada - +");
        backUp(0, "");
        replaceLiveWith(survivor);
        Files.delete(home.resolve("live").resolve(RestoreStateFile.PATH)); // for a full takeover
        run(0, "backup files --dir live");
        corrupt();
        assertThat(backUp(1, "--take-over --yes").err()).contains("cannot check");
        run(0, "repair --from files --yes --dir live");

        assertThat(erasuresIn(backUp(0, ""))).hasSize(1);

        assertThat(stateOf(restore(0, "")).toString()).doesNotContain("secret");
        assertThat(backUp(0, "").err()).isEmpty();
        assertThat(files("target", ".unchecked")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostTombstone_staysAppliedInADirectoryBackup(boolean isRepeated) throws IOException {
        call("live", "EAPPEND ada E secret", "EERASE ada - +", "EAPPEND ada E later");
        run(0, "backup target --dir live");
        corrupt("first_version");
        run(0, "repair --accept-loss --yes --dir live");
        if (isRepeated) {
            call("live", "EERASE ada 0 0");
        }

        String[] commands = erasuresIn(run(0, "backup target --dir live"));

        assertThat(commands).hasSize(isRepeated ? 0 : 1);
        assertThat(stateOf(restore(0, "")).toString()).contains("later").doesNotContain("secret");
        call("live", commands);
        assertThat(erasuresIn(run(0, "backup target --dir live"))).isEmpty();
        assertThat(stateOf(restore(0, ""))).isEqualTo(stateOf("live"));
    }

    private static String[] erasuresIn(CommandLineResult backup) {
        assertThat(backup.err()).doesNotContain("cannot check");
        return backup.err()
                .lines()
                .filter(line -> line.startsWith("  EERASE "))
                .map(String::strip)
                .toArray(String[]::new);
    }

    private void replaceLiveWith(String directory) throws IOException {
        Files.move(home.resolve("live"), home.resolve("replaced" + copies++));
        Files.move(home.resolve(directory), home.resolve("live"));
    }

    /** 0.5.0 reads manifests up to version 5, and entries with an upper-case kind. */
    @ParameterizedTest
    @ValueSource(strings = {"", "--take-over --yes"})
    void laggingBackup_hasAFormatThatOlderReleasesReject(String option) throws IOException {
        call("live", "EAPPEND ada E " + LOST, LARGE, LARGE, LARGE);
        corrupt();

        backUp(1, option);

        assertThat(files("target/manifests", ".json").getLast())
                .content()
                .contains("\"format_version\" : 6");
        if (!option.isEmpty()) {
            assertThat(Files.readAllBytes(files("target/log", "").getLast())[24])
                    .isEqualTo((byte) 's');
        }
    }

    private static String selectorOf(CommandLineResult backup) {
        return backup.out()
                .lines()
                .toList()
                .getLast()
                .replaceFirst("^recovery point ", "--to-time ")
                .replaceFirst("^backup ", "--backup ")
                .replaceFirst("Z: .*", "Z");
    }

    private CommandLineResult run(int exitCode, String line) {
        CommandLineResult result = CommandLineResult.of(home, line.strip().split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result).isEqualTo(exitCode);
        return result;
    }

    private CommandLineResult backUp(int exitCode, String option) throws IOException {
        try (RealServer server = RealServer.with(STORE, home.resolve("live"))) {
            return run(
                    exitCode,
                    "backup target --address 127.0.0.1:%d %s"
                            .formatted(server.address().getPort(), option));
        }
    }

    /** Returns the directory of a restored and verified store. */
    private String restore(int exitCode, String options) {
        String copy = "copy" + copies++;
        assertThat(run(exitCode, "restore target --dir " + copy + " " + options).out())
                .contains("restored backup");
        run(0, "verify --dir " + copy);
        return copy;
    }

    private List<String> stateOf(String directory) throws IOException {
        return call(
                directory,
                Stream.concat(
                                Stream.of("EPSEQ 0"),
                                Stream.of("ada", "bob", "eve", "joe")
                                        .flatMap(id ->
                                                Stream.of(
                                                        "ESVER " + id,
                                                        "XLEN " + id,
                                                        "ESCAN " + id + " - +")))
                        .toArray(String[]::new));
    }

    private List<String> call(String directory, String... commands) throws IOException {
        List<String> replies = new ArrayList<>();
        try (RealServer server = RealServer.with(STORE, home.resolve(directory));
                RespClient client = new RespClient(server.address())) {
            for (String command : commands) {
                String reply = MailboxRetry.call(client, command.split(" ", -1));
                assertThat(reply).as(command).doesNotStartWith("-");
                replies.add(reply);
            }
        }
        return replies;
    }

    private void corrupt() throws IOException {
        corrupt("<lost>");
    }

    private void corrupt(String text) throws IOException {
        // The server may have stopped before it indexed a sealed segment.
        run(0, "reindex --dir live");
        for (Path file : files("live", "data.evts")) {
            Files.writeString(
                    file,
                    Files.readString(file, ISO_8859_1).replace(text, text.toUpperCase(Locale.ROOT)),
                    ISO_8859_1);
        }
    }

    private List<Path> files(String directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(home.resolve(directory))) {
            return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        }
    }
}
