package io.sierra.storage.index;

import io.sierra.storage.segment.RecoveryBookmark;
import java.io.IOException;

/**
 * Replays the committed events of a sealed segment from its file, so that the segment's index can
 * be rebuilt.
 */
@FunctionalInterface
public interface SegmentEventSource {
    /** Sentinel for a data length that is unknown until the segment is read. */
    long UNKNOWN_LENGTH = -1;

    /**
     * Replays all committed events of a segment. May run concurrently for different segments.
     *
     * @return length of the segment's data in bytes
     * @throws IOException if the segment cannot be read completely
     */
    long replay(int segmentNumber, IndexInputSink sink) throws IOException;

    /**
     * Replays one part of a segment, and returns the offset at which its frames end. The segment
     * may be the open segment if the part has an end bookmark.
     */
    default long replay(int segmentNumber, SegmentPart part, IndexInputSink sink)
            throws IOException {
        throw new IOException(
                "segment "
                        + segmentNumber
                        + " cannot be read in parts: this event source replays only whole"
                        + " segments");
    }

    /** Returns the total sequence count of all partitions at a segment's start; 0 if unknown. */
    default long sequenceCountBefore(int segmentNumber) {
        return 0;
    }

    /** Returns true if the frames needed to resume a scan at a bookmark are present. */
    default boolean canResumeAt(int segmentNumber, RecoveryBookmark bookmark) throws IOException {
        return true;
    }

    /**
     * Durably records the losses that replays have found. Called before an index is written,
     * because the index omits lost events and the segment is not scanned again afterwards.
     *
     * @throws IOException if that fails, in which case the index must not be written
     */
    default void recordCorruption() throws IOException {}

    /**
     * Returns a sealed segment's data length if that is cheap to find, or {@link #UNKNOWN_LENGTH}.
     * An index that was built from a different length is rebuilt.
     */
    default long dataLengthBytes(int segmentNumber) {
        return UNKNOWN_LENGTH;
    }

    /** Returns true if events may have expired, so that indexes may be stale. Thread-safe. */
    default boolean mayHaveExpiredEvents() {
        return false;
    }

    /** Estimates the number of bytes that {@link #replay} reads; 0 if unknown. */
    default long estimateReplayBytes(int segmentNumber) throws IOException {
        return 0;
    }
}
