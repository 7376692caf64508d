package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.Prefetch;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.ReadHint;
import io.sierra.storage.read.StreamKey;
import java.util.ArrayList;
import java.util.List;

/**
 * Prefetches what the next appends are validated against: uncached stream heads, and events with
 * client-supplied ids.
 *
 * <p>The indexes hold only committed events, so the results are valid until the next commit. The
 * caller tracks uncommitted events itself.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class AppendPrefetcher {
    /** Limit per prefetch, so that the first results are still in the CPU cache when used. */
    private static final int MAX_EVENTS = 64;

    /** Each event needs one lookup for its id and one for its stream. */
    private static final int MAX_LOOKUPS = 2 * MAX_EVENTS;

    private final BucketReader reader;
    private final Prefetch lookups = new Prefetch(MAX_LOOKUPS);
    private final List<StreamKey> streams = new ArrayList<>();
    private boolean fetched;

    /** Index at which the next search for a prefetched stream starts, in append order. */
    private int nextStream;

    private int nextEvent;

    AppendPrefetcher(BucketReader reader) {
        this.reader = reader;
    }

    void add(int partitionId, List<NewEvent> events) {
        if (fetched) {
            clear();
        }
        for (int i = 0; i < events.size() && streams.size() < MAX_EVENTS; i++) {
            NewEvent event = events.get(i);
            EventId id = event.id();
            if (id != null) {
                lookups.addEvent(id.mostSignificantBits(), id.leastSignificantBits());
            }
            streams.add(StreamKey.of(event.streamId(), partitionId));
        }
    }

    /** Looks up the added event ids, and the added streams that {@code heads} has not cached. */
    void fetch(StreamHeadCache heads) {
        if (fetched) {
            return; // the group has no append for this bucket
        }
        fetched = true;
        if (streams.size() > 1) {
            heads.touch(streams);
            for (int i = 0; i < streams.size(); i++) {
                StreamKey stream = streams.get(i);
                if (!heads.isCached(stream)) {
                    lookups.addStreamEnd(stream.high(), stream.low());
                }
            }
        }
        if (lookups.count() > 1) {
            reader.prefetch(lookups);
        }
    }

    void clear() {
        lookups.clear();
        streams.clear();
        fetched = false;
        nextStream = 0;
        nextEvent = 0;
    }

    ReadHint hintOfStream(StreamKey stream) {
        int n = lookups.indexOfStream(stream.high(), stream.low(), nextStream);
        if (n < 0) {
            return ReadHint.NONE;
        }
        nextStream = n + 1;
        return ReadHint.of(lookups, n);
    }

    ReadHint hintOfEvent(EventId id) {
        int n =
                lookups.indexOfEvent(
                        id.mostSignificantBits(), id.leastSignificantBits(), nextEvent);
        if (n < 0) {
            return ReadHint.NONE;
        }
        nextEvent = n + 1;
        return ReadHint.of(lookups, n);
    }
}
