package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.DiskFaultInjector.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Tests opening packed and unpacked segment files, including on a failing disk. */
final class PackedSegmentFileTest {
    private static final String PATH = "data.evts";
    private static final int LENGTH = 20_000;

    private final MemoryDevice disk = new MemoryDevice();
    private final DiskFaultInjector faults = new DiskFaultInjector();

    private DeviceFile open() throws IOException {
        return PackedSegmentFile.wrapIfPacked(new FaultyFile(PATH, disk.open(PATH), faults), PATH);
    }

    private void writePacked() throws IOException {
        try (DeviceFile file = disk.create(PATH)) {
            PackedSegmentWriter writer = new PackedSegmentWriter(file);
            writer.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}), 0);
            writer.write(ByteBuffer.wrap(new byte[] {9, 9, 9, 9, 9, 9, 9, 9}), 16_000);
            writer.finish(LENGTH);
        }
    }

    @Test
    void open_unpackedSegment_readsOnlyItsHeader() throws IOException {
        try (DeviceFile file = disk.create(PATH)) {
            file.write(ByteBuffer.wrap("EVTS".getBytes(StandardCharsets.US_ASCII)), 0);
            file.setSize(LENGTH);
        }
        open().close();
        assertThat(faults.count(Operation.READ)).isEqualTo(1);
    }

    @Test
    void open_transientReadError_waitsAndRetries() throws IOException {
        writePacked();
        faults.makeUnreadableForAWhile(PATH, 0, LENGTH);
        try (DeviceFile file = open()) {
            assertThat(file.size()).isEqualTo(LENGTH);
            ByteBuffer some = ByteBuffer.allocate(8);
            assertThat(file.read(some, 16_000)).isEqualTo(8);
            assertThat(some.array()).containsOnly(9);
        }
    }
}
