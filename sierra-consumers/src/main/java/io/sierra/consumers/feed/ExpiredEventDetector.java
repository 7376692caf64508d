package io.sierra.consumers.feed;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.tombstoneOf;

import io.sierra.protocol.command.Command.Start;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a consumer of the event feed has missed application events because they expired
 * before it read them. Expired events leave gaps in a partition's sequence numbers, but so do the
 * server's own records, which do not matter to consumers.
 *
 * <p>Compaction removes the stream ids of expired events, so this class consults the tombstones,
 * the permanent records of what was deleted. A gap that they cannot explain counts as application
 * events.
 */
public final class ExpiredEventDetector {
    /** After this many application tombstones, all earlier gaps count as application events. */
    private static final int MAX_TOMBSTONES = 256;

    /** The pages of tombstones that a search reads before other reads get their turn. */
    private static final int SLICE_PAGES = 16;

    private final int partitionId;

    /** The inclusive range of sequences that spans the application tombstones that were read. */
    private long firstExpired = Long.MAX_VALUE;

    private long lastExpired = -1;
    private long lastBookkeeping = -1;

    /** The tombstones in this half-open range of sequences have been read. */
    private long readFrom = Long.MAX_VALUE;

    private long readTo;

    ExpiredEventDetector(int partitionId) {
        this.partitionId = partitionId;
    }

    /**
     * Returns true if application events are missing from a range that starts and ends with a gap.
     */
    boolean isMissingEvents(EventReader reader, long first, long end) throws IOException {
        if (!overlapsExpired(first, end)) {
            readTombstones(reader, first);
        }
        return overlapsExpired(first, end)
                || end - 1 > lastBookkeeping
                || hasLoss(reader, partitionId, first, end);
    }

    /** Returns true if an event in a half-open range of sequences was lost to corruption. */
    static boolean hasLoss(EventReader reader, int partitionId, long first, long end)
            throws IOException {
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
        long watermark = reader.watermark(partitionId);
        int[] count = {0};
        visitNewestFirst(
                reader,
                partitionId,
                first < readFrom ? first : readTo,
                (tombstone, _) -> {
                    if (tombstone.coversOnlySystemRecords()) {
                        lastBookkeeping = Math.max(lastBookkeeping, tombstone.lastSequence());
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
                        from, positions, reader, (each, _) -> !each.coversOnlySystemRecords())
                != null;
    }

    /** Returns a selected tombstone without which a start by time would have been earlier. */
    static @Nullable Tombstone findBeforeStart(
            Start from,
            long[] positions,
            EventReader reader,
            BiPredicate<Tombstone, byte[]> isSelected)
            throws IOException {
        if (!(from instanceof Start.AtTime(long millis))) {
            return null;
        }
        List<Tombstone> found = new ArrayList<>();
        for (int id = 0; id < positions.length && found.isEmpty(); id++) {
            long position = positions[id];
            if (position == 0) {
                continue; // no event precedes the start
            }
            visitNewestFirst(
                    reader,
                    id,
                    position,
                    (tombstone, payload) -> {
                        if (isSelected.test(tombstone, payload)
                                && tombstone.firstSequence() < position) {
                            long latest = TrimTombstoneMetadata.parse(payload).latestMillis();
                            if (latest >= millis || latest == TrimTombstoneMetadata.UNKNOWN) {
                                found.add(tombstone);
                            }
                        }
                        return found.isEmpty();
                    });
        }
        return found.isEmpty() ? null : found.getFirst();
    }

    /**
     * Visits the trims from a sequence on, with their payloads. Earlier ones cover only earlier
     * events.
     */
    static void visitNewestFirst(
            EventReader reader, int partitionId, long first, BiPredicate<Tombstone, byte[]> visitor)
            throws IOException {
        long watermark = reader.watermark(partitionId);
        boolean[] continues = {first < watermark};
        EventVisitor bounded =
                event -> {
                    Tombstone tombstone = tombstoneOf(event);
                    continues[0] =
                            event.partitionSequence() >= first
                                    && (tombstone == null
                                            || tombstone.expiry() == null
                                            || visitor.test(tombstone, payloadOf(event)));
                    return continues[0];
                };
        long next = Long.MAX_VALUE;
        for (int pages = 1; continues[0] && next != ScanRange.NO_MORE; pages++) {
            if (pages % SLICE_PAGES == 0) {
                ReadCancellation.yieldToOtherReads();
            }
            ScanRange range = new ScanRange(0, next, /* isBackwards= */ true);
            next =
                    reader.scanStream(
                            Tombstone.STREAM,
                            Tombstone.partitionKeyOf(partitionId),
                            range,
                            MAX_TOMBSTONES,
                            watermark,
                            bounded);
        }
    }
}
