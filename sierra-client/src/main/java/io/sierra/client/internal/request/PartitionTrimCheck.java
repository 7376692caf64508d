package io.sierra.client.internal.request;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RefusedException;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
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
    private final Predicate<StoredEvent> isGap;

    private final List<Gap> gaps = new ArrayList<>();

    /** The tombstones from this sequence to before {@link #readEnd} have been read. */
    private long readStart = Long.MAX_VALUE;

    private long readEnd;

    /** An inclusive range of sequences in which events have expired. */
    private record Gap(long first, long last, String streams) {}

    /**
     * Creates the check.
     *
     * @param partition returns the target's partition once the client has connected
     * @param since the earliest timestamp that the query selects
     * @param isGap selects the tombstones that have expired events of the application
     */
    public PartitionTrimCheck(
            EventLookup lookup,
            ScanTarget target,
            IntSupplier partition,
            boolean isBackwards,
            @Nullable Instant since,
            Predicate<StoredEvent> isGap) {
        this.lookup = lookup;
        this.target = target;
        this.partition = partition;
        this.isBackwards = isBackwards;
        this.since = since;
        this.isGap = isGap;
    }

    @Override
    public void beforePage(ScanPage page, long limit) {
        long end = lastExamined(page, limit);
        long low = isBackwards ? end : page.start();
        long high = isBackwards ? page.start() : end;
        readTombstones(low);
        for (Gap gap : gaps) {
            if (gap.first() <= high && gap.last() >= low) {
                throw new ExpiredEventsException(
                        "events of %s have expired in partition %d: call allowTrimmed() to read the remaining events"
                                .formatted(gap.streams(), partition.getAsInt()));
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
        List<Gap> found = new ArrayList<>();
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

    private void addGap(StoredEvent tombstone, List<Gap> found) {
        Map<String, String> fields = MetadataJsonCodec.read(Utf8.of(tombstone.payload()));
        if (!isGap.test(tombstone) || isTooOld(fields.get("latest_time"))) {
            return;
        }
        String stream = fields.get("stream");
        String prefix = fields.getOrDefault("prefix", "");
        boolean isIncluded =
                stream == null ? target.mayIncludePrefix(prefix) : target.includes(stream);
        if (isIncluded) {
            found.add(
                    new Gap(
                            Long.parseLong(fields.getOrDefault("first_sequence", "0")),
                            Long.parseLong(fields.getOrDefault("last_sequence", "-1")),
                            stream == null ? "streams " + prefix + "*" : "stream " + stream));
        }
    }

    private boolean isTooOld(@Nullable String latestMillis) {
        return since != null
                && latestMillis != null
                && Instant.ofEpochMilli(Long.parseLong(latestMillis)).isBefore(since);
    }
}
