package io.sierra.storage.read;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstones (deletion records) of a stream without scanning {@code $erased}, the system
 * stream that stores all tombstones of a partition. For this, the stream index also lists each
 * tombstone, with its version in {@code $erased}, under a key derived from the affected stream.
 * Thread-safe.
 *
 * <p>Tombstones that were created concurrently can be stored in either order, so the newest one
 * does not always remove the most events. Lookups walk back until they have passed such tombstones.
 */
public final class TombstoneIndex {
    /** Offset added to a partition id to derive separate key spaces for stream and prefix trims. */
    private static final int PARTITION_IDS = 1 << 16;

    private final BucketIndex index;

    public TombstoneIndex(BucketIndex index) {
        this.index = index;
    }

    /** Returns the key under which the index lists a trim, for its stream or for its prefix. */
    public static StreamKey keyOf(Tombstone trim) {
        return trim.expiry() instanceof Expiry.Prefix(String prefix, _)
                ? prefixKey(prefix, trim.partitionId())
                : streamKey(trim.streamId(), trim.partitionId());
    }

    private static StreamKey streamKey(StreamId stream, int partitionId) {
        return StreamKey.ofGenerationTombstones(stream, partitionId + PARTITION_IDS);
    }

    private static StreamKey prefixKey(String prefix, int partitionId) {
        return StreamKey.ofGenerationTombstones(
                StreamId.of(prefix.isEmpty() ? "*" : prefix), partitionId + 2 * PARTITION_IDS);
    }

    /** Returns the first version of the stream generation that is current at a watermark. */
    public long generationStartVersion(
            FrameCursor cursor, int partitionId, StreamId stream, long watermark)
            throws IOException {
        TombstoneIterator deletions =
                new TombstoneIterator(
                        cursor, StreamKey.ofGenerationTombstones(stream, partitionId), watermark);
        FoundEvent lastRemoved = new FoundEvent();
        long start = 0;
        for (Tombstone deletion = deletions.next(); deletion != null; deletion = deletions.next()) {
            start = Math.max(start, deletion.lastVersion() + 1);
            if (index.lastSequenceUpTo(partitionId, deletion.lastSequence(), lastRemoved) >= 0
                    && deletions.nextLocation() <= lastRemoved.location()) {
                break; // tombstones stored before that event remove only older events
            }
        }
        return start;
    }

    /** Returns the latest trimmed timestamp and the newest tombstone number of a stream. */
    public TrimTombstoneMetadata latestTrimMetadata(
            FrameCursor cursor, int partitionId, StreamId stream, long watermark)
            throws IOException {
        TombstoneIterator trims =
                new TombstoneIterator(cursor, streamKey(stream, partitionId), watermark);
        Tombstone newest = trims.next();
        long latest = newest == null ? TrimTombstoneMetadata.UNKNOWN : latestMillis(trims);
        String name = stream.toString();
        for (int end = 0; end <= name.length(); end++) {
            if (end == name.length() || !Character.isLowSurrogate(name.charAt(end))) {
                TombstoneIterator byPrefix =
                        new TombstoneIterator(
                                cursor, prefixKey(name.substring(0, end), partitionId), watermark);
                Tombstone trim = byPrefix.next();
                if (trim != null && trim.mayCoverStream(stream)) {
                    latest = Math.max(latest, byPrefix.details.latestMillis());
                }
            }
        }
        return new TrimTombstoneMetadata(
                latest, newest == null ? -1 : newest.number(), /* isByAge= */ false);
    }

    /**
     * Returns a stream's latest trimmed timestamp if its newest tombstone removed its last event,
     * or else {@link TrimTombstoneMetadata#UNKNOWN}. Reads no frame unless a tombstone follows that
     * event.
     */
    public long lastTrimmedMillisIfEmpty(
            FrameCursor cursor,
            int partitionId,
            StreamId stream,
            long lastVersion,
            long lastLocation)
            throws IOException {
        TombstoneIterator trims =
                new TombstoneIterator(cursor, streamKey(stream, partitionId), Long.MAX_VALUE);
        Tombstone newest = trims.nextLocation() > lastLocation ? trims.next() : null;
        return newest == null || newest.lastVersion() < lastVersion
                ? TrimTombstoneMetadata.UNKNOWN
                : latestMillis(trims);
    }

    /** Returns the latest timestamp of the current tombstone and those created concurrently. */
    private static long latestMillis(TombstoneIterator trims) throws IOException {
        TrimTombstoneMetadata newest = trims.details;
        long latest = newest.latestMillis();
        while (latest != TrimTombstoneMetadata.UNKNOWN
                && trims.nextNumber > newest.previousNumber()
                && trims.next() != null) {
            latest = Math.max(latest, trims.details.latestMillis());
        }
        return latest;
    }

    /** Iterates over the tombstones of one key that are below a watermark, newest first. */
    private final class TombstoneIterator {
        private final FrameCursor cursor;
        private final StreamKey key;
        private final long watermark;
        private final FoundEvent found = new FoundEvent();
        private long nextNumber;

        /** Details of the tombstone that {@link #next} returned last. */
        private TrimTombstoneMetadata details = TrimTombstoneMetadata.NONE;

        TombstoneIterator(FrameCursor cursor, StreamKey key, long watermark) throws IOException {
            this.cursor = cursor;
            this.key = key;
            this.watermark = watermark;
            nextNumber = index.lastStreamVersionUpTo(key.high(), key.low(), Long.MAX_VALUE, found);
        }

        /** Returns the frame location of the next tombstone, or -1 if there is none. */
        long nextLocation() {
            return nextNumber < 0 ? -1 : found.location();
        }

        @Nullable Tombstone next() throws IOException {
            while (nextNumber >= 0) {
                FrameReader frame = cursor.moveTo(found.location());
                nextNumber =
                        index.lastStreamVersionUpTo(key.high(), key.low(), nextNumber - 1, found);
                Tombstone tombstone =
                        frame.firstSequence() < watermark ? Tombstone.readFrom(frame) : null;
                if (tombstone != null) {
                    frame.moveToEvent(0);
                    details = TrimTombstoneMetadata.parse(frame.payloadBytes());
                    return tombstone;
                }
            }
            return null;
        }
    }
}
