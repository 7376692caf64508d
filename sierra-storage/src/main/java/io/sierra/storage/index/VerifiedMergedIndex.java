package io.sierra.storage.index;

import java.io.IOException;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;

/**
 * A merged index of several segments (a <i>run</i>) whose files have passed validation. The files
 * stay mapped for the duration of a store check.
 */
public final class VerifiedMergedIndex {
    private final SegmentRange segments;
    private final Map<IndexKind, IndexFile> files;
    private final SegmentIndexDigests digests;

    /** The segments whose entries are read from this merged index. */
    private final BitSet used = new BitSet();

    VerifiedMergedIndex(SegmentRange segments, Map<IndexKind, IndexFile> files) throws IOException {
        this.segments = segments;
        this.files = files;
        this.digests = SegmentIndexDigests.of(segments, files.values());
    }

    public SegmentRange segments() {
        return segments;
    }

    /** Returns true if this index's entries for a segment match the digest of its frames. */
    public boolean matchesDigest(int segment, long digest) {
        return digests.of(segment) == digest;
    }

    /** Includes this run's entries for a segment in the {@link MergedIndexView}. */
    public void includeSegment(int segment) {
        used.set(segment - segments.first());
    }

    boolean isUsed(int segment) {
        return used.get(segment - segments.first());
    }

    IndexFile file(IndexKind kind) {
        return Objects.requireNonNull(files.get(kind));
    }

    /**
     * Returns a cursor over the event entries of the segments selected by {@link #includeSegment}.
     */
    EventIdIndexCursor events() {
        return new FilteredEventIdIndexCursor(
                new EventIdIndexFile(file(IndexKind.EVENT)).cursor(), this::isUsed);
    }

    /**
     * Returns a cursor over the series entries of the segments selected by {@link #includeSegment}.
     */
    PositionIndexCursor series(IndexKind kind) {
        return new FilteredPositionIndexCursor(
                new PositionIndexFile(file(kind)).cursor(), this::isUsed);
    }
}
