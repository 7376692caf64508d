package io.sierra.storage.index;

import io.sierra.storage.segment.Bookmark;
import java.io.IOException;

/** Source of the confirmed events of a sealed segment, to rebuild its index. */
@FunctionalInterface
public interface SegmentEvents {
    /** Stands for a data length that is unknown until the segment is read. */
    long UNKNOWN_LENGTH = -1;

    /**
     * Reads all confirmed events of a segment, from any thread, several segments at a time.
     *
     * @return length of the segment's data in bytes
     * @throws IOException if the segment cannot be read completely
     */
    long replay(int segmentNumber, EventSink sink) throws IOException;

    /**
     * Does the same for a part of a segment, which may be the open one if the part has an end.
     *
     * @return end of the part's frames
     */
    default long replay(int segmentNumber, Part part, EventSink sink) throws IOException {
        throw new IOException("segment " + segmentNumber + " cannot be read in parts");
    }

    /** Number of sequences in all partitions when a segment began; 0 if it is unknown. */
    default long eventsBefore(int segmentNumber) {
        return 0;
    }

    /** Whether the frames are there that it takes to read on at a bookmark. */
    default boolean canGoOnAt(int segmentNumber, Bookmark bookmark) throws IOException {
        return true;
    }

    /**
     * Makes the losses durable that replays have found. Called before an index is written: it
     * leaves them out, and once it is there the segment is not read again.
     *
     * @throws IOException if that fails; the index must not be written then
     */
    default void noteDamage() throws IOException {}

    /**
     * Length of a sealed segment's data in bytes if it is cheap to find, else {@link
     * #UNKNOWN_LENGTH}. An index that was made from another length is rebuilt.
     */
    default long dataLengthBytes(int segmentNumber) {
        return UNKNOWN_LENGTH;
    }

    /** Whether events may have expired, so that indexes may be stale. Any thread. */
    default boolean mayHaveExpired() {
        return false;
    }

    /** Approximate number of bytes that {@link #replay} reads; 0 if it is unknown. */
    default long replayBytes(int segmentNumber) throws IOException {
        return 0;
    }
}
