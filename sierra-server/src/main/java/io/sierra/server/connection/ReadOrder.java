package io.sierra.server.connection;

import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a read of a connection may start and what it sees. The connection sees its own
 * effects and nothing of its later requests, though all are in flight at once.
 *
 * <p>A read sees what was confirmed when it was parsed, since no later append had been handed on
 * then, and also what the connection's earlier appends wrote. It starts when the last of those is
 * finished. Later appends need not wait: they only have higher sequences.
 *
 * <p>A read that is held until a leader has told the end of its partition is the exception. That
 * end would include later appends, so none is handed on while {@link #hasHeldReads}.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ReadOrder {
    private final ArrayDeque<PendingAppend> appends = new ArrayDeque<>();
    private final ArrayDeque<PendingRead> waiting = new ArrayDeque<>();
    private final ArrayDeque<PendingRead> ready = new ArrayDeque<>();

    /** Ends of what finished appends wrote, by partition; kept only while reads wait. */
    private final Map<Integer, Long> ends = new HashMap<>();

    /** End of what readers see of a partition; on a node of several it may lag the answers. */
    private final IntToLongFunction visibleEnd;

    /** Number of the last append; they count from 1. */
    private long issued;

    /** Number up to which all appends are finished. */
    private long settled;

    private int heldReads;

    ReadOrder(IntToLongFunction visibleEnd) {
        this.visibleEnd = visibleEnd;
    }

    /** Adds an append that was handed to its bucket. */
    void onAppend(PendingAppend append) {
        issued++;
        appends.add(append);
    }

    /**
     * Adds a read that was parsed.
     *
     * @param watermark of its partition at this moment
     */
    void onRead(PendingRead read, long watermark) {
        read.raiseWatermark(watermark);
        heldReads += read.isHeld() ? 1 : 0;
        if (appends.isEmpty() && !read.isHeld()) {
            ready.add(read);
        } else {
            read.waitForAppend(issued);
            waiting.add(read);
        }
    }

    /** Starts reads after one is held no more. */
    void onReleased() {
        heldReads--;
        letReadsGo();
    }

    /** Whether it is still open what some read sees. */
    boolean hasHeldReads() {
        return heldReads > 0;
    }

    /** Whether an append is under way. */
    boolean hasAppends() {
        return !appends.isEmpty();
    }

    /** Starts reads after some append is finished. */
    void onAppendDone() {
        PendingAppend first = appends.peek();
        while (first != null && first.isDone()) {
            appends.remove();
            settled++;
            letReadsGo(first);
            first = appends.peek();
        }
    }

    /** A read that may start now; null if there is none. */
    @Nullable PendingRead pollReady() {
        return ready.poll();
    }

    private void letReadsGo(PendingAppend finished) {
        if (waiting.isEmpty()) {
            return;
        }
        if (finished.result() instanceof Appended appended) {
            long end = appended.firstPartitionSequence() + appended.events().size();
            ends.merge(appended.partitionId(), end, Math::max);
        }
        letReadsGo();
    }

    private void letReadsGo() {
        PendingRead read = waiting.peek();
        while (read != null && read.afterAppend() <= settled && !read.isHeld()) {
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
