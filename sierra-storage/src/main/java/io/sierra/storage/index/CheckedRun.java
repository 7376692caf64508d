package io.sierra.storage.index;

import java.io.IOException;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;

/** A run whose files are whole and in order, mapped for as long as a check needs them. */
public final class CheckedRun {
    private final SegmentRange segments;
    private final Map<IndexKind, IndexFile> files;
    private final SegmentDigests digests;

    /** Segments that it stands for among the {@link Sources}. */
    private final BitSet used = new BitSet();

    CheckedRun(SegmentRange segments, Map<IndexKind, IndexFile> files) throws IOException {
        this.segments = segments;
        this.files = files;
        this.digests = SegmentDigests.of(segments, files.values());
    }

    public SegmentRange segments() {
        return segments;
    }

    /** Whether it has the entries of a segment whose frames give this digest. */
    public boolean has(int segment, long digest) {
        return digests.of(segment) == digest;
    }

    /** Lets the entries of a segment count among the {@link Sources}. */
    public void use(int segment) {
        used.set(segment - segments.first());
    }

    boolean isUsed(int segment) {
        return used.get(segment - segments.first());
    }

    IndexFile file(IndexKind kind) {
        return Objects.requireNonNull(files.get(kind));
    }

    /** The event entries of the segments that are used. */
    EventCursor events() {
        return new FilteredEventCursor(new EventIndexFile(file(IndexKind.EVENT)).cursor(), this::isUsed);
    }

    /** The series entries of the segments that are used. */
    SeriesCursor series(IndexKind kind) {
        return new FilteredSeriesCursor(new SeriesIndexFile(file(kind)).cursor(), this::isUsed);
    }
}
