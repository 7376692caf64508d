package io.sierra.client.internal.request;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Detects trimmed events in the range of a stream query. Events expire oldest first, so a forward
 * query can miss them only before a page, and a backward query only at its end.
 *
 * <p>The events of a deleted stream count only if the query starts among them or has returned one.
 */
public final class StreamTrimCheck implements TrimCheck {
    private final EventLookup lookup;
    private final ScanTarget target;
    private final String stream;
    private final boolean isBackwards;
    private final @Nullable Instant since;

    /** The lowest version that the query has started at or found. */
    private long lowestKnown;

    /** The latest page of a backward query, until its end is checked. */
    private @Nullable ScanPage unchecked;

    /**
     * Creates the check.
     *
     * @param start the version at which the query starts
     * @param since the earliest timestamp that the query selects
     */
    public StreamTrimCheck(
            EventLookup lookup,
            ScanTarget target,
            long start,
            boolean isBackwards,
            @Nullable Instant since) {
        this.lookup = lookup;
        this.target = target;
        this.stream = Objects.requireNonNull(target.stream());
        this.isBackwards = isBackwards;
        this.since = since;
        this.lowestKnown = start == 0 && !isBackwards ? Long.MAX_VALUE : start;
    }

    @Override
    public void beforePage(ScanPage page, long limit) {
        if (isBackwards) {
            unchecked = page;
        } else if (page.first() != page.start()) {
            requireEventsFrom(page.start(), page);
        }
        if (page.count() > 0) {
            lowestKnown = Math.min(lowestKnown, Math.min(page.first(), page.last()));
        }
    }

    @Override
    public void atEnd() {
        if (unchecked != null && unchecked.last() != 0) {
            requireEventsFrom(0, unchecked);
        }
        unchecked = null;
    }

    private void requireEventsFrom(long version, ScanPage page) {
        StreamGeneration generation = page.generation();
        if (generation == null) { // a local read, which needs the leader only if in doubt
            StoredEvent oldest = lookup.firstFrom(target, 0);
            if (oldest != null && oldest.version() <= version) {
                return;
            }
            generation = lookup.generation(stream);
        }
        long firstWanted =
                lowestKnown < generation.startVersion()
                        ? version
                        : Math.max(version, generation.startVersion());
        if (firstWanted < generation.firstRetained() && mayBeSelected()) {
            throw new ExpiredEventsException(
                    "events %d to %d of stream %s have expired: call allowTrimmed() to read the remaining events"
                            .formatted(firstWanted, generation.firstRetained() - 1, stream));
        }
    }

    /** Returns false if all trimmed events are too old for the query. */
    private boolean mayBeSelected() {
        if (since == null) {
            return true;
        }
        Instant latest = lookup.latestTrimmedTime(stream);
        return latest == null || !latest.isBefore(since);
    }
}
