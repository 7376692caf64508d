package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.io.OsGeneratedFileFilter;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the store's commands while every directory contains files of desktops and file systems. */
@IntegrationTest
final class ForeignFilesCommandsTest {
    private static final String RECOVERED = "lost+found/#12";

    private static final List<String> PLANTED =
            List.of(
                    ".DS_Store",
                    "Thumbs.db",
                    "desktop.ini",
                    ".nfs000000000001",
                    "@eaDir/a@SynoResource",
                    RECOVERED);

    @TempDir private Path home;
    private long recoveredFiles;

    private List<Path> walk() throws IOException {
        try (Stream<Path> paths = Files.walk(home)) {
            return paths.toList();
        }
    }

    private long countRecoveredFiles() throws IOException {
        return walk().stream().filter(path -> path.endsWith(RECOVERED)).count();
    }

    private void plantEverywhere() throws IOException {
        assertThat(countRecoveredFiles()).as("files that fsck recovered").isEqualTo(recoveredFiles);
        for (Path path : walk()) {
            if (path.equals(home)
                    || OsGeneratedFileFilter.isOsGeneratedKey(home.relativize(path).toString())) {
                continue;
            }
            Files.writeString(path.resolveSibling("._" + path.getFileName()), "attributes");
            for (String name : Files.isDirectory(path) ? PLANTED : List.<String>of()) {
                Files.createDirectories(path.resolve(name).getParent());
                Files.writeString(path.resolve(name), "planted");
            }
        }
        recoveredFiles = countRecoveredFiles();
    }

    private String run(String store, String command, String... arguments) throws IOException {
        plantEverywhere();
        CommandLineResult result = CommandLineResult.onStore(home, store, command, arguments);
        assertThat(result.exitCode()).as(result.toString()).isZero();
        return result.out();
    }

    private void appendMore(SmallStoreFixture small) throws IOException {
        plantEverywhere();
        try (EventStore store = small.open()) {
            for (int i = 0; i < SmallStoreFixture.EVENTS; i++) {
                SmallStoreFixture.append(store, i);
            }
        }
    }

    @Test
    void everyCommand_ignoresThem_andKeepsRecoveredFiles() throws IOException {
        for (String empty : List.of("data/buckets", "target", "restored")) {
            Files.createDirectories(home.resolve(empty));
        }
        plantEverywhere();
        SmallStoreFixture small = SmallStoreFixture.in(home.resolve("data"));
        run("data", "backup", "target", "--keep", "1");
        appendMore(small);
        appendMore(small);
        plantEverywhere();
        small.erase(StreamId.of("stream-3"));
        run("data", "backup", "target", "--keep", "1");
        run("data", "reindex");
        small.corrupt();
        run("data", "repair", "--from", "target", "--yes");
        run("data", "scrub");
        run("data", "stats");
        run("restored", "restore", "target");

        for (String store : List.of("data", "restored")) {
            assertThat(run(store, "verify")).contains(" 181 events");
        }
        plantEverywhere();
    }
}
