package io.sierra.storage.read;

import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.MappedPageGuard;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Copies the events that one read visits, and then stores them in the {@link ReadCache}. Not
 * thread-safe.
 */
public final class ReadCacheLoader {
    /** After a failed attempt, this many reads of the key do not try again. */
    private static final int BACKOFF_READS = 16;

    private final ReadCacheTable table;
    private final ReadCacheTable.Entry entry;
    private final TombstoneSet erasures;

    /** Null once the read has visited an event that cannot be cached. */
    private @Nullable CachedEvents events;

    /**
     * Creates a fill.
     *
     * @param entry the key's entry before the read began
     * @param empty identifies the stream and where the read starts
     */
    ReadCacheLoader(
            ReadCacheTable table,
            ReadCacheTable.Entry entry,
            TombstoneSet erasures,
            CachedEvents empty) {
        this.table = table;
        this.entry = entry;
        this.erasures = erasures;
        this.events = empty;
    }

    /** Returns a visitor that copies the cursor's event and then calls {@code visitor}. */
    public EventVisitor wrapVisitor(FrameCursor cursor, EventVisitor visitor) {
        return event -> {
            add(cursor);
            return visitor.onEvent(event);
        };
    }

    void add(FrameCursor cursor) {
        CachedEvents before = events;
        if (before != null && before.count() == 0) {
            before = before.startingAt(cursor.streamVersion(), CachedEvents.UNKNOWN);
        }
        events = before == null ? null : extend(before, cursor, erasures, table.maxEntryBytes());
    }

    /** Returns a copy that also has the cursor's event, or null if that cannot be cached. */
    static @Nullable CachedEvents extend(
            CachedEvents events, FrameCursor cursor, TombstoneSet erasures, int maxBytes) {
        // The cursor ignores trims above its watermark, and tombstones that came after its check.
        // A tombstone is removed after compaction has replaced the file, so the file is checked
        // last.
        boolean isLive =
                !cursor.isErased() && !erasures.covers(cursor.frame()) && !cursor.isOutdated();
        return isLive && events.isContinuedBy(cursor) ? events.plus(cursor, maxBytes) : null;
    }

    /** Ends a scan. The copy is stored if it reaches the last version that the index has now. */
    public void endScan(long lastIndexedVersion) {
        CachedEvents copy = events;
        if (copy != null && copy.count() == 0 && lastIndexedVersion < copy.coveredFrom()) {
            long lastSequence = lastIndexedVersion < 0 ? -1 : CachedEvents.UNKNOWN;
            store(copy.startingAt(lastIndexedVersion + 1, lastSequence));
        } else if (copy != null
                && copy.count() > 0
                && copy.endVersion() - 1 == lastIndexedVersion) {
            store(copy.compact());
        } else {
            store(null);
        }
    }

    /** Ends a lookup of the stream's version, which is stored if the index has no later one. */
    public void endVersionLookup(long version, long lastIndexedVersion) {
        CachedEvents copy = Objects.requireNonNull(events);
        store(version == lastIndexedVersion ? copy.startingAt(version + 1, -1) : null);
    }

    void endEventLookup() {
        store(events == null ? null : events.compact());
    }

    private void store(@Nullable CachedEvents copy) {
        MappedPageGuard.throwPendingError(); // an unreadable page yields garbage
        if (copy == null) {
            entry.backoff = BACKOFF_READS;
        } else {
            var _ = table.replace(entry, copy);
        }
    }
}
