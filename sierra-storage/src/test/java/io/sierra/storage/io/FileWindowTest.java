package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class FileWindowTest {
    private static final String PATH = "file";
    private static final int BLOCK = FileWindow.BLOCK_BYTES;

    private final FaultyDevice device = new FaultyDevice(new MemoryDevice());

    @BeforeEach
    void fill() throws IOException {
        byte[] ones = new byte[4 * BLOCK];
        Arrays.fill(ones, (byte) 1);
        try (DeviceFile file = device.create(PATH)) {
            file.write(ByteBuffer.wrap(ones), 0);
        }
    }

    @Test
    void unreadableBlock_isReportedAndFilledWithNonZeroMarker() throws IOException {
        device.faults().makeUnreadable(PATH, BLOCK, BLOCK + 1);
        try (FileWindow window = new FileWindow(device.openForReading(PATH))) {
            assertThat(window.tryLoad(0, 4 * BLOCK)).isTrue();
            assertThat(window.readErrorIn(BLOCK, 2 * BLOCK)).contains("cannot read at");
            assertThat(window.readErrorIn(0, BLOCK)).isNull();
            assertThat(window.readErrorIn(2 * BLOCK, 4 * BLOCK)).isNull();
            assertThat(byteAt(window, BLOCK)).isNotIn((byte) 0, (byte) 1);
            assertThat(byteAt(window, 2 * BLOCK)).isEqualTo((byte) 1);
        }
    }

    @Test
    void directIoFile_isReadAtItsBlockSize() throws IOException {
        int large = 2 * BLOCK;
        device.faults().setBlockBytes(large);
        device.faults().makeUnreadable(PATH, BLOCK, BLOCK + 1);
        try (FileWindow window = new FileWindow(device.openUncachedForReading(PATH))) {
            assertThat(window.tryLoad(3 * BLOCK + 8, 8)).isTrue();
            assertThat(window.startOffset()).isEqualTo(large);
            assertThat(window.readErrorIn(large, 2L * large)).isNull();
            assertThat(window.tryLoad(8, 2 * large - 8)).isTrue();
            assertThat(window.readErrorIn(0, large)).contains("Input/output error");
            assertThat(window.readErrorIn(large, 2L * large)).isNull();
            assertThat(byteAt(window, large)).isEqualTo((byte) 1);
        }
    }

    /** A transient error must not count as corruption, which would take partitions offline. */
    @Test
    void transientReadError_isRetriedAndNotReported() throws IOException {
        device.faults().makeUnreadableForAWhile(PATH, BLOCK, 3 * BLOCK);
        try (FileWindow window = new FileWindow(device.openForReading(PATH))) {
            assertThat(window.tryLoad(0, 4 * BLOCK)).isTrue();
            assertThat(device.faults().hits()).isPositive();
            assertThat(window.readErrorIn(0, 4 * BLOCK)).isNull();
            assertThat(byteAt(window, BLOCK)).isEqualTo((byte) 1);
        }
    }

    private static byte byteAt(FileWindow window, long fileOffset) {
        return window.bytes().get(ValueLayout.JAVA_BYTE, fileOffset - window.startOffset());
    }
}
