package io.sierra.consumers.feed;

import io.sierra.consumers.feed.SequenceGapTracker.Range;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstone that makes a gap in one partition matter to a consumer. It remembers only the
 * next such tombstone, so a consumer that moves forward reads each tombstone once.
 */
final class RequiredExpiryFinder {
    private final int partitionId;
    private final RequiredStreams required;

    /** The fields below hold for gaps from this sequence on. */
    private long validFrom = Long.MAX_VALUE;

    /** The tombstones before this sequence have been read. */
    private long readTo;

    /** Among the tombstones for required streams, the one whose range starts first. */
    private @Nullable Tombstone next;

    /** The exclusive end of the ranges of all tombstones. */
    private long explainedEnd;

    RequiredExpiryFinder(int partitionId, RequiredStreams required) {
        this.partitionId = partitionId;
        this.required = required;
    }

    boolean isFor(RequiredStreams streams) {
        return required.equals(streams);
    }

    /**
     * Returns a tombstone for required streams whose range overlaps the gaps, or null.
     *
     * @param watermark the watermark of the read that has found the gaps
     */
    @Nullable Tombstone find(EventReader reader, Range gaps, long watermark) throws IOException {
        if (gaps.first() < validFrom || (next != null && next.lastSequence() < gaps.first())) {
            validFrom = gaps.first();
            readTo = gaps.first();
            next = null;
        }
        if (readTo < watermark || !explains(gaps)) {
            long end = reader.watermark(partitionId);
            ExpiredEventDetector.visitNewestFirst(
                    reader,
                    partitionId,
                    Math.max(readTo, gaps.first()),
                    (tombstone, payload) -> {
                        explain(tombstone);
                        add(RequiredStreams.narrowed(tombstone, payload), gaps.first());
                        return true;
                    });
            validFrom = readTo < gaps.first() ? gaps.first() : validFrom;
            readTo = end;
        }
        return next != null && next.firstSequence() < gaps.end() ? next : null;
    }

    /** After {@link #find}, returns false if the last gap lies beyond all tombstones. */
    boolean explains(Range gaps) {
        return gaps.end() <= explainedEnd;
    }

    private void explain(Tombstone tombstone) {
        explainedEnd = Math.max(explainedEnd, tombstone.lastSequence() + 1);
        for (Tombstone part : tombstone.splitByStream()) {
            explainedEnd = Math.max(explainedEnd, part.lastSequence() + 1);
        }
    }

    private void add(Tombstone tombstone, long position) {
        if (required.expiredBy(tombstone) == null) {
            return;
        }
        if (tombstone.lastSequence() < position) {
            validFrom = Math.max(validFrom, tombstone.lastSequence() + 1);
        } else if (next == null || tombstone.firstSequence() < next.firstSequence()) {
            next = tombstone;
        }
    }
}
