package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterKeysTest {
    @TempDir private Path directory;

    @Test
    void create_newFile_isAccessibleOnlyToItsOwner() throws Exception {
        Path file = directory.resolve("cluster.key");
        ClusterKeys.create(file);

        assertThat(ClusterKeys.load(file).getProtocol()).isEqualTo("TLSv1.3");
        assertThat(Files.getPosixFilePermissions(file))
                .containsExactlyInAnyOrder(
                        PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
        assertThat(directory).isDirectoryNotContaining(path -> !path.equals(file));
    }

    @Test
    void create_existingFile_throwsWithoutOverwriting() throws Exception {
        Path file = Files.writeString(directory.resolve("cluster.key"), "precious");

        assertThatThrownBy(() -> ClusterKeys.create(file))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(file).hasContent("precious");
    }

    @Test
    void load_invalidFile_throws() throws Exception {
        Path file = Files.writeString(directory.resolve("cluster.key"), "no key");

        assertThatThrownBy(() -> ClusterKeys.load(file)).isInstanceOf(IOException.class);
    }
}
