package io.sierra.consumers.subscription;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.io.IOException;

/**
 * Finds the stream version at which a {@link LongPoll} starts to read, for a start position that
 * the caller defines. The search proceeds in bounded steps. Called by one thread at a time, which
 * may block on the disk.
 */
public interface StartVersionFinder {
    /** Result of {@link #continueSearch} if the search needs another step. */
    long UNFINISHED = -1;

    /** Searches one bounded step below the poll's watermark; returns a version or UNFINISHED. */
    long continueSearch(EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException;

    /** Returns true if the finished search saw that no event follows it, which saves a read. */
    default boolean isAtEnd() {
        return false;
    }

    /** Returns true if the event precedes the requested start position, and must be skipped. */
    boolean isBeforeStart(EventView event);
}
