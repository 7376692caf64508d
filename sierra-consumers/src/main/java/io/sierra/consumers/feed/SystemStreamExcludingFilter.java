package io.sierra.consumers.feed;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import io.sierra.storage.read.DeadlineStreamContentKind;
import io.sierra.storage.read.EventView;
import java.util.List;

/**
 * An event filter that keeps the server's own streams out of the feed: those with users, retention
 * policies, deadlines and consumer state. Not thread-safe.
 */
final class SystemStreamExcludingFilter implements EventFilter {
    private final EventFilter requested;
    private final byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];

    /** Creates a filter that passes a system stream only if a prefix names it. */
    SystemStreamExcludingFilter(List<byte[]> prefixes) {
        List<byte[]> naming =
                prefixes.stream()
                        .filter(prefix ->
                                Reader.FEED.omits(SystemStreamKind.of(prefix, prefix.length)))
                        .toList();
        requested = naming.isEmpty() ? _ -> false : EventFilterFactory.of(List.of(), naming);
    }

    @Override
    public boolean matches(EventView event) {
        return requested.matches(event)
                || !Reader.FEED.omits(DeadlineStreamContentKind.kindOf(event, streamId));
    }
}
