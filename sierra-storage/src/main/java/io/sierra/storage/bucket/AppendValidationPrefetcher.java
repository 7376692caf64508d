package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.IndexPrefetchBatch;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.PrefetchedLookup;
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
final class AppendValidationPrefetcher {
    /** Limit per prefetch, so that the first results are still in the CPU cache when used. */
    private static final int MAX_EVENTS = 64;

    /** Each event needs one lookup for its id and one for its stream. */
    private static final int MAX_LOOKUPS = 2 * MAX_EVENTS;

    private final BucketReader reader;
    private final IndexPrefetchBatch lookups = new IndexPrefetchBatch(MAX_LOOKUPS);
    private final List<StreamKey> streams = new ArrayList<>();
    private boolean fetched;

    /** Index at which the next search for a prefetched stream starts, in append order. */
    private int nextStream;

    private int nextEvent;

    /** The ids of a transaction that did not fit into {@link #lookups}, one window at a time. */
    private final IndexPrefetchBatch window = new IndexPrefetchBatch(MAX_EVENTS);

    private int nextInWindow;

    AppendValidationPrefetcher(BucketReader reader) {
        this.reader = reader;
    }

    void add(int partitionId, List<NewEvent> events) {
        if (fetched) {
            clear();
        }
        if (lookups.count() + events.size() <= MAX_EVENTS) {
            addIds(events, 0, lookups);
        }
        for (int i = 0; i < events.size() && streams.size() < MAX_EVENTS; i++) {
            StreamId stream = events.get(i).streamId();
            if (i == 0 || !stream.equals(events.get(i - 1).streamId())) {
                streams.add(StreamKey.of(stream, partitionId));
            }
        }
    }

    private void addIds(List<NewEvent> events, int first, IndexPrefetchBatch batch) {
        for (int i = first; i < events.size() && batch.count() < MAX_EVENTS; i++) {
            EventId id = events.get(i).id();
            if (id != null && reader.canHoldEvent(id)) {
                batch.addEventLookup(id.mostSignificantBits(), id.leastSignificantBits());
            }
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
                    lookups.addLastVersionLookup(stream.high(), stream.low());
                }
            }
        }
        if (lookups.count() > 1) {
            reader.prefetch(lookups);
        }
    }

    void clear() {
        lookups.clear();
        window.clear();
        streams.clear();
        fetched = false;
        nextStream = 0;
        nextEvent = 0;
    }

    PrefetchedLookup hintOfStream(StreamKey stream) {
        int n = lookups.indexOfStream(stream.high(), stream.low(), nextStream);
        if (n < 0) {
            return PrefetchedLookup.NONE;
        }
        nextStream = n + 1;
        return PrefetchedLookup.of(lookups, n);
    }

    /**
     * Returns the hint for the id of {@code events[index]}. Prefetches the following ids if
     * necessary.
     */
    PrefetchedLookup hintOfEvent(EventId id, List<NewEvent> events, int index) {
        long high = id.mostSignificantBits();
        long low = id.leastSignificantBits();
        int n = window.indexOfEvent(high, low, nextInWindow);
        if (n >= 0) {
            nextInWindow = n + 1;
            return PrefetchedLookup.of(window, n);
        }
        n = lookups.indexOfEvent(high, low, nextEvent);
        if (n >= 0) {
            nextEvent = n + 1;
            return PrefetchedLookup.of(lookups, n);
        }
        if (index == events.size() - 1) {
            return PrefetchedLookup.NONE;
        }
        window.clear();
        addIds(events, index, window);
        reader.prefetch(window);
        n = window.indexOfEvent(high, low, /* from= */ 0);
        nextInWindow = n + 1;
        return n < 0 ? PrefetchedLookup.NONE : PrefetchedLookup.of(window, n);
    }
}
