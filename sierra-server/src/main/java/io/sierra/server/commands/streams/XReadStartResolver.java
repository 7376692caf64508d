package io.sierra.server.commands.streams;

import io.sierra.consumers.subscription.StartVersionFinder;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the stream version at which an {@code XREAD} starts, in the cases where this requires
 * reading the stream, such as a start after a given entry id.
 */
final class XReadStartResolver {
    private XReadStartResolver() {}

    /** Finds the position after an id, as defined by {@link EntryIdResolver}. */
    static final class AfterId implements StartVersionFinder {
        private final EntryId id;
        private final LastEntryIdCache ends;
        private EntryIdResolver.@Nullable GreaterIdSearch search;

        /** True if the id lies beyond the end of the stream, for example on a lagging node. */
        private boolean isAhead;

        private boolean isAtEnd;

        AfterId(EntryId id, LastEntryIdCache ends) {
            this.ends = ends;
            this.id = id;
        }

        @Override
        public long continueSearch(
                EventReader reader, StreamId streamId, PartitionKey key, long watermark)
                throws IOException {
            EntryIdResolver position = new EntryIdResolver(reader, streamId, key, watermark);
            if (search == null) {
                if (isStored(reader, streamId, key, watermark)) {
                    return id.version() + 1;
                }
                long known = position.afterKnownEntry(id);
                if (known != EntryIdResolver.AHEAD) {
                    return known;
                }
                search = new EntryIdResolver.GreaterIdSearch(id, /* firstVersion= */ 0);
            }
            if (!position.advance(search)) {
                return UNFINISHED;
            }
            isAhead = search.found() == EntryIdResolver.AHEAD;
            return isAhead ? reader.streamVersion(streamId, key, watermark) + 1 : search.found();
        }

        /** Checks the usual case with one scan: the id is that of an entry, often the last one. */
        private boolean isStored(
                EventReader reader, StreamId streamId, PartitionKey key, long watermark)
                throws IOException {
            long lastAt = ends.watermarkOf(streamId, id);
            if (lastAt == watermark) {
                isAtEnd = true;
                return true;
            }
            boolean isKnown = lastAt >= 0;
            boolean[] isFound = {isKnown};
            boolean hasMore =
                    reader.scanStream(
                            streamId,
                            key,
                            isKnown ? id.version() + 1 : id.version(),
                            Long.MAX_VALUE,
                            /* count= */ isKnown ? 0 : 1,
                            watermark,
                            event -> {
                                isFound[0] = EntryId.of(event).equals(id);
                                return false;
                            });
            isAtEnd = isFound[0] && !hasMore;
            if (isAtEnd) {
                ends.put(streamId, id, watermark);
            }
            return isFound[0];
        }

        @Override
        public boolean isAtEnd() {
            return isAtEnd;
        }

        @Override
        public boolean isBeforeStart(EventView event) {
            if (!isAhead) {
                return false;
            }
            int order = EntryId.of(event).compareTo(id);
            isAhead = order < 0;
            return order <= 0;
        }
    }

    /** Finds the last entry that is not erased, or else the end of the stream. */
    static final class AtLastEntry implements StartVersionFinder {
        private long next = Long.MAX_VALUE;
        private long found = UNFINISHED;

        @Override
        public long continueSearch(
                EventReader reader, StreamId streamId, PartitionKey key, long watermark)
                throws IOException {
            next =
                    reader.scanStream(
                            streamId,
                            key,
                            new ScanRange(0, next, /* isBackwards= */ true),
                            ScanRange.MAX_LOOKED_AT,
                            watermark,
                            event -> {
                                found = event.isErased() ? UNFINISHED : event.streamVersion();
                                return event.isErased();
                            });
            return found == UNFINISHED && next == ScanRange.NO_MORE
                    ? reader.streamVersion(streamId, key, watermark) + 1
                    : found;
        }

        @Override
        public boolean isBeforeStart(EventView event) {
            return false;
        }
    }
}
