package io.sierra.server.internal;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.protocol.internal.SystemStreamKind.Reader;
import io.sierra.storage.read.internal.DeadlineStreamContents;

/**
 * The system streams that hold records about another stream: its consumer groups and its deadlines.
 * Subscriptions, polls, lists and counts omit them, unless a prefix selects them explicitly.
 */
public final class RecordStreams {
    private RecordStreams() {}

    /** Returns true if the first {@code lengthBytes} of an id or pattern name such streams. */
    public static boolean hasPrefix(byte[] utf8, int lengthBytes) {
        return Reader.SUBSCRIPTION.omits(SystemStreamKind.of(utf8, lengthBytes));
    }

    /** Returns a filter that matches the records, for use by one thread at a time. */
    public static EventFilter newFilter() {
        byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];
        return event -> Reader.SUBSCRIPTION.omits(DeadlineStreamContents.kindOf(event, streamId));
    }
}
