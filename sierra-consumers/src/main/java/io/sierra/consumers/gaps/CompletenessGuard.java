package io.sierra.consumers.gaps;

import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiredRange;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one page of a consumer from passing a gap. It reads only when the page has met a hole or an
 * erased event, so do not call it from a visitor. See {@link GapCheck#newGuard}.
 */
public final class CompletenessGuard {
    /** A search for lost events also covers this many sequences, to save one read for each hole. */
    private static final int LOSS_LOOKAHEAD = 1_024;

    private final GapCheck check;
    private final GapPolicy policy;
    private final RequiredEvents required;
    private final EventReader reader;
    private final TombstoneBudget budget;

    /** By partition id, the last search for lost events. A page meets holes in ascending order. */
    private final Map<Integer, ExpiredRange> lossSearches = new HashMap<>();

    /** By partition id, the judge for the holes of the last read. */
    private final Map<Integer, ReadJudge> judges = new HashMap<>();

    /** The watermark follows the read, because compaction may have applied a newer trim. */
    private record ReadJudge(TrimJudge judge, long readEnd, long watermark) {}

    CompletenessGuard(GapCheck check, EventReader reader, TombstoneBudget budget) {
        this.check = check;
        this.policy = check.policy();
        this.required = check.required();
        this.reader = reader;
        this.budget = budget;
    }

    /**
     * Checks a range that starts and ends with a missing sequence.
     *
     * @param readEnd the first sequence that the consumer has not read, at least the hole's end
     */
    public Verdict check(int partitionId, SequenceRange hole, long readEnd) throws IOException {
        MissedTrimFinder finder = check.trimFinder(partitionId);
        ReadJudge read = judgeOfRead(partitionId, hole, readEnd);
        if (!finder.readTombstones(reader, read.judge, hole, read.watermark, budget)) {
            return Verdict.UNDECIDED;
        }
        StoredTombstone trim = finder.missedTrimAt(hole);
        if (trim != null) {
            return expired(required.describe(trim), trim);
        }
        long searchEnd = Math.min(readEnd, hole.end() + LOSS_LOOKAHEAD);
        ExpiredRange loss = findLoss(partitionId, lossSearches.get(partitionId), hole, searchEnd);
        lossSearches.put(partitionId, loss);
        if (isGap(loss, hole)) {
            return lost(partitionId, loss.lostMillis());
        }
        // A hole without a known cause has no time, so any acceptance covers it.
        return finder.explains(hole) || policy.allowedMillis() != GapPolicy.ALLOWS_NONE
                ? Verdict.PASS
                : lost(partitionId, /* lostMillis= */ 0);
    }

    private ReadJudge judgeOfRead(int partitionId, SequenceRange hole, long readEnd) {
        ReadJudge last = judges.get(partitionId);
        if (last == null || last.readEnd < hole.end()) {
            last = new ReadJudge(newJudge(partitionId), readEnd, reader.watermark(partitionId));
            judges.put(partitionId, last);
        }
        return last;
    }

    private TrimJudge newJudge(int partitionId) {
        return new TrimJudge(reader, partitionId, policy, required);
    }

    /** Continues a search until it has passed a hole, or found a loss that is not accepted. */
    private ExpiredRange findLoss(
            int partitionId, @Nullable ExpiredRange previous, SequenceRange hole, long searchEnd)
            throws IOException {
        ExpiredRange known = previous;
        while (known == null || (!isUnaccepted(known) && known.endSequence() < hole.end())) {
            long from = known == null ? hole.first() : Math.max(hole.first(), known.endSequence());
            known = reader.findLoss(partitionId, from, searchEnd);
            if (known.lostSequence() != ExpiredRange.NONE) {
                check.trimFinder(partitionId).explainUpTo(known.endSequence());
            }
        }
        return known;
    }

    private boolean isUnaccepted(ExpiredRange loss) {
        return loss.lostSequence() != ExpiredRange.NONE
                && loss.lostMillis() >= policy.firstGapMillis();
    }

    private boolean isGap(ExpiredRange loss, SequenceRange hole) {
        return isUnaccepted(loss) && loss.lostSequence() < hole.end();
    }

    /** See {@link GapCheck#asErasedEvent}. */
    public @Nullable ErasedEvent asErasedEvent(EventView event) {
        return check.asErasedEvent(event);
    }

    /** Checks a result of {@link #asErasedEvent}. Never returns {@link Verdict#UNDECIDED}. */
    public Verdict check(ErasedEvent event) throws IOException {
        if (policy.allowedMillis() != GapPolicy.ALLOWS_NONE
                && !check.erasureFinder(event.partitionId()).isErasedLater(reader, event)) {
            return Verdict.PASS;
        }
        return gap(
                "event %s, version %d of stream '%s', was erased before this consumer handled it"
                        .formatted(event.name(), event.version(), event.stream()),
                acceptanceOf(event));
    }

    private long acceptanceOf(ErasedEvent event) throws IOException {
        StoredTombstone erasure =
                TombstoneScan.findNewest(
                        reader, event.partitionId(), event.sequence(), each -> each.erases(event));
        long nowMillis = check.clock().millis();
        return erasure == null || erasure.timeMillis() <= policy.allowedMillis()
                ? nowMillis
                : policy.acceptanceOfErasure(erasure.timeMillis(), nowMillis);
    }

    /**
     * Checks a range in which a failed stream may have had events that await their redelivery.
     * Never returns {@link Verdict#UNDECIDED}.
     */
    public Verdict checkRetry(int partitionId, StreamId stream, SequenceRange range)
            throws IOException {
        if (!required.includesStream(stream)) {
            return Verdict.PASS;
        }
        TrimJudge judge = newJudge(partitionId);
        StoredTombstone trim =
                TombstoneScan.findNewest(
                        reader,
                        partitionId,
                        range.first(),
                        each ->
                                each.tombstone().mayCoverStream(stream)
                                        && judge.isMissed(each, range));
        if (trim != null) {
            return expired("stream '" + stream + "'", trim);
        }
        ExpiredRange loss = findLoss(partitionId, /* previous= */ null, range, range.end());
        return isGap(loss, range) ? lost(partitionId, loss.lostMillis()) : Verdict.PASS;
    }

    /**
     * Checks that a start by time does not lie after missed events of that time or later. Never
     * returns {@link Verdict#UNDECIDED}.
     *
     * @param positions by partition id, the sequences that {@code from} has resolved to
     */
    public Verdict checkStart(Start from, long[] positions) throws IOException {
        StoredTombstone trim =
                ExpiredEventDetector.findBeforeStart(
                        from,
                        positions,
                        reader,
                        each -> {
                            int id = each.tombstone().partitionId();
                            return newJudge(id).isMissed(each, new SequenceRange(0, positions[id]));
                        });
        return trim == null ? Verdict.PASS : expired(required.describe(trim), trim);
    }

    private Verdict expired(String streams, StoredTombstone trim) {
        return gap(
                "events of " + streams + " have expired before this consumer handled them",
                policy.acceptanceOfTrim(trim.timeMillis(), check.clock().millis()));
    }

    /** Names the current time, because one repair leaves losses in many partitions. */
    private Verdict lost(int partitionId, long lostMillis) {
        return gap(
                "events of partition "
                        + partitionId
                        + " were lost before this consumer handled them",
                Math.max(lostMillis, check.clock().millis()));
    }

    private static Verdict gap(String cause, long acceptanceMillis) {
        Instant acceptance = Instant.ofEpochMilli(acceptanceMillis);
        return Verdict.ofGap(cause + "; to accept this gap, pass ALLOWEXPIRED " + acceptance);
    }
}
