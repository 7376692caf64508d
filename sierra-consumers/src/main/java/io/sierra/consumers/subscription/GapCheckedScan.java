package io.sierra.consumers.subscription;

import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.ErasedEvent;
import io.sierra.consumers.gaps.GapCheck;
import io.sierra.consumers.gaps.SequenceRange;
import io.sierra.consumers.gaps.Verdict;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * One read of a partition that must not pass a gap. It delivers events up to the first {@link
 * Obstacle} that has not been cleared. A check cannot run inside a scan, so the scan then only
 * collects the obstacles nearby, which are checked together. The next read passes the cleared ones.
 */
final class GapCheckedScan implements EventVisitor {
    /** The most obstacles that one scan collects. */
    private static final int MAX_OBSTACLES = 32;

    /** The most consecutive events that a scan reads in search of another obstacle. */
    private static final int MAX_LOOKAHEAD = 16;

    /**
     * A possible gap: a run of missing sequences, or an erased event.
     *
     * @param erased null for missing sequences
     */
    record Obstacle(SequenceRange range, @Nullable ErasedEvent erased) {}

    private final PartitionReadCursor cursor;
    private final GapCheck check;
    private final EventReader reader;
    private final EventVisitor delivery;
    private final SequenceJumps jumps;

    /** The obstacles ahead that are no gaps, in ascending order. Outlives this scan. */
    private final Queue<Obstacle> cleared;

    /** The obstacles to check. The cursor stays before the first one. */
    private final List<Obstacle> found = new ArrayList<>();

    /** The first sequence that the scan has not reached. */
    private long unread;

    private int eventsSinceObstacle;
    private boolean isStopped;

    GapCheckedScan(
            PartitionReadCursor cursor,
            GapCheck check,
            Queue<Obstacle> cleared,
            EventReader reader,
            EventVisitor delivery)
            throws IOException {
        this.cursor = cursor;
        this.check = check;
        this.cleared = cleared;
        this.reader = reader;
        this.delivery = delivery;
        this.jumps = reader.sequenceJumps(cursor.partitionId());
        this.unread = cursor.position();
    }

    /**
     * Like {@link EventReadCursor#read}, up to a watermark that was read before this scan was
     * created.
     *
     * @throws io.sierra.server.resp.CommandRejectedException if the cursor has reached a gap
     */
    boolean run(long watermark, IndexQuery query, ScanSkipBudget skips) throws IOException {
        long rest =
                reader.scanPartition(
                        cursor.partitionId(),
                        ScanRange.ascending(unread, watermark - 1),
                        Long.MAX_VALUE,
                        watermark,
                        ScanSkipPolicy.of(query.withExpiryGaps(), this::onSkipped)
                                .withBudget(skips),
                        this);
        if (!isStopped) {
            long end = rest == ScanRange.NO_MORE ? jumps.skipBackward(watermark) : rest;
            var _ = onSkipped(end, end);
        }
        if (found.isEmpty()) {
            return rest != ScanRange.NO_MORE;
        }
        checkObstacles();
        skips.exhaust(); // a check can take a whole turn on the thread
        return true;
    }

    private boolean onSkipped(long first, long end) {
        findHoleBefore(first);
        unread = Math.max(unread, end);
        if (found.isEmpty()) {
            cursor.advanceTo(unread);
        }
        return continueIf(found.isEmpty() || wantsMoreObstacles());
    }

    @Override
    public boolean onEvent(EventView event) {
        long sequence = event.partitionSequence();
        findHoleBefore(sequence);
        ErasedEvent erased = check.asErasedEvent(event);
        if (erased != null) {
            Obstacle obstacle = new Obstacle(new SequenceRange(sequence, sequence + 1), erased);
            if (!obstacle.equals(clearedAt(sequence))) {
                add(obstacle);
            }
        }
        unread = sequence + 1;
        return continueIf(found.isEmpty() ? delivery.onEvent(event) : wantsMoreObstacles());
    }

    private boolean continueIf(boolean continues) {
        isStopped = !continues;
        return continues;
    }

    private boolean wantsMoreObstacles() {
        return found.size() < MAX_OBSTACLES && eventsSinceObstacle++ < MAX_LOOKAHEAD;
    }

    /** A jump is no hole, because it hides no event. */
    private void findHoleBefore(long sequence) {
        while (sequence > unread
                && jumps.countSequencesBefore(sequence) > jumps.countSequencesBefore(unread)) {
            long first = jumps.skipForward(unread);
            Obstacle known = clearedAt(first);
            if (known == null || known.erased() != null) {
                unread = jumps.skipBackward(sequence);
                add(new Obstacle(new SequenceRange(first, unread), /* erased= */ null));
            } else {
                unread = Math.min(known.range().end(), sequence);
                cursor.advanceTo(unread);
            }
        }
    }

    /** Returns the cleared obstacle at a sequence, unless an unchecked obstacle precedes it. */
    private @Nullable Obstacle clearedAt(long sequence) {
        while (!cleared.isEmpty() && cleared.element().range().end() <= sequence) {
            cleared.remove();
        }
        Obstacle next = cleared.peek();
        return found.isEmpty() && next != null && next.range().first() <= sequence ? next : null;
    }

    private void add(Obstacle obstacle) {
        found.add(obstacle);
        eventsSinceObstacle = 0;
    }

    /** Only the first obstacle fails the read, so that the events before a gap are delivered. */
    private void checkObstacles() throws IOException {
        cleared.clear();
        CompletenessGuard guard = check.newGuard(reader);
        int id = cursor.partitionId();
        for (Obstacle obstacle : found) {
            ErasedEvent erased = obstacle.erased();
            Verdict verdict =
                    erased == null
                            ? guard.check(id, obstacle.range(), unread)
                            : guard.check(erased);
            if (cleared.isEmpty()) {
                verdict.throwIfGap();
            }
            if (!verdict.mayPass()) {
                return;
            }
            if (cleared.isEmpty() && erased == null) {
                cursor.advanceTo(obstacle.range().end());
            }
            cleared.add(obstacle);
        }
    }
}
