package io.sierra.server.streams;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The stream {@code $pending-<stream>}, as far as a node sees it. Old events may be trimmed. */
interface RequestLog {
    /**
     * An event of the log.
     *
     * @param payload empty if the event is neither requests nor a snapshot
     */
    record Event(long version, boolean isSnapshot, byte[] payload) {}

    /** Exclusive end of the versions that can be read. */
    long end();

    /** Makes all events readable that are confirmed on any node. */
    void findLatest() throws IOException;

    /** The first events of these versions; none only if there is none. */
    List<Event> read(long first, long end) throws IOException;

    /** The last snapshot among these versions; null if there is none. */
    @Nullable Event lastSnapshot(long first, long end) throws IOException;
}
