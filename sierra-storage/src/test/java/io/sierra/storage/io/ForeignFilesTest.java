package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.bucket.BucketDirectorySwap;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a directory on disk treats the files that desktops and file systems add. */
final class ForeignFilesTest {
    @TempDir private Path root;
    private Device device;

    @BeforeEach
    void open() throws IOException {
        device = FileDevice.open(root);
    }

    private Path write(String path) throws IOException {
        Files.createDirectories(root.resolve(path).getParent());
        return Files.writeString(root.resolve(path), "contents");
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.filter(Files::isRegularFile).toList();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {".DS_Store", "._data.evts", "Thumbs.db", "Desktop.ini", "@eaDir/a/b.jpg"})
    void metadata_isIgnored_andDeletedWithItsDirectory(String name) throws IOException {
        write("run/" + name);
        assertThat(device.list("run")).isEmpty();

        device.delete("run");

        assertThat(root).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"lost+found/#12", ".nfs0001", ".Trash-1000/files/a", "._photos/a", "@eaDir"})
    void possibleData_isIgnored_andOutlivesItsDirectory(String name) throws IOException {
        write("buckets/0/" + name);
        assertThat(device.list("buckets/0")).isEmpty();
        write("buckets/0/data.evts");

        BucketDirectorySwap.deleteTree(device, "buckets");

        assertThat(device.exists("buckets")).isFalse();
        assertThat(device.list("")).isEmpty();
        assertThat(files()).singleElement().matches(path -> path.endsWith(name));
    }

    @Test
    void otherFile_isListed_andKeepsItsDirectoryIntact() throws IOException {
        write("run/.DS_Store");
        write("run/.notes");

        assertThat(device.list("run")).containsExactly(".notes");
        assertThatThrownBy(() -> device.delete("run"))
                .isInstanceOf(DirectoryNotEmptyException.class);
        assertThat(files()).hasSize(2);
    }

    @Test
    void linkWithTheNameOfMetadata_isNotFollowed() throws IOException {
        Path photo = write("photos/a.jpg");
        write("run/.DS_Store");
        Files.createSymbolicLink(root.resolve("run/@eaDir"), root.resolve("photos"));

        device.delete("run");

        assertThat(files()).containsExactly(photo);
    }

    /** NFS keeps a deleted file under a hidden name until the last process has closed it. */
    @Test
    void directoriesWithOpenFiles_doNotAccumulate() throws IOException {
        for (int run = 0; run < 3; run++) {
            write("run-" + run + "/.nfs0001");
            device.delete("run-" + run);
            Files.delete(files().getFirst());
        }

        try (Stream<Path> entries = Files.list(root)) {
            assertThat(entries).hasSize(1);
        }
    }
}
