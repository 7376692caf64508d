package io.sierra.consumers.feed;

import io.sierra.storage.read.EventReader;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the missing sequence numbers that are found while one reply of the event feed ({@code
 * EFEED}) is read, so that the reply can tell the consumer if events expired before it read them.
 * Until one such event is found, or if a {@link CompletenessGuard} checks each gap, index lookups
 * must not skip any gap.
 */
final class SequenceGapTracker {
    /** A half-open range of sequences that starts and ends with a gap. */
    record Range(long first, long end) {
        static @Nullable Range join(@Nullable Range earlier, @Nullable Range later) {
            return earlier == null
                    ? later
                    : later == null ? earlier : new Range(earlier.first, later.end);
        }
    }

    private final EventReader reader;
    private final FeedReadCache session;
    private final IndexQuery withoutGaps;
    private final IndexQuery withGaps;

    /** By partition id. Checking each gap on its own would take many reads. */
    private final Map<Integer, Range> unchecked = new HashMap<>();

    private boolean skipsExpired;
    private @Nullable CompletenessGuard guard;

    SequenceGapTracker(EventReader reader, FeedReadCache session, IndexQuery selected) {
        this.reader = reader;
        this.session = session;
        this.withoutGaps = selected.withOrderPreserved();
        this.withGaps = withoutGaps.withExpiryGaps();
    }

    void guardWith(CompletenessGuard newGuard) {
        guard = newGuard;
    }

    /** Returns the error for gaps that the page must not pass, or null. */
    @Nullable String errorAt(PartitionCursor cursor, @Nullable Range gaps) throws IOException {
        return gaps == null || guard == null ? null : guard.errorAt(cursor, gaps);
    }

    /** Returns the query for the page's next read. */
    IndexQuery query() {
        return skipsExpired && guard == null ? withoutGaps : withGaps;
    }

    /** Returns true if no read has skipped a gap, so that the reads also suit the next page. */
    boolean showsAllGaps() {
        return query().equals(withGaps);
    }

    /** Returns the part of the query that decides the order of the page. */
    IndexQuery orderQuery() {
        return withoutGaps;
    }

    /**
     * Records the gaps of a transaction that the page has passed, and whether the index skipped
     * events.
     */
    void onPassed(int partitionId, @Nullable Range gaps, boolean followsSkip) throws IOException {
        if (followsSkip) { // a check reads its whole range, so no range may span skipped events
            check(partitionId, unchecked.remove(partitionId));
            check(partitionId, gaps);
        } else if (gaps != null) {
            if (!withGaps.matchesAll() && !unchecked.containsKey(partitionId)) {
                check(partitionId, gaps); // an early result lets the index skip more
            }
            unchecked.merge(
                    partitionId, gaps, (earlier, later) -> new Range(earlier.first, later.end));
        }
    }

    /** Returns true if the page has passed an expired or lost application event. */
    boolean skipsExpired() throws IOException {
        for (Map.Entry<Integer, Range> entry : unchecked.entrySet()) {
            check(entry.getKey(), entry.getValue());
        }
        return skipsExpired;
    }

    private void check(int partitionId, @Nullable Range gaps) throws IOException {
        if (gaps != null && !skipsExpired) {
            skipsExpired =
                    session.detector(partitionId).isMissingEvents(reader, gaps.first, gaps.end);
        }
    }
}
