package io.sierra.server.commands.streams;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.ReadContext;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Translates the entry ids of Redis Streams commands into positions (versions) in a stream. May
 * block on disk I/O.
 *
 * <pre>
 * id                       position
 * 0-0                      before all entries
 * an entry's id            that entry
 * an entry's id plus one   directly after that entry, because clients increment ids to page
 * a trimmed entry's id     that entry, if its time is not after the latest trimmed time
 * any other id             before the first greater id, as for a checkpoint from another system
 * </pre>
 */
public final class EntryIdResolver {
    /** Returned if an id lies beyond the current end of the stream. */
    public static final long AHEAD = -1;

    private final EventReader reader;
    private final StreamId streamId;
    private final PartitionKey key;
    private final long watermark;
    private final boolean isInRead;

    /** Creates a resolver that reads up to {@code watermark}, for a thread that may block. */
    public EntryIdResolver(
            EventReader reader, StreamId streamId, PartitionKey key, long watermark) {
        this(reader, streamId, key, watermark, /* isInRead= */ false);
    }

    private EntryIdResolver(
            EventReader reader,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            boolean isInRead) {
        this.reader = reader;
        this.streamId = streamId;
        this.key = key;
        this.watermark = watermark;
        this.isInRead = isInRead;
    }

    /** Creates a resolver for a reader thread; long searches move to a dedicated thread. */
    public static EntryIdResolver forReaderThread(
            ReadContext context, StreamId streamId, PartitionKey key, long watermark) {
        return new EntryIdResolver(
                context.reader(), streamId, key, watermark, /* isInRead= */ true);
    }

    /** Returns true if an entry, even an erased one, has exactly this time and version. */
    public boolean hasEntry(EntryId id) throws IOException {
        return id.equals(idOf(id.version()));
    }

    /** Returns the id of the entry at a version, or null if there is no such entry. */
    public @Nullable EntryId idOf(long version) throws IOException {
        return FirstEventReader.readFromStream(
                        reader,
                        streamId,
                        key,
                        ScanRange.ascending(version, version),
                        watermark,
                        EntryId::of)
                .orElse(null);
    }

    /**
     * Returns the last entry's id, even if it was trimmed, or {@link EntryId#MIN} if unknown.
     *
     * @param lastVersion -1 if the stream has never had an entry
     */
    public EntryId lastId(long lastVersion) throws IOException {
        EntryId id = lastVersion < 0 ? EntryId.MIN : idOf(lastVersion);
        if (id != null) {
            return id;
        }
        long millis = reader.latestTrimMetadata(streamId, key, watermark).latestMillis();
        return millis == TrimTombstoneMetadata.UNKNOWN
                ? EntryId.MIN
                : new EntryId(millis, lastVersion);
    }

    /** Returns the first version after an id, or the stream's next version if no entry follows. */
    public long firstVersionAfter(EntryId id) throws IOException {
        return orEnd(firstVersionAfterOrAhead(id));
    }

    /** Like {@link #firstVersionAfter}, but includes an entry with exactly this id. */
    public long firstVersionAtOrAfter(EntryId id) throws IOException {
        if (id.equals(EntryId.MIN)) {
            return 0;
        }
        return hasEntry(id) || isTrimmed(id) ? id.version() : firstVersionAfter(id);
    }

    /**
     * Like {@link #firstVersionAfter}, but returns {@link #AHEAD} if the id lies beyond the
     * stream's end.
     */
    public long firstVersionAfterOrAhead(EntryId id) throws IOException {
        long known = afterKnownEntry(id);
        return known != AHEAD ? known : firstVersionWithGreaterId(id, /* firstVersion= */ 0);
    }

    /** Returns the first version from {@code firstVersion} with a greater id, or {@link #AHEAD}. */
    public long firstVersionWithGreaterId(EntryId id, long firstVersion) throws IOException {
        GreaterIdSearch search = new GreaterIdSearch(id, firstVersion);
        for (int parts = 1; !advance(search); parts++) {
            if (isInRead) {
                ReadContext.checkLongRunningRead(parts);
            }
        }
        return search.found();
    }

    /**
     * Like {@link #firstVersionAfterOrAhead}, but also returns {@link #AHEAD} if a {@link
     * GreaterIdSearch} is needed.
     */
    long afterKnownEntry(EntryId id) throws IOException {
        if (id.equals(EntryId.MIN)) {
            return 0;
        }
        if (hasEntry(id) || isTrimmed(id)) {
            return id.version() + 1;
        }
        EntryId previous = new EntryId(id.millis(), id.version() - 1);
        return id.version() > 0 && (hasEntry(previous) || isTrimmed(previous))
                ? id.version()
                : AHEAD;
    }

    /** Returns true if the id could belong to a trimmed entry, whose exact time is lost. */
    private boolean isTrimmed(EntryId id) throws IOException {
        if (idOf(id.version()) != null
                || id.version() > reader.streamVersion(streamId, key, watermark)) {
            return false;
        }
        long latest = reader.latestTrimMetadata(streamId, key, watermark).latestMillis();
        // Release 0.2.0 wrote tombstones without a time. An id that is only a time has version 0.
        return latest == TrimTombstoneMetadata.UNKNOWN ? id.version() > 0 : id.millis() <= latest;
    }

    /** Runs one bounded step of a search; returns true if the search has finished. */
    boolean advance(GreaterIdSearch search) throws IOException {
        EventSelection notEarlier = new EventSelection(search.id.millis(), Long.MAX_VALUE);
        ScanRange rest =
                new ScanRange(search.next, Long.MAX_VALUE, /* isBackwards= */ false, notEarlier);
        search.next = reader.scanStream(streamId, key, rest, Long.MAX_VALUE, watermark, search);
        return search.found != AHEAD || search.next == ScanRange.NO_MORE;
    }

    /** A search for the first entry with a greater id; linear, as timestamps may decrease. */
    static final class GreaterIdSearch implements EventVisitor {
        private final EntryId id;
        private long next;
        private long found = AHEAD;

        GreaterIdSearch(EntryId id, long firstVersion) {
            this.id = id;
            this.next = firstVersion;
        }

        @Override
        public boolean onEvent(EventView event) {
            if (EntryId.of(event).compareTo(id) > 0) {
                found = event.streamVersion();
            }
            return found == AHEAD;
        }

        /** Returns the version of the entry found, or {@link #AHEAD}. */
        long found() {
            return found;
        }
    }

    private long orEnd(long version) throws IOException {
        return version == AHEAD ? reader.streamVersion(streamId, key, watermark) + 1 : version;
    }
}
