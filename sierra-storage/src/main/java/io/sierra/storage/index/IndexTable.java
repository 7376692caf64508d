package io.sierra.storage.index;

import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MappingCache.Lease;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The three index files of a {@link Part}, a segment or a run, leased as long as a {@link IndexSnapshot}
 * has them.
 *
 * <p>Each snapshot holds one reference. The release of the last one ends the leases.
 */
final class IndexTable {
    private final SegmentRange segments;
    private final Part part;
    private final List<Lease> leases = new ArrayList<>();
    private final EventIndexFile events;
    private final SeriesIndexFile partitions;
    private final SeriesIndexFile streams;
    private final AtomicInteger references = new AtomicInteger();

    private IndexTable(
            MappingCache mappings, String bucketDirectory, SegmentRange segments, Part part)
            throws IOException {
        this.segments = segments;
        this.part = part;
        try {
            this.events = new EventIndexFile(lease(mappings, bucketDirectory, IndexKind.EVENT));
            this.partitions =
                    new SeriesIndexFile(lease(mappings, bucketDirectory, IndexKind.PARTITION));
            this.streams = new SeriesIndexFile(lease(mappings, bucketDirectory, IndexKind.STREAM));
        } catch (IOException | RuntimeException | Error e) {
            returnLeases();
            throw e;
        }
    }

    /**
     * Leases the files.
     *
     * @throws CorruptIndexException if one is missing or bad
     * @throws IOException if one cannot be opened, which does not prove it bad
     */
    static IndexTable open(MappingCache mappings, String bucketDirectory, SegmentRange segments)
            throws IOException {
        return open(mappings, bucketDirectory, segments, Part.WHOLE);
    }

    static IndexTable open(
            MappingCache mappings, String bucketDirectory, SegmentRange segments, Part part)
            throws IOException {
        return new IndexTable(mappings, bucketDirectory, segments, part);
    }

    Part part() {
        return part;
    }

    boolean isPart() {
        return !part.isWhole();
    }

    /** {@link Part#position} of its beginning. */
    long position() {
        return Part.position(segments.first(), part.number());
    }

    /** {@link Part#position} of what comes after it. */
    long endPosition() {
        return part.isLast() ? Part.position(segments.last() + 1, 0) : position() + 1;
    }

    SegmentRange segments() {
        return segments;
    }

    /** Whether it is the index of one segment, or of a part of it, and not a run. */
    boolean isOfOneSegment() {
        return segments.length() == 1;
    }

    EventIndexFile events() {
        return events;
    }

    IndexFile file(IndexKind kind) {
        return kind == IndexKind.EVENT ? events.file() : series(kind).file();
    }

    SeriesIndexFile series(IndexKind kind) {
        return kind == IndexKind.STREAM ? streams : partitions;
    }

    IndexEntrySearch search(IndexKind kind) {
        return kind == IndexKind.EVENT ? events.search() : series(kind).search();
    }

    /** End of the frames that it was made from; 0 for a run. */
    long dataLengthBytes() {
        return events.file().header().dataLengthBytes();
    }

    /** Length of its three files. */
    long lengthBytes() {
        return leases.stream().mapToLong(lease -> lease.segment().byteSize()).sum();
    }

    /** Whether one of its files is in this state. */
    boolean has(VerifiedBlockSet state) {
        return events.file().state() == state
                || partitions.file().state() == state
                || streams.file().state() == state;
    }

    /** See {@link IndexFile#forgetVerified}. */
    void forgetVerified() {
        for (IndexKind kind : IndexKind.values()) {
            file(kind).forgetVerified();
        }
    }

    /** Takes a reference for a snapshot, while another one holds it or before the first one. */
    void retain() {
        references.incrementAndGet();
    }

    /** Releases a reference. */
    void release() {
        if (references.decrementAndGet() == 0) returnLeases();
    }

    /** Releases the files of a table that never got into a snapshot. */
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
        return IndexFile.open(id, lease.segment(), new VerifiedBlockSet(lease.segment().byteSize()));
    }
}
