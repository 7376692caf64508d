package io.sierra.server.commands.feed;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.protocol.internal.SystemStreamKind.Reader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.internal.DeadlineStreamContents;

/**
 * Excludes the streams that hold users, policies, deadlines and consumer state. Not thread-safe.
 */
final class SystemStreamFilter implements EventFilter {
    private final boolean isRequested;
    private final byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];

    /** Creates a filter that passes a system stream only if {@code streamPrefix} names it. */
    SystemStreamFilter(byte[] streamPrefix) {
        isRequested = Reader.FEED.omits(SystemStreamKind.of(streamPrefix, streamPrefix.length));
    }

    @Override
    public boolean matches(EventView event) {
        return isRequested || !Reader.FEED.omits(DeadlineStreamContents.kindOf(event, streamId));
    }
}
