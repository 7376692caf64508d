package io.sierra.consumers.feed;

import io.sierra.consumers.feed.SequenceGapTracker.Range;
import io.sierra.consumers.groups.delivery.RetryReader.PossibleGap;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one page of {@code EFEED … COMPLETE} from passing expired events of the {@link
 * RequiredStreams}, or lost events, whose streams are unknown. It reads only when there is a gap.
 */
public final class CompletenessGuard {
    /** A search for lost events also covers this many sequences, to save one read for each gap. */
    private static final int LOSS_LOOKAHEAD = 1_024;

    private final EventReader reader;
    private final RequiredStreams required;
    private final FeedReadCache session;

    /** By partition id, the last search for lost events. A page meets gaps in ascending order. */
    private final Map<Integer, ExpiredRange> lossSearches = new HashMap<>();

    public CompletenessGuard(EventReader reader, RequiredStreams required, FeedReadCache session) {
        this.reader = reader;
        this.required = required;
        this.session = session;
    }

    /** Returns the error for a page that must not pass the gaps of a cursor, or null. */
    @Nullable String errorAt(PartitionCursor cursor, Range gaps) throws IOException {
        int id = cursor.partitionId();
        RequiredExpiryFinder finder = session.expiryFinder(id, required);
        Tombstone tombstone = finder.find(reader, gaps, cursor.end());
        if (tombstone != null) {
            return expired(required.expiredBy(tombstone));
        }
        long searchEnd = Math.min(cursor.readEnd(), gaps.end() + LOSS_LOOKAHEAD);
        return !finder.explains(gaps) || hasLoss(id, gaps, searchEnd) ? lost(id) : null;
    }

    private boolean hasLoss(int partitionId, Range gaps, long searchEnd) throws IOException {
        ExpiredRange known = lossSearches.get(partitionId);
        while (known == null || (!isLoss(known) && known.endSequence() < gaps.end())) {
            long from = known == null ? gaps.first() : Math.max(gaps.first(), known.endSequence());
            known = reader.findLoss(partitionId, from, searchEnd);
            lossSearches.put(partitionId, known);
        }
        return isLoss(known) && known.lostSequence() < gaps.end();
    }

    private static boolean isLoss(ExpiredRange range) {
        return range.lostSequence() != ExpiredRange.NONE;
    }

    /**
     * Checks the parts of failed streams that a page of retries would pass.
     *
     * @throws CommandRejectedException if an event that waits for its redelivery no longer exists
     */
    public void checkRetries(List<PossibleGap> gaps) throws IOException {
        for (PossibleGap gap : gaps) {
            StreamId stream = StreamId.of(gap.stream());
            if (!required.contain(stream)) {
                continue;
            }
            if (isExpired(stream, gap)) {
                throw new CommandRejectedException(expired(RequiredStreams.describe(stream)));
            }
            if (ExpiredEventDetector.hasLoss(reader, gap.partitionId(), gap.first(), gap.end())) {
                throw new CommandRejectedException(lost(gap.partitionId()));
            }
        }
    }

    private boolean isExpired(StreamId stream, PossibleGap gap) throws IOException {
        boolean[] isFound = {false};
        ExpiredEventDetector.visitNewestFirst(
                reader,
                gap.partitionId(),
                gap.first(),
                (whole, payload) -> {
                    Tombstone tombstone = RequiredStreams.narrowed(whole, payload);
                    isFound[0] =
                            tombstone.firstSequence() <= tombstone.lastSequence()
                                    && tombstone.firstSequence() < gap.end()
                                    && gap.first() <= tombstone.lastSequence()
                                    && tombstone.mayCoverStream(stream);
                    return !isFound[0];
                });
        return isFound[0];
    }

    /**
     * Checks the positions that {@code FROM} has resolved to.
     *
     * @throws CommandRejectedException if a start by time lies after expired events of that time or
     *     later
     */
    public static void checkStart(
            Start from, long[] positions, RequiredStreams required, EventReader reader)
            throws IOException {
        Tombstone tombstone =
                ExpiredEventDetector.findBeforeStart(
                        from,
                        positions,
                        reader,
                        (each, payload) ->
                                required.expiredBy(RequiredStreams.narrowed(each, payload))
                                        != null);
        if (tombstone != null) {
            throw new CommandRejectedException(expired(required.expiredBy(tombstone)));
        }
    }

    public static boolean isGapError(CommandRejectedException rejection) {
        return rejection.errorReply().startsWith("EXPIRED ");
    }

    private static String expired(@Nullable String streams) {
        return "EXPIRED events of %s have expired before this consumer handled them; to skip them, poll without COMPLETE"
                .formatted(streams);
    }

    private static String lost(int partitionId) {
        return "EXPIRED events of partition %d were lost before this consumer handled them; to skip them, poll without COMPLETE"
                .formatted(partitionId);
    }
}
