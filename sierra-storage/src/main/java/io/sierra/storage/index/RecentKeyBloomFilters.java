package io.sierra.storage.index;

import io.sierra.storage.index.RecentKeyBloomFilter.FilterHalf;
import java.io.IOException;

/**
 * The two in-memory Bloom filters, one of streams and one of event ids, that let a lookup skip a
 * bucket's newest index tables.
 *
 * @param ids has at least the ids without an {@link EventIdTimestamp}; for the others, the times
 *     suffice
 */
record RecentKeyBloomFilters(RecentKeyBloomFilter streams, RecentKeyBloomFilter ids) {
    static final RecentKeyBloomFilters NONE =
            new RecentKeyBloomFilters(RecentKeyBloomFilter.NONE, RecentKeyBloomFilter.NONE);

    /**
     * Ids get a quarter of the memory, which covers the many small tables of the newest segments.
     */
    private static final int ID_SHARE_DIVISOR = 4;

    /** The halves that have received the keys of a flushed index. */
    record Update(FilterHalf streams, FilterHalf ids) {}

    static long streamHalfBytes(IndexOptions options) {
        return options.filterBytes() / 2 - idHalfBytes(options);
    }

    private static long idHalfBytes(IndexOptions options) {
        return options.filterBytes() / 2 / ID_SHARE_DIVISOR;
    }

    /** Adds the keys of a sealed index, before its table is published. Only the flushing thread. */
    Update add(OpenIndex index, IndexOptions options) throws IOException {
        Update update =
                new Update(
                        streams.halfFor(index.position(), streamHalfBytes(options)),
                        ids.halfFor(index.position(), idHalfBytes(options)));
        update.streams.addAll(index.streams().cursor(index.segmentNumber()));
        if (index.hasIdWithoutTime()) {
            index.events().forEachHash(update.ids::add);
        }
        return update;
    }

    RecentKeyBloomFilters with(Update update) {
        return new RecentKeyBloomFilters(streams.with(update.streams), ids.with(update.ids));
    }
}
