package io.sierra.client.test.groups;

import java.util.ArrayDeque;
import java.util.Queue;

/** An event, and what the workers and the operator have done with the event. */
final class TrackedEvent {
    static final long NEVER = Long.MAX_VALUE / 2;

    final String stream;
    final int version;
    final int partitionId;
    final long sequence;

    /** The outcomes of the next calls of the handler, after which the event succeeds. */
    final Queue<Outcome> script = new ArrayDeque<>();

    final long appendedMillis = System.currentTimeMillis();

    /** True if the handler has succeeded, or the operator has skipped the event. */
    boolean isDone;

    boolean isAcknowledged;

    /** The most deliveries that the group may count toward parking. */
    int possibleFailures;

    /** The rejections of all kinds that workers have decided on. */
    int rejections;

    /** The rejections with {@code DELAY} or {@code PARK}. */
    int requestedWaits;

    long requestedDelayMillis;

    /** The rejections that a server has confirmed, and how many of these were failures. */
    int confirmedRejections;

    int confirmedFailures;
    long confirmedMillis = NEVER;
    boolean wasReleased;
    boolean wasParkRequested;

    /** True if the operator has retried or skipped the event, which can reset its counts. */
    boolean wasResumed;

    /** True from the start of a hold until a handler reports an outcome. */
    boolean isHeld;

    /** True while the operator knows that the event is parked. */
    boolean isParked;

    TrackedEvent(String stream, int version, int partitionId, long sequence) {
        this.stream = stream;
        this.version = version;
        this.partitionId = partitionId;
        this.sequence = sequence;
    }

    boolean mayBeParked(int maxDeliveries) {
        return wasParkRequested || (maxDeliveries > 0 && possibleFailures >= maxDeliveries);
    }

    @Override
    public String toString() {
        return "%s@%d(%d/%d)".formatted(stream, version, partitionId, sequence);
    }
}
