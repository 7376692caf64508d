package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The message about storage that cannot be reached has the reason that the system gave. */
final class UnreachableExceptionTest {
    @Test
    void directoryAndLink_passTheReasonOn(@TempDir Path home) throws IOException {
        Path loop = Files.createSymbolicLink(home.resolve("loop"), home.resolve("loop"));
        Files.createSymbolicLink(home.resolve("link"), loop.resolve("file"));
        FileDevice device = FileDevice.open(home);

        assertThatThrownBy(() -> device.outside(loop.toString()))
                .isInstanceOf(UnreachableException.class)
                .hasMessageContaining("symbolic link");
        assertThatThrownBy(() -> device.openForReading("link"))
                .isInstanceOf(UnreachableException.class)
                .hasMessageContaining("symbolic link");
        assertThatThrownBy(() -> device.outside(home.resolve("missing").toString()))
                .hasMessageEndingWith("missing cannot be reached: is it mounted?");
    }

    /** Tests may run as root, who is denied nothing. */
    @Test
    void deniedAccess_isNotTakenForAMissingMount() {
        assertThat(UnreachableException.of("/mnt", new AccessDeniedException("/mnt")))
                .hasMessage("/mnt cannot be reached: permission denied");
    }
}
