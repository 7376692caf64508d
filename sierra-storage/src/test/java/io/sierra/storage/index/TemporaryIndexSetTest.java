package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.ScratchDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A check of a store with very many stale indexes must not map files for each of them. */
final class TemporaryIndexSetTest {
    private static final int SEGMENTS = 2 * TemporaryIndexSet.MERGE_COUNT + 3;
    private static final long OFFSET = 1_024;

    private final MemoryDevice device = new MemoryDevice();
    private final IndexCheck check = new IndexCheck(device, IndexFixture.BUCKET);

    /** Index of segment {@code 2 * version} with one event. The last event repeats the first id. */
    private TemporarySegmentIndex indexOf(int version) {
        TemporarySegmentIndex index =
                new TemporarySegmentIndex(
                        check, 2 * version, new ScratchDirectory(), Long.MAX_VALUE);
        long id = 1L + version % (SEGMENTS - 1);
        index.writableIndex()
                .accept(new IndexInputSink.Event(0, version, 7, 7, version, true, id, id, OFFSET));
        return index;
    }

    @Test
    void mergesIndexes_andUnmapsTheirFiles() throws IOException {
        try (TemporaryIndexSet indexes = new TemporaryIndexSet(check)) {
            for (int version = 0; version < SEGMENTS; version++) {
                try (TemporarySegmentIndex index = indexOf(version)) {
                    indexes.add(device, index, 2 * OFFSET);
                }
            }

            assertThat(indexes.files()).hasSize((2 + 3) * IndexKind.values().length);
            assertThat(device.list(IndexPaths.directory(IndexFixture.BUCKET, 0, 0))).isEmpty();
        }
    }

    @Test
    void mergedIndexes_keepAllVersionsAndDuplicateIds() throws IOException {
        List<Long> locations = new ArrayList<>();
        List<Long> duplicates = new ArrayList<>();
        try (MergedIndexView sources = new MergedIndexView(check)) {
            for (int version = 0; version < SEGMENTS; version++) {
                try (TemporarySegmentIndex index = indexOf(version)) {
                    sources.addCopy(device, index, 2 * OFFSET);
                }
            }
            sources.forEachStream(piece -> locations.add(piece.location(0)), _ -> {});
            sources.forEachIdHashCollision(
                    (first, later) -> duplicates.addAll(List.of(first, later)), _ -> {});
        }

        assertThat(locations)
                .isEqualTo(
                        LongStream.range(0, SEGMENTS)
                                .mapToObj(version -> FrameLocation.pack(2 * (int) version, OFFSET))
                                .toList());
        assertThat(duplicates).containsExactly(locations.getFirst(), locations.getLast());
    }
}
