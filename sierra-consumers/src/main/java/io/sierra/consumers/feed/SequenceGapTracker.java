package io.sierra.consumers.feed;

import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.ErasedEvent;
import io.sierra.consumers.gaps.SequenceRange;
import io.sierra.consumers.gaps.Verdict;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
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
    private final EventReader reader;
    private final FeedReadCache session;
    private final IndexQuery withoutGaps;
    private final IndexQuery withGaps;

    /** By partition id. Checking each gap on its own would take many reads. */
    private final Map<Integer, SequenceRange> unchecked = new HashMap<>();

    private boolean skipsExpired;
    private final @Nullable CompletenessGuard guard;

    SequenceGapTracker(
            EventReader reader,
            FeedReadCache session,
            IndexQuery selected,
            @Nullable CompletenessGuard guard) {
        this.guard = guard;
        this.reader = reader;
        this.session = session;
        this.withoutGaps = selected.withOrderPreserved();
        this.withGaps = withoutGaps.withExpiryGaps();
    }

    boolean hasGuard() {
        return guard != null;
    }

    /** Checks the gaps before the next event of a partition. */
    Verdict check(int partitionId, @Nullable SequenceRange gaps, long readEnd) throws IOException {
        return gaps == null || guard == null
                ? Verdict.PASS
                : guard.check(partitionId, gaps, readEnd);
    }

    /** Returns an event for {@link #check(ErasedEvent)}, or null if the event needs no check. */
    @Nullable ErasedEvent asErasedEvent(EventView event) {
        return guard == null ? null : guard.asErasedEvent(event);
    }

    Verdict check(@Nullable ErasedEvent event) throws IOException {
        return event == null || guard == null ? Verdict.PASS : guard.check(event);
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
    void onPassed(int partitionId, @Nullable SequenceRange gaps, boolean followsSkip)
            throws IOException {
        if (followsSkip) { // a check reads its whole range, so no range may span skipped events
            noteIfExpired(partitionId, unchecked.remove(partitionId));
            noteIfExpired(partitionId, gaps);
        } else if (gaps != null) {
            if (!withGaps.matchesAll() && !unchecked.containsKey(partitionId)) {
                noteIfExpired(partitionId, gaps); // an early result lets the index skip more
            }
            unchecked.merge(partitionId, gaps, SequenceRange::span);
        }
    }

    /** Returns true if the page has passed an expired or lost application event. */
    boolean skipsExpired() throws IOException {
        for (Map.Entry<Integer, SequenceRange> entry : unchecked.entrySet()) {
            noteIfExpired(entry.getKey(), entry.getValue());
        }
        return skipsExpired;
    }

    private void noteIfExpired(int partitionId, @Nullable SequenceRange gaps) throws IOException {
        if (gaps != null && !skipsExpired) {
            skipsExpired =
                    session.detector(partitionId).isMissingEvents(reader, gaps.first(), gaps.end());
        }
    }
}
