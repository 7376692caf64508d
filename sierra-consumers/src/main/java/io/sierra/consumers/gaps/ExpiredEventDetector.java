package io.sierra.consumers.gaps;

import io.sierra.protocol.command.Command.Start;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Computes the flag {@code expired} of a page of the feed: whether the page skips any application
 * event that has expired. Expired events leave gaps in a partition's sequence numbers, but so do
 * the server's own records, which do not matter to consumers.
 *
 * <p>Compaction removes the stream ids of expired events, so this class consults the tombstones,
 * the permanent records of what was deleted. A gap that they cannot explain counts as application
 * events.
 */
public final class ExpiredEventDetector {
    /** After this many application tombstones, all earlier gaps count as application events. */
    private static final int MAX_TOMBSTONES = 256;

    private final int partitionId;

    /** The inclusive range of sequences that spans the application tombstones that were read. */
    private long firstExpired = Long.MAX_VALUE;

    private long lastExpired = -1;
    private long lastBookkeeping = -1;

    /** The tombstones in this half-open range of sequences have been read. */
    private long readFrom = Long.MAX_VALUE;

    private long readTo;

    public ExpiredEventDetector(int partitionId) {
        this.partitionId = partitionId;
    }

    /**
     * Returns true if application events are missing from a range that starts and ends with a gap.
     */
    public boolean isMissingEvents(EventReader reader, long first, long end) throws IOException {
        if (!overlapsExpired(first, end)) {
            readTombstones(reader, first);
        }
        return overlapsExpired(first, end)
                || end - 1 > lastBookkeeping
                || hasLoss(reader, first, end);
    }

    /** Returns true if an event in a half-open range of sequences was lost to corruption. */
    private boolean hasLoss(EventReader reader, long first, long end) throws IOException {
        for (long next = first; next < end; ) {
            ExpiredRange range = reader.findLoss(partitionId, next, end);
            if (range.lostSequence() != ExpiredRange.NONE) {
                return true;
            }
            next = range.endSequence();
        }
        return false;
    }

    private boolean overlapsExpired(long first, long end) {
        return firstExpired < end && first <= lastExpired;
    }

    private void readTombstones(EventReader reader, long first) throws IOException {
        int[] count = {0};
        long watermark =
                TombstoneScan.visitAll(
                        reader,
                        partitionId,
                        first < readFrom ? first : readTo,
                        stored -> {
                            if (!stored.isTrim()) {
                                return true;
                            }
                            Tombstone tombstone = stored.tombstone();
                            if (tombstone.coversOnlySystemRecords()) {
                                lastBookkeeping =
                                        Math.max(lastBookkeeping, tombstone.lastSequence());
                            } else {
                                add(tombstone);
                                tombstone.splitByStream().forEach(this::add);
                                count[0] += tombstone.lastSequence() >= first ? 1 : 0;
                            }
                            return count[0] < MAX_TOMBSTONES;
                        });
        boolean isComplete = count[0] < MAX_TOMBSTONES;
        firstExpired = isComplete ? firstExpired : 0;
        readFrom = isComplete ? Math.min(readFrom, first) : Long.MAX_VALUE;
        readTo = watermark;
    }

    private void add(Tombstone tombstone) {
        if (tombstone.firstSequence() <= tombstone.lastSequence()) {
            firstExpired = Math.min(firstExpired, tombstone.firstSequence());
            lastExpired = Math.max(lastExpired, tombstone.lastSequence());
        }
    }

    /**
     * Returns true if a start by time would have been earlier, had no application event expired.
     */
    public static boolean hasExpiredEventsBeforeStart(
            Start from, long[] positions, EventReader reader) throws IOException {
        return findBeforeStart(
                        from,
                        positions,
                        reader,
                        each -> !each.tombstone().coversOnlySystemRecords())
                != null;
    }

    /** Returns a selected trim without which a start by time would have been earlier. */
    static @Nullable StoredTombstone findBeforeStart(
            Start from, long[] positions, EventReader reader, TombstoneScan.Selector selector)
            throws IOException {
        if (!(from instanceof Start.AtTime(long millis))) {
            return null;
        }
        StoredTombstone found = null;
        for (int id = 0; id < positions.length && found == null; id++) {
            long position = positions[id];
            if (position > 0) {
                found =
                        TombstoneScan.findNewest(
                                reader,
                                id,
                                position,
                                each ->
                                        mayPrecede(each, position, millis)
                                                && selector.selects(each));
            }
        }
        return found;
    }

    /** Returns true if a trim may have removed an event of a time or later before a position. */
    private static boolean mayPrecede(StoredTombstone trim, long position, long millis) {
        if (!trim.isTrim() || trim.range().first() >= position) {
            return false;
        }
        long latest = trim.metadata().latestMillis();
        return latest >= millis || latest == TrimTombstoneMetadata.UNKNOWN;
    }
}
