package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.testing.IntegrationTest;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class FindCommandTest {
    private static final StreamId USER = StreamId.of("user-1");
    private static final String STREET = "Große Straße 5, 客户";
    private static final String ESCAPED_STREET = "Gro\\u00dfe Stra\\u00dfe 5, 客户";

    @TempDir Path home;
    private SmallStoreFixture small;

    @BeforeEach
    void storeTheStreet() throws IOException {
        small = new SmallStoreFixture(home.resolve("größe"));
        byte[] payload = (ESCAPED_STREET + " ".repeat(500)).getBytes(StandardCharsets.UTF_8);
        try (EventStore store = small.open()) {
            FilledStoreFixture.append(
                    store,
                    new NewEvent(
                            USER,
                            new byte[0],
                            null,
                            new ExpectedVersion.Any(),
                            NewEvent.NOW,
                            payload,
                            new byte[0]));
        }
    }

    private CommandLineResult find(String text) {
        return CommandLineResult.of(home, "find", text, "--dir=" + small.directory());
    }

    private Path onlyMatch() {
        CommandLineResult found = find(STREET);
        assertThat(found.exitCode()).isOne();
        assertThat(found.out()).as(found.err()).hasLineCount(1);
        return Path.of(found.out().strip());
    }

    @Test
    void erasedText_isFoundInACompressedSegment_untilCompaction() throws IOException {
        Path segment = onlyMatch();
        small.compress();
        assertThat(Files.readString(segment, StandardCharsets.ISO_8859_1))
                .doesNotContain("Gro\\u00dfe Stra\\u00dfe");
        try (EventStore store = small.open()) {
            store.erase(USER, 0, 0);
        }
        assertThat(onlyMatch()).isEqualTo(segment);

        small.awaitCompaction();
        CommandLineResult after = find(STREET);
        assertThat(after.exitCode()).as(after.err()).isZero();
        assertThat(after.out()).isEmpty();
    }

    @Test
    void compressedCopyWithAnotherName_isSearched() throws IOException {
        small.compress();
        Files.move(onlyMatch(), small.directory().resolve("客户 copy.tmp"));

        assertThat(onlyMatch()).hasFileName("客户 copy.tmp");
    }

    @Test
    void coldStorage_isSearched_orReportedAsUnreachable() throws IOException {
        Path segment = onlyMatch();
        Path cold = Files.move(segment, home.resolve("cold"));
        Files.createSymbolicLink(segment, cold);
        assertThat(onlyMatch()).isEqualTo(segment);

        Files.delete(cold);
        assertCannotSearch(segment);
    }

    @Test
    void corruptCompressedRecord_isNoProofOfAbsence() throws IOException {
        small.compress();
        Path segment = onlyMatch();
        byte[] bytes = Files.readAllBytes(segment);
        for (int at = bytes.length / 4; at < bytes.length * 3 / 4; at++) {
            bytes[at] ^= 1;
        }
        Files.write(segment, bytes);

        assertCannotSearch(segment);
    }

    @Test
    void compressedSegmentWithoutAHeader_isNoProofOfAbsence() throws IOException {
        small.compress();
        Path segment = small.firstSegment();
        FilledStoreFixture.flip(segment, 0);
        FilledStoreFixture.flip(segment, (int) Files.size(segment) - 50);

        assertCannotSearch("bucket 0");
    }

    @Test
    void coldFileThatAwaitsDeletion_isSearched() throws IOException {
        Path mount = Files.createDirectory(home.resolve("mount"));
        Path cold = Files.copy(onlyMatch(), mount.resolve("old.evts"));
        small.erase(USER);
        Path notes = Files.createDirectories(small.directory().resolve("buckets/00000/archiving"));
        Files.writeString(
                notes.resolve("0-%08x.note".formatted(cold.toString().hashCode())),
                cold.toString());
        assertThat(onlyMatch()).isEqualTo(cold);

        Files.delete(cold);
        assertThat(find(STREET).exitCode()).isZero();
        Files.delete(mount);
        assertCannotSearch("bucket 0");
    }

    @Test
    void fileThatMovesDuringTheSearch_isFound() throws IOException {
        Path before = Files.createDirectory(small.directory().resolve("before"));
        Path after = before.resolveSibling("after");
        Files.writeString(before.resolve("a"), "moving text");
        Files.writeString(before.resolve("b"), "moving text");
        List<Path> found = new ArrayList<>();
        Consumer<Path> movesAtFirstMatch =
                file -> {
                    assertThat(before.toFile().renameTo(after.toFile())).isEqualTo(found.isEmpty());
                    found.add(file);
                };
        ProgressBar silent =
                ProgressBar.on(new PrintWriter(Writer.nullWriter()), ProgressBar.Unit.BYTES);
        try (StoreFiles store = StoreFiles.open(small.directory())) {
            var _ =
                    new StoreFileSearch(
                                    store,
                                    "moving text",
                                    new ReadProgressBar(silent),
                                    movesAtFirstMatch,
                                    Assertions::fail)
                            .run();
        }
        assertThat(found).map(file -> file.toFile().getName()).contains("a", "b");
    }

    private void assertCannotSearch(Object subject) {
        CommandLineResult result = find("another street");
        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).contains("cannot search " + subject, "INCOMPLETE");
    }

    @Test
    void emptyText_isRejected() {
        CommandLineResult result = find("");
        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("the argument TEXT must not be empty");
    }
}
