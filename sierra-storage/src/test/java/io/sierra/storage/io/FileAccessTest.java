package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that other accounts have no access to the files of a {@link FileDevice}. */
final class FileAccessTest {
    @TempDir private Path home;

    private String modeOf(String path) throws IOException {
        int mode = (int) Files.getAttribute(home.resolve(path), "unix:mode");
        return Integer.toOctalString(mode & 0xfff);
    }

    private void createDirectory(String path, String mode) throws IOException {
        Path directory = Files.createDirectories(home.resolve(path));
        Files.setAttribute(directory, "unix:mode", Integer.parseInt(mode, 8));
    }

    private void lock(String directory) throws IOException {
        try (Device device = FileDevice.open(home.resolve(directory))) {
            device.lock();
        }
    }

    @Test
    void newFiles_excludeOthers_butNewParentsHaveTheUsualMode() throws IOException {
        Files.createDirectory(home.resolve("usual"));

        try (Device device = FileDevice.open(home.resolve("parent/data"))) {
            device.lock();
            device.createDirectories("a/b");
            device.create("a/b/file").close();
        }

        assertThat(modeOf("parent")).isEqualTo(modeOf("usual"));
        assertThat(modeOf("parent/data")).isEqualTo(modeOf("usual").replaceAll(".$", "0"));
        assertThat(modeOf("parent/data/LOCK")).endsWith("0");
        assertThat(modeOf("parent/data/a")).endsWith("0");
        assertThat(modeOf("parent/data/a/b/file")).endsWith("0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"buckets", "clone", "repair-2027-01-05T09-00-00.000Z"})
    void existingStore_excludesOthers_andKeepsItsGroup(String name) throws IOException {
        createDirectory("data/" + name, "2775");

        lock("data");

        assertThat(modeOf("data/" + name)).isEqualTo("2770");
    }

    @Test
    void providedDirectory_andUnrelatedEntries_keepTheirModes() throws IOException {
        createDirectory("data", "2775");
        createDirectory("data/log", "755");
        createDirectory("elsewhere", "755");
        Files.createSymbolicLink(home.resolve("data/clone"), home.resolve("elsewhere"));

        lock("data");

        assertThat(modeOf("data")).isEqualTo("2775");
        assertThat(modeOf("data/log")).isEqualTo("755");
        assertThat(modeOf("elsewhere")).isEqualTo("755");
    }

    @Test
    void bucketOnAnotherDisk_excludesOthers() throws IOException {
        createDirectory("data/buckets", "755");
        createDirectory("disk/segments", "755");
        Files.createSymbolicLink(home.resolve("data/buckets/00000"), home.resolve("disk"));

        lock("data");

        assertThat(modeOf("disk/segments")).isEqualTo("750");
    }

    @Test
    void fileSystemWithoutModes_isWritable() throws IOException {
        URI archive = URI.create("jar:" + home.resolve("files.zip").toUri());
        try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
            Path buckets = FileAccess.createDirectory(zip.getPath("/buckets"));

            FileAccess.newOutputStream(buckets.resolve("file")).close();
            FileAccess.restrictAccessToContents(zip.getPath("/"));

            assertThat(Files.exists(buckets.resolve("file"))).isTrue();
        }
    }
}
