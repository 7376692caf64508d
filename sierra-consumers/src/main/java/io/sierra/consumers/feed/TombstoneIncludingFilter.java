package io.sierra.consumers.feed;

import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.tombstoneOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.gaps.ReadableStreams;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventView;
import io.sierra.storage.selection.IndexQuery;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The event filter for {@code EFEED … ERASURES}. Besides the events that another filter matches, it
 * passes the tombstones that record erasures and trims in the selected streams. Not thread-safe.
 */
final class TombstoneIncludingFilter implements EventFilter {
    private static final List<byte[]> NAMES =
            List.of(Tombstone.EVENT_NAME.getBytes(UTF_8), Expiry.Trim.EVENT_NAME.getBytes(UTF_8));

    private final EventFilter tombstones = EventFilterFactory.of(NAMES, Tombstone.STREAM.utf8());
    private final EventFilter events;
    private final StreamPrefixes prefixes;

    /** Creates the filter for a user, who needs no access to the tombstones of other streams. */
    TombstoneIncludingFilter(
            EventFilter events, List<byte[]> prefixes, @Nullable ReadableStreams limits) {
        if (limits != null && !prefixes.stream().allMatch(limits::mayReadAllWithPrefix)) {
            throw new CommandRejectedException(
                    "NOPERM ERASURES needs permission to read all streams that match STREAMPREFIX");
        }
        this.events = events;
        this.prefixes = StreamPrefixes.ofUtf8(prefixes);
    }

    @Override
    public boolean matches(EventView event) {
        Tombstone erasure = isTombstone(event) ? tombstoneOf(event) : null;
        return events.matches(event)
                || (erasure != null && prefixes.match(erasure.streamId().toString()));
    }

    @Override
    public IndexQuery query() {
        return events.query().orNames(NAMES);
    }

    /** Returns false for a client's event that only resembles a tombstone. */
    private boolean isTombstone(EventView event) {
        return event.streamIdLengthBytes() == Tombstone.STREAM.lengthBytes()
                && tombstones.matches(event)
                && Tombstone.partitionKeyOf(event.partitionId()).equals(partitionKeyOf(event));
    }
}
