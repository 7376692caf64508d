package io.sierra.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.FrameReader.Verdict;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ValidFrameFinderTest {
    private static final String PATH = "data.evts";
    private static final SegmentId SEGMENT = new SegmentId(0, 0, 0);
    private static final int CHUNK = FileWindow.CHUNK_BYTES;
    private static final int LENGTH = 3 * CHUNK;

    /** Length of an empty frame, which consists only of a header. */
    private static final int FRAME = FrameReader.HEADER_BYTES;

    private final FaultyDevice device = new FaultyDevice(new MemoryDevice());

    private ValidFrameFinder search(byte[] bytes) throws IOException {
        DeviceFile file = device.create(PATH);
        file.write(ByteBuffer.wrap(bytes), 0);
        return ValidFrameFinder.forImmutableFile(SEGMENT, file);
    }

    private static byte[] fileWithFramesAt(int... offsets) {
        ByteBuffer buffer = ByteBuffer.allocate(LENGTH).order(ByteOrder.LITTLE_ENDIAN);
        for (int start : offsets) {
            buffer.position(start);
            new FrameEncoder()
                    .encodeDurableEndMarker(buffer, new FrameStamp(SEGMENT, start, start, 0));
        }
        return buffer.array();
    }

    @ParameterizedTest(name = "the last byte that is not zero is at {0}")
    @ValueSource(ints = {0, 7, 8, 4_095, 65_536, CHUNK - 1, CHUNK, 2 * CHUNK + 9, LENGTH - 1})
    void skipZeros_findsFirstNonZeroWord(int nonZeroAt) throws IOException {
        byte[] bytes = new byte[LENGTH];
        bytes[nonZeroAt] = 1;
        try (ValidFrameFinder search = search(bytes)) {
            int after = (nonZeroAt | 7) + 1;
            assertThat(search.skipZeros(0)).isEqualTo(nonZeroAt & -8);
            assertThat(search.skipZeros(after)).isEqualTo(-1);
            assertThat(search.isZeroFrom(after)).isTrue();
            assertThat(search.isZeroFrom(nonZeroAt & -8)).isFalse();
            assertThat(search.nextValidOffset(0)).isEqualTo(-1);
        }
    }

    /** A new segment file is preallocated, so nearly all of it is zeros. */
    @Test
    void trailingZeros_areReadOnlyOnce() throws IOException {
        try (ValidFrameFinder search = search(fileWithFramesAt(64))) {
            long reads = device.faults().count(Operation.READ);
            assertThat(search.nextValidOffset(64 + FRAME)).isEqualTo(-1);
            assertThat(search.isZeroFrom(64 + FRAME)).isTrue();
            assertThat(device.faults().count(Operation.READ)).isEqualTo(reads);
        }
    }

    /** A long corrupt range must not be rescanned for each frame in it. */
    @Test
    void nextValid_cachesItsLastResult() throws IOException {
        int last = 2 * CHUNK + 800;
        try (ValidFrameFinder search = search(fileWithFramesAt(800, last))) {
            assertThat(search.nextValidOffset(64)).isEqualTo(800);
            assertThat(search.nextValidOffset(808)).isEqualTo(last);
            assertThat(search.validateAt(64)).isEqualTo(Verdict.NO_FRAME);
            long reads = device.faults().count(Operation.READ);
            assertThat(search.nextValidOffset(1_600)).isEqualTo(last);
            assertThat(device.faults().count(Operation.READ)).isEqualTo(reads);
            assertThat(search.nextValidOffset(64)).as("it goes back").isEqualTo(800);
            assertThat(search.nextValidOffset(last + 8)).isEqualTo(-1);
        }
    }

    @Test
    void frameSpanningWindowBoundary_isRead() throws IOException {
        int start = CHUNK - FRAME / 2 / 8 * 8;
        try (ValidFrameFinder search = search(fileWithFramesAt(64, start))) {
            assertThat(search.validateAt(64)).isEqualTo(Verdict.VALID);
            assertThat(search.validateAt(start)).isEqualTo(Verdict.VALID);
            assertThat(search.frame().durableEndOffset()).isEqualTo(start);
        }
    }

    @Test
    void unreadableSector_isCorruptionNotEndOfLog() throws IOException {
        try (ValidFrameFinder search = search(fileWithFramesAt(64, 4_096, 8_192))) {
            device.faults().makeUnreadable(PATH, 4_096, 4_608);
            search.invalidate();
            assertThat(search.validateAt(64)).isEqualTo(Verdict.VALID);
            assertThat(search.nextValidOffset(64 + FRAME)).isEqualTo(8_192);
            assertThat(search.isZeroFrom(4_096)).isFalse();
            assertThat(search.classifyInvalidFrame(4_096, Verdict.NO_FRAME, 8_192, 0))
                    .isEqualTo(LogEndReason.CORRUPTION);
            assertThat(search.classifyInvalidFrame(4_000, Verdict.NO_FRAME, 8_192, 0))
                    .as("zeros before it")
                    .isEqualTo(LogEndReason.TORN_TAIL);
            assertThat(search.corruptionErrorAt(4_096)).hasMessageContaining("cannot read at 4096");
        }
    }
}
