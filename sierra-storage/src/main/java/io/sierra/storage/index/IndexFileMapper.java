package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.EnumMap;
import java.util.Map;

/** Maps index files of one bucket for a check, and unmaps them all on close. */
final class IndexFileMapper implements AutoCloseable {
    private final IndexCheck check;
    private final Arena arena = Arena.ofShared();

    IndexFileMapper(IndexCheck check) {
        this.check = check;
    }

    Map<IndexKind, IndexFile> map(Device device, SegmentRange range, int part) throws IOException {
        Map<IndexKind, IndexFile> mapped = new EnumMap<>(IndexKind.class);
        for (IndexKind kind : IndexKind.values()) {
            IndexFileId id = check.idOf(kind, range, part);
            try (DeviceFile file = device.openForReading(id.path())) {
                MemorySegment bytes = file.map(0, file.size(), arena);
                mapped.put(kind, IndexFile.open(id, bytes, new VerifiedPageSet(bytes.byteSize())));
            }
        }
        return mapped;
    }

    @Override
    public void close() {
        arena.close();
    }
}
