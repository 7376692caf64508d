package io.sierra.cluster.subscription;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.io.IOException;

/**
 * Search for the version at which a {@link LongPoll} begins to read a stream, for a start that only
 * its caller understands. Called by one thread at a time, which may wait for the disk.
 */
public interface StartSearch {
    /** Result of a search that has to go on. */
    long UNFINISHED = -1;

    /**
     * Does a short part of the search.
     *
     * @param watermark of the partition when the poll was made
     * @return the first version to read, or {@link #UNFINISHED}
     */
    long goOn(EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException;

    /** Whether an event from that version on is left out: the start may be in the future. */
    boolean isBeforeStart(EventView event);
}
