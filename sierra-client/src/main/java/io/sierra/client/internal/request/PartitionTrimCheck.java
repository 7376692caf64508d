package io.sierra.client.internal.request;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RefusedException;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects expired events in the range of a query for a partition or tag. The server omits expired
 * and filtered events alike, so each page is compared with the partition's tombstones, which are
 * read after the page.
 */
public final class PartitionTrimCheck implements TrimCheck {
    private final EventLookup lookup;
    private final ScanTarget target;
    private final IntSupplier partition;
    private final boolean isBackwards;
    private final @Nullable Instant since;

    private final List<ExpiryTombstone> gaps = new ArrayList<>();

    /** The tombstones from this sequence to before {@link #readEnd} have been read. */
    private long readStart = Long.MAX_VALUE;

    private long readEnd;

    /**
     * Creates the check.
     *
     * @param partition returns the target's partition once the client has connected
     * @param since the earliest timestamp that the query selects
     */
    public PartitionTrimCheck(
            EventLookup lookup,
            ScanTarget target,
            IntSupplier partition,
            boolean isBackwards,
            @Nullable Instant since) {
        this.lookup = lookup;
        this.target = target;
        this.partition = partition;
        this.isBackwards = isBackwards;
        this.since = since;
    }

    @Override
    public void beforePage(ScanPage page, long limit) {
        long end = lastExamined(page, limit);
        long low = isBackwards ? end : page.start();
        long high = isBackwards ? page.start() : end;
        readTombstones(low);
        for (ExpiryTombstone gap : gaps) {
            if (gap.firstSequence() <= high && gap.lastSequence() >= low) {
                throw new ExpiredEventsException(
                        "events of %s have expired in partition %d: call allowTrimmed() to read the remaining events"
                                .formatted(gap.describeStreams(), partition.getAsInt()));
            }
        }
    }

    private long lastExamined(ScanPage page, long limit) {
        if (page.events().size() >= limit) {
            return page.events().get((int) limit - 1).sequence();
        }
        Long next = page.next();
        if (next == null) {
            return isBackwards ? 0 : Long.MAX_VALUE;
        }
        return isBackwards ? next + 1 : next - 1;
    }

    /** Reads the unread tombstones from a sequence on. A tombstone follows its events. */
    private void readTombstones(long sequence) {
        if (sequence < readStart) {
            boolean isFirstPage = readStart == Long.MAX_VALUE;
            readStart = isFirstPage ? sequence : 0; // one scan serves all further pages
            readEnd = readStart;
            gaps.clear();
        }
        List<ExpiryTombstone> found = new ArrayList<>();
        long[] end = {readEnd};
        try {
            lookup.scanTombstones(
                    partition.getAsInt(),
                    readEnd,
                    tombstone -> {
                        end[0] = Math.max(end[0], tombstone.sequence() + 1);
                        addGap(tombstone, found);
                    });
        } catch (RefusedException e) {
            throw new RefusedException(
                    e.getMessage()
                            + "; to detect expired events, the query must read the stream $erased:"
                            + " grant that permission, or call allowTrimmed()");
        }
        gaps.addAll(found);
        readEnd = end[0];
    }

    private void addGap(StoredEvent tombstone, List<ExpiryTombstone> found) {
        ExpiryTombstone expiry = ExpiryTombstone.of(tombstone);
        if (expiry != null
                && expiry.mayCover(target)
                && (since == null || !expiry.isBefore(since))) {
            found.add(expiry);
        }
    }
}
