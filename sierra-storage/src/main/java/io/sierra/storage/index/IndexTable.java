package io.sierra.storage.index;

import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MappingCache.Lease;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An immutable on-disk index: three memory-mapped files that locate events by id, by stream and by
 * partition. A table covers a {@link SegmentPart} of a segment, one segment, or several merged
 * segments (a <i>run</i>). Each {@link IndexView} that contains the table holds one reference, and
 * the last release closes the files' leases.
 */
final class IndexTable {
    private final SegmentRange segments;
    private final SegmentPart part;
    private final List<Lease> leases = new ArrayList<>();
    private final EventIdIndexFile events;
    private final PositionIndexFile partitions;
    private final PositionIndexFile streams;
    private final long newestIdTime;
    private final AtomicInteger references = new AtomicInteger();

    private IndexTable(
            MappingCache mappings, String bucketDirectory, SegmentRange segments, SegmentPart part)
            throws IOException {
        this.segments = segments;
        this.part = part;
        try {
            this.events = new EventIdIndexFile(lease(mappings, bucketDirectory, IndexKind.EVENT));
            this.partitions =
                    new PositionIndexFile(lease(mappings, bucketDirectory, IndexKind.PARTITION));
            this.streams =
                    new PositionIndexFile(lease(mappings, bucketDirectory, IndexKind.STREAM));
            this.newestIdTime = events.file().header().newestIdTime();
        } catch (IOException | RuntimeException | Error e) {
            returnLeases();
            throw e;
        }
    }

    /**
     * Opens and maps the table's files.
     *
     * @throws CorruptIndexException if a file is missing or corrupt
     * @throws IOException if a file cannot be opened, which does not imply corruption
     */
    static IndexTable open(MappingCache mappings, String bucketDirectory, SegmentRange segments)
            throws IOException {
        return open(mappings, bucketDirectory, segments, SegmentPart.WHOLE);
    }

    static IndexTable open(
            MappingCache mappings, String bucketDirectory, SegmentRange segments, SegmentPart part)
            throws IOException {
        return new IndexTable(mappings, bucketDirectory, segments, part);
    }

    SegmentPart part() {
        return part;
    }

    boolean isPart() {
        return !part.isWhole();
    }

    /** Returns the {@link SegmentPart#position} at which this table starts. */
    long position() {
        return SegmentPart.position(segments.first(), part.number());
    }

    /** Returns the {@link SegmentPart#position} at which the next table starts. */
    long endPosition() {
        return part.isLast() ? SegmentPart.position(segments.last() + 1, 0) : position() + 1;
    }

    SegmentRange segments() {
        return segments;
    }

    /** Returns true if the table indexes one segment or part, and false for a run. */
    boolean isSingleSegment() {
        return segments.length() == 1;
    }

    long newestIdTime() {
        return newestIdTime;
    }

    /**
     * Returns false if an id with this {@link EventIdTimestamp} is newer than all ids of the table.
     */
    boolean canHold(long idTime) {
        return EventIdTimestamp.canHold(newestIdTime, idTime);
    }

    EventIdIndexFile events() {
        return events;
    }

    IndexFile file(IndexKind kind) {
        return kind == IndexKind.EVENT ? events.file() : series(kind).file();
    }

    PositionIndexFile series(IndexKind kind) {
        return kind == IndexKind.STREAM ? streams : partitions;
    }

    IndexEntrySearch search(IndexKind kind) {
        return kind == IndexKind.EVENT ? events.search() : series(kind).search();
    }

    /** Returns the file offset at which the indexed frames end; 0 for a run. */
    long dataLengthBytes() {
        return events.file().header().dataLengthBytes();
    }

    /** Returns the total size of the three files. */
    long lengthBytes() {
        return leases.stream().mapToLong(lease -> lease.segment().byteSize()).sum();
    }

    /** Returns true if {@code state} belongs to one of this table's open files. */
    boolean has(VerifiedPageSet state) {
        return events.file().state() == state
                || partitions.file().state() == state
                || streams.file().state() == state;
    }

    void resetVerification() {
        for (IndexKind kind : IndexKind.values()) {
            file(kind).resetVerification();
        }
    }

    /** Adds a snapshot's reference. Must not be called once the count has reached zero. */
    void retain() {
        references.incrementAndGet();
    }

    void release() {
        if (references.decrementAndGet() == 0) returnLeases();
    }

    /** Closes the files of a table that was never added to a snapshot. */
    void discard() {
        assert references.get() == 0;
        returnLeases();
    }

    private void returnLeases() {
        leases.forEach(Lease::close);
    }

    private IndexFile lease(MappingCache mappings, String bucketDirectory, IndexKind kind)
            throws IOException {
        IndexFileId id =
                new IndexFileId(
                        bucketDirectory,
                        kind,
                        segments.first(),
                        segments.last(),
                        part.fileNumber());
        Lease lease = id.lease(mappings);
        leases.add(lease);
        return IndexFile.open(id, lease.segment(), new VerifiedPageSet(lease.segment().byteSize()));
    }
}
