package io.sierra.consumers.streamgroups;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of all requests, such as reads and acknowledgements, to the consumer groups of one
 * stream. It is stored in {@code $pending-<stream>}, and each node replays it to derive the groups'
 * state. Its oldest events may be trimmed.
 */
interface GroupRequestLog {
    /** A log event. The payload is empty unless it is a request batch or a snapshot. */
    record Event(long version, boolean isSnapshot, byte[] payload) {}

    /** Returns the exclusive end of the readable versions. */
    long endVersion();

    /** Waits until every event that is committed on any node is readable here. */
    void refreshFromLeader() throws IOException;

    /** Returns the first page of events in {@code [first, end)}; empty only if there are none. */
    List<Event> read(long first, long end) throws IOException;

    /** Returns the last snapshot in {@code [first, end)}, or null. */
    @Nullable Event lastSnapshot(long first, long end) throws IOException;
}
