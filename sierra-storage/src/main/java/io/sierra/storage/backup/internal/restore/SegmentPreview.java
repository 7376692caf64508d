package io.sierra.storage.backup.internal.restore;

import io.sierra.storage.erase.Erasure;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Lets a restore skip the segments that its tombstones do not concern, without opening them. */
public interface SegmentPreview {
    /** Knows nothing, so the restore reads every segment that a tombstone spans. */
    SegmentPreview NONE = new SegmentPreview() {};

    /** Returns the checkpoint at the start of a segment; empty if the caller must read it. */
    default Optional<List<Position>> checkpointOf(SegmentId segment) {
        return Optional.empty();
    }

    /** Returns false only if a segment has no event of the streams that the ranges name. */
    default boolean mayHoldStreamsOf(SegmentId segment, Collection<Erasure> ranges) {
        return true;
    }
}
