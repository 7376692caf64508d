package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The message for unreachable storage must include the reason that the OS gave. */
final class StorageUnavailableExceptionTest {
    @Test
    void unreachableDirectoryOrLink_reportsOsReason(@TempDir Path home) throws IOException {
        Path loop = Files.createSymbolicLink(home.resolve("loop"), home.resolve("loop"));
        Files.createSymbolicLink(home.resolve("link"), loop.resolve("file"));
        FileDevice device = FileDevice.open(home);

        assertThatThrownBy(() -> device.openExternalDirectory(loop.toString()))
                .isInstanceOf(StorageUnavailableException.class)
                .hasMessageContaining("symbolic link");
        assertThatThrownBy(() -> device.openForReading("link"))
                .isInstanceOf(StorageUnavailableException.class)
                .hasMessageContaining("symbolic link");
        assertThatThrownBy(() -> device.openExternalDirectory(home.resolve("missing").toString()))
                .hasMessageEndingWith("missing cannot be reached: is it mounted?");
    }

    /** Creates the exception directly, because a test run as root is never denied access. */
    @Test
    void accessDenied_isNotReportedAsMissingMount() {
        assertThat(StorageUnavailableException.of("/mnt", new AccessDeniedException("/mnt")))
                .hasMessage("/mnt cannot be reached: permission denied");
    }
}
