package io.sierra.server.commands.feed;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.protocol.internal.SystemStreamKind.Reader;
import io.sierra.server.commands.push.EventMatcher;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.internal.DeadlineStreamContents;
import java.util.List;

/**
 * Excludes the streams that hold users, policies, deadlines and consumer state. Not thread-safe.
 */
final class SystemStreamFilter implements EventFilter {
    private final EventFilter requested;
    private final byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];

    /** Creates a filter that passes a system stream only if a prefix names it. */
    SystemStreamFilter(List<byte[]> prefixes) {
        List<byte[]> naming =
                prefixes.stream()
                        .filter(prefix ->
                                Reader.FEED.omits(SystemStreamKind.of(prefix, prefix.length)))
                        .toList();
        requested = naming.isEmpty() ? _ -> false : EventMatcher.of(List.of(), naming);
    }

    @Override
    public boolean matches(EventView event) {
        return requested.matches(event)
                || !Reader.FEED.omits(DeadlineStreamContents.kindOf(event, streamId));
    }
}
