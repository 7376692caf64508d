package io.sierra.cluster.remote;

import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import java.io.IOException;
import java.util.function.ToLongFunction;

/**
 * Tracks how far a scan of the local store has delivered its events, so that another replica can
 * continue the scan if it fails.
 */
final class ResumableScan implements EventVisitor {
    private final ScanRange range;
    private final EventVisitor visitor;
    private final ToLongFunction<EventView> position;
    private long next;
    private long remaining;
    private boolean isDelivering;

    /** Continues a scan, and returns the position at which to resume it. */
    interface Continuation {
        long scan(ScanRange rest, long count) throws IOException;
    }

    ResumableScan(
            ScanRange range, long count, EventVisitor visitor, ToLongFunction<EventView> position) {
        this.range = range;
        this.visitor = visitor;
        this.position = position;
        this.next = range.isBackwards() ? range.last() : range.first();
        this.remaining = count;
    }

    /** Returns a policy for the local scan, whose skipped ranges count as delivered. */
    ScanSkipPolicy tracking(ScanSkipPolicy skips) {
        if (skips.query().matchesAll()) {
            return skips;
        }
        return skips.withListener((first, end) -> {
            next = end;
            boolean wantsMore = skips.listener().onSkipped(first, end);
            remaining = wantsMore ? remaining : 0;
            return wantsMore;
        });
    }

    @Override
    public boolean onEvent(EventView event) {
        next = position.applyAsLong(event) + (range.isBackwards() ? -1 : 1);
        isDelivering = true;
        boolean wantsMore = visitor.onEvent(event);
        isDelivering = false;
        remaining = wantsMore ? remaining - 1 : 0;
        return wantsMore;
    }

    /** Scans the part of the range that has not been delivered. */
    long resume(Continuation continuation) throws IOException {
        if (isDelivering) {
            throw new IOException("the scan failed after it had delivered part of an event");
        }
        if (!range.contains(next)) {
            return ScanRange.NO_MORE;
        }
        // With a count of 0, the scan delivers nothing, and only finds out whether events remain.
        return continuation.scan(range.from(next), remaining);
    }
}
