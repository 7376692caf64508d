package io.sierra.storage.read.internal;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstones of a stream without scanning {@code $erased}. The stream index lists them
 * under derived keys, with their versions in {@code $erased} as numbers. Thread-safe.
 *
 * <p>Tombstones that were created concurrently can be stored in either order, so the newest one
 * does not always remove the most events. Lookups walk back until they have passed such tombstones.
 */
public final class TombstoneIndex {
    /** Distance between the partition ids from which the two kinds of keys are derived. */
    private static final int PARTITION_IDS = 1 << 16;

    private final BucketIndex index;

    public TombstoneIndex(BucketIndex index) {
        this.index = index;
    }

    /** Returns the key under which the index lists a trim, for its stream or for its prefix. */
    public static StreamKey keyOf(Erasure trim) {
        return trim.expiry() instanceof Expiry.Prefix(String prefix, _)
                ? prefixKey(prefix, trim.partitionId())
                : streamKey(trim.streamId(), trim.partitionId());
    }

    private static StreamKey streamKey(StreamId stream, int partitionId) {
        return StreamKey.ofLives(stream, partitionId + PARTITION_IDS);
    }

    private static StreamKey prefixKey(String prefix, int partitionId) {
        return StreamKey.ofLives(
                StreamId.of(prefix.isEmpty() ? "*" : prefix), partitionId + 2 * PARTITION_IDS);
    }

    /**
     * See {@link io.sierra.storage.read.EventReader#lifeStart(StreamId,
     * io.sierra.protocol.id.PartitionKey, long)}.
     */
    public long generationStart(
            FrameCursor cursor, int partitionId, StreamId stream, long watermark)
            throws IOException {
        Walk deletions = new Walk(cursor, StreamKey.ofLives(stream, partitionId), watermark);
        FoundEvent lastRemoved = new FoundEvent();
        long start = 0;
        for (Erasure deletion = deletions.next(); deletion != null; deletion = deletions.next()) {
            start = Math.max(start, deletion.lastVersion() + 1);
            if (index.lastSequenceUpTo(partitionId, deletion.lastSequence(), lastRemoved) >= 0
                    && deletions.nextLocation() <= lastRemoved.location()) {
                break; // a tombstone that precedes this event removes only older ones
            }
        }
        return start;
    }

    /** See {@link io.sierra.storage.read.EventReader#trimHistory}. */
    public TrimDetails history(FrameCursor cursor, int partitionId, StreamId stream, long watermark)
            throws IOException {
        Walk trims = new Walk(cursor, streamKey(stream, partitionId), watermark);
        Erasure newest = trims.next();
        long latest = newest == null ? TrimDetails.UNKNOWN : latestMillis(trims);
        String name = stream.toString();
        for (int end = 0; end <= name.length(); end++) {
            if (end == name.length() || !Character.isLowSurrogate(name.charAt(end))) {
                Walk byPrefix =
                        new Walk(cursor, prefixKey(name.substring(0, end), partitionId), watermark);
                Erasure trim = byPrefix.next();
                if (trim != null && trim.isAbout(stream)) {
                    latest = Math.max(latest, byPrefix.details.latestMillis());
                }
            }
        }
        return new TrimDetails(latest, newest == null ? -1 : newest.number(), /* isByAge= */ false);
    }

    /**
     * Returns the latest trimmed time of a stream if its newest tombstone removed its last event,
     * otherwise {@link TrimDetails#UNKNOWN}. Reads no frame unless a tombstone follows that event.
     */
    public long latestMillisIfEmptied(
            FrameCursor cursor,
            int partitionId,
            StreamId stream,
            long lastVersion,
            long lastLocation)
            throws IOException {
        Walk trims = new Walk(cursor, streamKey(stream, partitionId), Long.MAX_VALUE);
        Erasure newest = trims.nextLocation() > lastLocation ? trims.next() : null;
        return newest == null || newest.lastVersion() < lastVersion
                ? TrimDetails.UNKNOWN
                : latestMillis(trims);
    }

    /**
     * Combines the time of the current tombstone with those of the tombstones that it did not see.
     */
    private static long latestMillis(Walk trims) throws IOException {
        TrimDetails newest = trims.details;
        long latest = newest.latestMillis();
        while (latest != TrimDetails.UNKNOWN
                && trims.nextNumber > newest.previousNumber()
                && trims.next() != null) {
            latest = Math.max(latest, trims.details.latestMillis());
        }
        return latest;
    }

    /** Iterates over the tombstones of one key that are below a watermark, newest first. */
    private final class Walk {
        private final FrameCursor cursor;
        private final StreamKey key;
        private final long watermark;
        private final FoundEvent found = new FoundEvent();
        private long nextNumber;

        /** Details of the tombstone that {@link #next} returned last. */
        private TrimDetails details = TrimDetails.NONE;

        Walk(FrameCursor cursor, StreamKey key, long watermark) throws IOException {
            this.cursor = cursor;
            this.key = key;
            this.watermark = watermark;
            nextNumber = index.lastStreamVersionUpTo(key.high(), key.low(), Long.MAX_VALUE, found);
        }

        /** Frame location of the next tombstone; -1 if there is none. */
        long nextLocation() {
            return nextNumber < 0 ? -1 : found.location();
        }

        @Nullable Erasure next() throws IOException {
            while (nextNumber >= 0) {
                FrameReader frame = cursor.moveTo(found.location());
                nextNumber =
                        index.lastStreamVersionUpTo(key.high(), key.low(), nextNumber - 1, found);
                Erasure tombstone = frame.firstSequence() < watermark ? Erasure.in(frame) : null;
                if (tombstone != null) {
                    frame.moveToEvent(0);
                    byte[] payload = new byte[frame.payloadLengthBytes()];
                    frame.copyPayload(payload, 0);
                    details = TrimDetails.parse(payload);
                    return tombstone;
                }
            }
            return null;
        }
    }
}
