package io.sierra.server.commands.keys;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.ReadContext;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the version that an id means in a stream. May wait for the disk.
 *
 * <pre>
 * id                       its place
 * 0-0                      before everything
 * that of an entry         that entry
 * one more than such an id right behind that entry: clients count on like that
 * that of a trimmed entry  that entry, if its time is not after the latest trimmed time
 * any other                before the first entry with a greater id: a checkpoint from elsewhere
 * </pre>
 */
public final class EntryPosition {
    /** Result if the place of an id is not in the stream yet. */
    public static final long AHEAD = -1;

    private final EventReader reader;
    private final StreamId streamId;
    private final PartitionKey key;
    private final long watermark;
    private final boolean isInRead;

    /** Positions in a stream up to the watermark of its partition, for a thread that may wait. */
    public EntryPosition(EventReader reader, StreamId streamId, PartitionKey key, long watermark) {
        this(reader, streamId, key, watermark, /* isInRead= */ false);
    }

    private EntryPosition(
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

    /** The same within a read, which a long search moves to a thread of its own. */
    public static EntryPosition inRead(
            ReadContext context, StreamId streamId, PartitionKey key, long watermark) {
        return new EntryPosition(context.reader(), streamId, key, watermark, /* isInRead= */ true);
    }

    /** Whether an entry has this id: both halves have to fit. An erased one counts. */
    public boolean has(EntryId id) throws IOException {
        return id.equals(idOf(id.version()));
    }

    /** Id of the entry with a version; null if there is none. */
    public @Nullable EntryId idOf(long version) throws IOException {
        @Nullable EntryId[] found = {null};
        var _ =
                reader.scanStream(
                        streamId,
                        key,
                        new ScanRange(version, version, /* isBackwards= */ false),
                        /* count= */ 1,
                        watermark,
                        event -> {
                            found[0] = EntryId.of(event);
                            return false;
                        });
        return found[0];
    }

    /**
     * Id of the last entry, also after a trim has removed it; {@link EntryId#MIN} if it is unknown.
     *
     * @param lastVersion -1 if the stream has never had an entry
     */
    public EntryId lastId(long lastVersion) throws IOException {
        EntryId id = lastVersion < 0 ? EntryId.MIN : idOf(lastVersion);
        if (id != null) {
            return id;
        }
        long millis = reader.trimHistory(streamId, key, watermark).latestMillis();
        return millis == TrimDetails.UNKNOWN ? EntryId.MIN : new EntryId(millis, lastVersion);
    }

    /** First version behind an id; the stream's next one if no entry is behind it. */
    public long after(EntryId id) throws IOException {
        return orEnd(findAfter(id));
    }

    /** As {@link #after}, but an entry with this id is included. */
    public long from(EntryId id) throws IOException {
        if (id.equals(EntryId.MIN)) {
            return 0;
        }
        return has(id) || isTrimmed(id) ? id.version() : after(id);
    }

    /** As {@link #after}, but {@link #AHEAD} if entries to come may still be before the id. */
    public long findAfter(EntryId id) throws IOException {
        long known = behindEntry(id);
        return known != AHEAD ? known : firstGreater(id, /* firstVersion= */ 0);
    }

    /** First version from {@code firstVersion} on whose id is greater, or {@link #AHEAD}. */
    public long firstGreater(EntryId id, long firstVersion) throws IOException {
        Search search = new Search(id, firstVersion);
        for (int parts = 1; !goOn(search); parts++) {
            if (isInRead) {
                ReadContext.requirePatience(parts);
            }
        }
        return search.found();
    }

    /** As {@link #findAfter}, but {@link #AHEAD} also if the id needs a {@link Search}. */
    long behindEntry(EntryId id) throws IOException {
        if (id.equals(EntryId.MIN)) {
            return 0;
        }
        if (has(id) || isTrimmed(id)) {
            return id.version() + 1;
        }
        EntryId previous = new EntryId(id.millis(), id.version() - 1);
        return id.version() > 0 && (has(previous) || isTrimmed(previous)) ? id.version() : AHEAD;
    }

    /** Whether an id can be that of a trimmed entry, whose own time is no longer known. */
    private boolean isTrimmed(EntryId id) throws IOException {
        if (idOf(id.version()) != null
                || id.version() > reader.streamVersion(streamId, key, watermark)) {
            return false;
        }
        long latest = reader.trimHistory(streamId, key, watermark).latestMillis();
        // Tombstones of 0.2.0 record no time. An id that is only a time has version 0.
        return latest == TrimDetails.UNKNOWN ? id.version() > 0 : id.millis() <= latest;
    }

    /** Does a short part of a search; returns whether it has ended. */
    boolean goOn(Search search) throws IOException {
        EventSelection notEarlier = new EventSelection(search.id.millis(), Long.MAX_VALUE);
        ScanRange rest =
                new ScanRange(search.next, Long.MAX_VALUE, /* isBackwards= */ false, notEarlier);
        search.next = reader.scanStream(streamId, key, rest, Long.MAX_VALUE, watermark, search);
        return search.found != AHEAD || search.next == ScanRange.NO_MORE;
    }

    /** Search for the first entry with a greater id. Times may descend, so it cannot bisect. */
    static final class Search implements EventVisitor {
        private final EntryId id;
        private long next;
        private long found = AHEAD;

        Search(EntryId id, long firstVersion) {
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

        /** Version of that entry, or {@link #AHEAD}. */
        long found() {
            return found;
        }
    }

    private long orEnd(long version) throws IOException {
        return version == AHEAD ? reader.streamVersion(streamId, key, watermark) + 1 : version;
    }
}
