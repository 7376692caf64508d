package io.sierra.storage.index;

import io.sierra.storage.index.RecentKeyFilter.FilterHalf;
import java.io.IOException;

/**
 * The filters of a bucket's newest index tables.
 *
 * @param ids has at least the ids without an {@link IdTime}; for the others, the times suffice
 */
record RecentFilters(RecentKeyFilter streams, RecentKeyFilter ids) {
    static final RecentFilters NONE = new RecentFilters(RecentKeyFilter.NONE, RecentKeyFilter.NONE);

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

    RecentFilters with(Update update) {
        return new RecentFilters(streams.with(update.streams), ids.with(update.ids));
    }
}
