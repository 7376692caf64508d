package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Temporary indexes of the segments whose own index is missing, corrupt or stale. Every {@value
 * #MERGE_COUNT} indexes are merged into one run, because a process can map only about 65,000 files.
 */
final class TemporaryIndexSet implements AutoCloseable {
    static final int MERGE_COUNT = 64;

    private final IndexCheck check;
    private final List<IndexFile> runFiles = new ArrayList<>();
    private final List<IndexFile> segmentFiles = new ArrayList<>();
    private final IndexFileMapper runMappings;
    private IndexFileMapper segmentMappings;

    TemporaryIndexSet(IndexCheck check) {
        this.check = check;
        this.runMappings = new IndexFileMapper(check);
        this.segmentMappings = new IndexFileMapper(check);
    }

    /** Writes the index of a segment. Segments must be added in ascending order. */
    void add(Device scratch, TemporarySegmentIndex index, long dataLengthBytes) throws IOException {
        check.writeSegmentIndex(scratch, index, dataLengthBytes);
        int segment = index.segmentNumber();
        segmentFiles.addAll(
                segmentMappings
                        .map(scratch, new SegmentRange(segment, segment), IndexFileId.NO_PART)
                        .values());
        if (segmentFiles.size() == MERGE_COUNT * IndexKind.values().length) {
            merge(
                    scratch,
                    new SegmentRange(
                            segmentFiles.getFirst().header().id().firstSegment(), segment));
        }
    }

    private void merge(Device scratch, SegmentRange range) throws IOException {
        scratch.createDirectories(check.directoryOf(range));
        for (IndexKind kind : IndexKind.values()) {
            new IndexBuilder(scratch, () -> false)
                    .write(
                            check.idOf(kind, range, IndexFileId.NO_PART),
                            segmentFiles.stream()
                                    .filter(file -> file.header().id().kind() == kind)
                                    .toList(),
                            /* dataLengthBytes= */ 0);
        }
        runFiles.addAll(runMappings.map(scratch, range, IndexFileId.NO_PART).values());

        List<String> merged = segmentFiles.stream().map(file -> file.header().id().path()).toList();
        segmentFiles.clear();
        segmentMappings.close();
        segmentMappings = new IndexFileMapper(check);
        for (String path : merged) {
            scratch.delete(path);
        }
    }

    /** Returns the mapped files, which together contain each added entry exactly once. */
    Stream<IndexFile> files() {
        return Stream.concat(runFiles.stream(), segmentFiles.stream());
    }

    @Override
    public void close() {
        segmentMappings.close();
        runMappings.close();
    }
}
