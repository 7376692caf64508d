package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileDeviceTest extends AbstractDeviceContractTest {
    @TempDir private Path directory;

    @Override
    Device newDevice() throws IOException {
        return FileDevice.open(directory);
    }

    @Test
    void open_missingDirectories_areCreated() throws IOException {
        Path deep = directory.resolve("x/y");
        try (Device device = FileDevice.open(deep)) {
            assertThat(device.list("")).isEmpty();
        }
        assertThat(deep).isDirectory();
    }

    @Test
    void directIo_usesFileSystemBlockSize() throws IOException {
        try (Device device = FileDevice.open(directory, _ -> Device.MAX_BLOCK_BYTES)) {
            device.createUncached("a").close();
            try (DeviceFile file = device.openUncachedForReading("a")) {
                assumeThat(file.alignmentBytes()).as("not every file system can").isGreaterThan(1);
                assertThat(file.alignmentBytes()).isEqualTo(Device.MAX_BLOCK_BYTES);
            }
        }
    }

    /** ZFS and network file systems report block sizes too large for direct I/O. */
    @Test
    void directIo_hugeBlockSize_fallsBackToBufferedIo() throws IOException {
        try (Device device = FileDevice.open(directory, _ -> 2 * Device.MAX_BLOCK_BYTES)) {
            try (DeviceFile file = device.createUncached("a")) {
                assertThat(file.alignmentBytes()).isEqualTo(1);
                file.write(AsciiFileHelper.of("hello"), 3);
            }
            try (DeviceFile file = device.openUncachedForReading("a")) {
                assertThat(file.alignmentBytes()).isEqualTo(1);
                assertThat(AsciiFileHelper.read(file, 3, 5)).isEqualTo("hello");
            }
        }
    }

    /** A FUSE mount may report a block size of 0. */
    @Test
    void directIo_zeroBlockSize_fallsBackToBufferedIo() throws IOException {
        Files.writeString(directory.resolve("a"), "hello");
        try (Device device = FileDevice.open(directory, _ -> 0);
                DeviceFile file = device.openUncachedForReading("a")) {
            assertThat(file.alignmentBytes()).isEqualTo(1);
            assertThat(AsciiFileHelper.read(file, 0, 5)).isEqualTo("hello");
        }
    }

    /** An I/O error must not be mistaken for a segment that does not exist. */
    @Test
    void exists_onIoError_throws() throws IOException {
        Path loop = directory.resolve("loop");
        Files.createSymbolicLink(loop, loop);
        try (Device device = FileDevice.open(directory)) {
            assertThatIOException().isThrownBy(() -> device.exists("loop/data.evts"));
        }
    }

    @Test
    void usableBytes_unknownFreeSpace_throwsInsteadOfReportingZero() throws IOException {
        Path deleted = directory.resolve("gone");
        try (Device device = FileDevice.open(deleted)) {
            Files.delete(deleted);
            assertThatIOException().isThrownBy(device::usableBytes);
        }
    }

    @Test
    void describe_relativeDirectory_isAbsolute() throws IOException {
        Path relative = Path.of("").toAbsolutePath().relativize(directory);
        try (Device device = FileDevice.open(relative)) {
            assertThat(device.describe("a"))
                    .isEqualTo(directory.toRealPath().resolve("a").toString());
        }
    }
}
