package io.sierra.backup;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Tells a restore what a segment contains without opening it, so that the restore can skip the
 * segments that hold none of the events to delete.
 */
public interface SegmentContentHints {
    /** Knows nothing, so the restore reads every segment that a tombstone spans. */
    SegmentContentHints NONE = new SegmentContentHints() {};

    /** Returns the checkpoint at the start of a segment; empty if the caller must read it. */
    default Optional<List<Position>> checkpointOf(SegmentId segment) {
        return Optional.empty();
    }

    /** Returns false only if a segment has no event of the streams that the ranges name. */
    default boolean mayContainStreamsOf(SegmentId segment, Collection<Tombstone> ranges) {
        return true;
    }
}
