package io.sierra.storage.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which directories in cold storage other accounts lose their access to. */
final class ArchivedSegmentFileAccessTest {
    @TempDir private Path home;

    @ParameterizedTest
    @CsvSource({"01a2e6c2-6df6-7210-ac6e-d4d1cac65406-3a18ca45, rwxr-x---", "shared, rwxr-xr-x"})
    void onlyTheStoresOwnDirectory_isRestricted(String name, String expected) throws IOException {
        Path directory = Files.createDirectory(home.resolve(name));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));

        try (Device store = FileDevice.open(home.resolve("data"))) {
            new ArchivedSegmentFile(directory.resolve("1.evts").toString()).restrictAccess(store);
        }

        assertThat(Files.getPosixFilePermissions(directory))
                .isEqualTo(PosixFilePermissions.fromString(expected));
    }
}
