package io.sierra.server.connection;

import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each pipelined read command of a connection may start, and sets its watermark: the
 * partition position up to which it sees events. A read sees the connection's earlier appends and
 * none of its later appends, although all are in flight together.
 *
 * <p>A read's watermark is taken when the read leaves the {@link ReadBarrierGate}, before any later
 * append is submitted, and is then raised to cover the connection's earlier appends. The read
 * starts when those appends have finished. Later appends need not wait, because they get higher
 * sequences.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class PipelinedReadSequencer {
    private final ArrayDeque<PendingAppend> appends = new ArrayDeque<>();
    private final ArrayDeque<PendingRead> waiting = new ArrayDeque<>();
    private final ArrayDeque<PendingRead> ready = new ArrayDeque<>();

    /** The end sequence of finished appends, by partition. Kept only while reads wait. */
    private final Map<Integer, Long> ends = new HashMap<>();

    /** Returns a partition's local watermark, which in a cluster can lag acknowledged appends. */
    private final IntToLongFunction visibleEnd;

    /** The number of the last submitted append. Appends are numbered from 1. */
    private long lastSubmitted;

    /** All appends up to this number have finished. */
    private long finishedUpTo;

    /** The value of {@link #lastSubmitted} when an outcome was last unknown; 0 once retried. */
    private long uncertainUpTo;

    PipelinedReadSequencer(IntToLongFunction visibleEnd) {
        this.visibleEnd = visibleEnd;
    }

    void onAppend(PendingAppend append) {
        lastSubmitted++;
        appends.add(append);
    }

    /** Adds a parsed read, which has the current watermark of its partition. */
    void onRead(PendingRead read) {
        if (appends.isEmpty()) {
            ready.add(read);
        } else {
            read.waitForAppend(lastSubmitted);
            waiting.add(read);
        }
    }

    boolean hasAppends() {
        return !appends.isEmpty();
    }

    /**
     * Returns true if an append is in flight or has an unknown outcome. An unknown outcome counts
     * until an append succeeds that was submitted after the error, and so could be the retry.
     */
    boolean hasUncertainAppends() {
        return hasAppends() || uncertainUpTo > 0;
    }

    /** Marks waiting reads as ready once all their preceding appends have finished. */
    void onAppendDone() {
        PendingAppend first = appends.peek();
        while (first != null && first.isDone()) {
            appends.remove();
            finishedUpTo++;
            if (first.result() instanceof Refused(var failure)) {
                uncertainUpTo = failure.isOutcomeUnknown() ? lastSubmitted : uncertainUpTo;
            } else if (finishedUpTo > uncertainUpTo) {
                uncertainUpTo = 0;
            }
            releaseReads(first);
            first = appends.peek();
        }
    }

    /** Removes and returns a read that may start, or returns null. */
    @Nullable PendingRead pollReady() {
        return ready.poll();
    }

    private void releaseReads(PendingAppend finished) {
        if (waiting.isEmpty()) {
            return;
        }
        if (finished.result() instanceof Appended appended) {
            long end = appended.firstPartitionSequence() + appended.events().size();
            ends.merge(appended.partitionId(), end, Math::max);
        }
        PendingRead read = waiting.peek();
        while (read != null && read.afterAppend() <= finishedUpTo) {
            waiting.remove();
            Long end = ends.get(read.partitionId());
            if (end != null) {
                read.raiseWatermark(Math.min(end, visibleEnd.applyAsLong(read.partitionId())));
            }
            ready.add(read);
            read = waiting.peek();
        }
        if (waiting.isEmpty()) {
            ends.clear();
        }
    }
}
