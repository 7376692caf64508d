package io.sierra.client.test.simulation;

import io.sierra.client.Appended;
import io.sierra.client.ParkedEvents;
import io.sierra.client.test.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What has happened to one event. Times are on the scheduler's clock. */
final class TrackedEvent {
    final Release.Event payload;
    final String stream;
    final int partition;

    /** The position; null until the append has returned. */
    @Nullable Appended appended;

    /** True if the event has taken effect, and no rewind or rebuild demands another delivery. */
    boolean isHandled;

    boolean isTrimmed;

    /** True if the trim may have preceded the processor's start or a rebuild, and then hides it. */
    boolean mayBeHidden;

    /** True if an instance has reported the event as expired or missed. */
    boolean isReported;

    /** True if the old release could skip the event, because the new release was not registered. */
    boolean mayBeMissed;

    /** When a rewind or rebuild last moved the checkpoint before the event. */
    long rewoundNanos = -1;

    /** When a clean close ended that covers the event. No later instance may repeat the event. */
    long closedNanos = Scheduler.FOREVER;

    TrackedEvent(Release.Event payload, String stream, int partition) {
        this.payload = payload;
        this.stream = stream;
        this.partition = partition;
    }

    long sequence() {
        return appended == null ? Long.MAX_VALUE : appended.lastSequence();
    }

    boolean isBefore(Map<Integer, Long> positions) {
        return sequence() < positions.getOrDefault(partition, 0L);
    }

    boolean isIn(List<ParkedEvents.Entry> parked) {
        return parked.stream()
                .anyMatch(
                        entry -> entry.partition() == partition && entry.sequence() == sequence());
    }

    @Override
    public String toString() {
        return "%s of %s at %d:%s"
                .formatted(payload, stream, partition, appended == null ? "?" : sequence());
    }
}
