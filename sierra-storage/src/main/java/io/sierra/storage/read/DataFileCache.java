package io.sierra.storage.read;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MappingCache.MappedFile;
import io.sierra.storage.segment.SegmentId;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Caches the handles of a bucket's segment data files, because every read needs one. */
final class DataFileCache {
    private static final int FIRST_CAPACITY = 16;

    /** Maximum cached segments, about 40 billion events. More implies a corrupt index. */
    private static final int MAX_CACHED = 1 << 20;

    private final Device device;
    private final MappingCache mappings;
    private final IntFunction<SegmentId> segments;
    @Published private volatile @Nullable DataFile[] byNumber = {};

    /** A segment's data file, with a {@code description} for use in messages. */
    record DataFile(SegmentId segment, MappedFile mapped, String description) {}

    DataFileCache(Device device, MappingCache mappings, IntFunction<SegmentId> segments) {
        this.device = device;
        this.mappings = mappings;
        this.segments = segments;
    }

    /** Returns the data file of a segment. Thread-safe. */
    DataFile of(int segmentNumber) {
        @Nullable DataFile[] known = byNumber;
        if (segmentNumber < 0) {
            return create(segmentNumber);
        }
        DataFile file = segmentNumber < known.length ? known[segmentNumber] : null;
        return file == null ? add(segmentNumber) : file;
    }

    private DataFile create(int segmentNumber) {
        SegmentId segment = segments.apply(segmentNumber);
        String path = segment.dataFile();
        return new DataFile(segment, mappings.file(path), device.describe(path));
    }

    /** Creates and caches a handle. A race may lose the entry, which is then created again. */
    private DataFile add(int segmentNumber) {
        DataFile file = create(segmentNumber);
        if (segmentNumber >= MAX_CACHED) {
            return file;
        }
        @Nullable DataFile[] known = byNumber;
        if (segmentNumber >= known.length) {
            int length = Math.max(FIRST_CAPACITY, segmentNumber + segmentNumber / 2 + 1);
            known = Arrays.copyOf(known, length);
        }
        known[segmentNumber] = file; // immutable, so safely published
        byNumber = known;
        return file;
    }
}
