package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.storage.EventStore;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.FrameDirectory;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collections;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LargeFrameCacheTest {
    private static final int EVENTS = 500;
    private static final long DIRECTORY_BYTES = FrameDirectory.sizeBytes(EVENTS);

    private final byte[] frame = new byte[2 * LargeFrameCache.MIN_FRAME_BYTES];

    @BeforeEach
    void encodeFrame() throws IOException {
        NewEvent event = TestEventFactory.event("order-1", "x".repeat(100));
        try (EventStore store =
                EventStore.open(new MemoryDevice(), TestOptions.smallSegments(1, 1))) {
            var _ =
                    store.append(
                            event.streamId().defaultPartitionKey(),
                            Collections.nCopies(EVENTS, event));
            store.scanPartition(
                    0,
                    0,
                    0,
                    1,
                    cursor -> {
                        ((FrameCursor) cursor).frame().copyFrame(ByteBuffer.wrap(frame));
                        return true;
                    });
        }
    }

    private @Nullable FrameDirectory lookUp(LargeFrameCache cache, int segmentNumber)
            throws IOException {
        SegmentId segment = new SegmentId(0, segmentNumber, 0);
        FrameReader reader = new FrameReader(segment, "a frame", MemorySegment.NULL);
        reader.moveToUnverified(segment, MemorySegment.ofArray(frame), 0);
        return cache.directoryOf(reader);
    }

    @Test
    void fullCache_evictsTheLeastRecentlyUsedDirectory_onlyAfterManyMisses() throws IOException {
        LargeFrameCache cache = new LargeFrameCache(DIRECTORY_BYTES * 5 / 2);
        FrameDirectory first = lookUp(cache, 0);
        assertThat(lookUp(cache, 1)).isNotNull();
        assertThat(lookUp(cache, 0)).isNotNull().isSameAs(first);

        for (int miss = 1; miss < LargeFrameCache.MISSES_PER_ADMISSION; miss++) {
            assertThat(lookUp(cache, 2)).isNull();
        }

        assertThat(lookUp(cache, 2)).isNotNull();
        assertThat(lookUp(cache, 0)).isSameAs(first);
        assertThat(lookUp(cache, 1)).isNull();
    }

    @Test
    void directoryLargerThanTheCache_isNeverBuilt() throws IOException {
        LargeFrameCache cache = new LargeFrameCache(DIRECTORY_BYTES - 1);

        for (int miss = 0; miss <= LargeFrameCache.MISSES_PER_ADMISSION; miss++) {
            assertThat(lookUp(cache, 0)).isNull();
        }
    }

    @Test
    void streamIdsWithTheSameHashCode_haveDifferentKeys() {
        assertThat(FrameDirectory.keyOfVersion(TestEventFactory.utf8("Aa"), 0))
                .isNotEqualTo(FrameDirectory.keyOfVersion(TestEventFactory.utf8("BB"), 0));
    }
}
