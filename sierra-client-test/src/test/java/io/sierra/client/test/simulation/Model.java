package io.sierra.client.test.simulation;

import io.sierra.client.ParkedEvents;
import io.sierra.client.test.runtime.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Tracks all events, and checks each delivery. */
final class Model {
    final List<TrackedEvent> events = new ArrayList<>();
    private final Setup setup;
    private boolean isNewReleaseRegistered;
    private boolean hasStarted;

    Model(Setup setup) {
        this.setup = setup;
    }

    /** Fails the run unless the condition holds. A handler's exception would only cause a retry. */
    static void check(boolean condition, Supplier<String> violation) {
        if (!condition) {
            Scheduler.fail(new AssertionError(violation.get()));
        }
    }

    TrackedEvent add(IntFunction<Release.Event> type, String stream, int partition) {
        TrackedEvent event = new TrackedEvent(type.apply(events.size()), stream, partition);
        event.mayBeMissed =
                setup.has(Setup.Disruption.OLD_RELEASE)
                        && !isNewReleaseRegistered
                        && !Release.OLD.selects(event);
        events.add(event);
        return event;
    }

    List<TrackedEvent> selectedBy(Release release) {
        return events.stream().filter(release::selects).toList();
    }

    /** Records that a reaction has returned, or that a projection has committed. */
    void onHandled(TrackedEvent event, Instance instance) {
        hasStarted = true;
        isNewReleaseRegistered |= instance.release == Release.NEW;
        check(instance.release.selects(event), () -> "handled although not selected: " + event);
        check(!(event.isHandled && setup.isProjection()), () -> "applied twice: " + event);
        check(
                instance.startNanos < event.closedNanos,
                () -> "repeated after a clean close: " + event);
        for (TrackedEvent earlier : events.subList(0, event.payload.number())) {
            // A running reaction learns of a rewind or a new release only at its next tick.
            boolean mayBeUnaware =
                    !setup.isProjection()
                            && (earlier.rewoundNanos >= 0 || !instance.release.selects(earlier));
            check(
                    !earlier.stream.equals(event.stream)
                            || earlier.isHandled
                            || earlier.mayBeHidden
                            || earlier.mayBeMissed
                            || mayBeUnaware,
                    () -> "out of order: " + event + " before " + earlier);
        }
        event.isHandled = true;
    }

    /** Records which events a log message reports. One message covers all gaps until then. */
    void onLogged(String message) {
        for (TrackedEvent event : events) {
            event.isReported |= event.mayBeHidden && message.contains("is skipping expired events");
            event.isReported |= event.mayBeMissed && message.endsWith("ignoring these events");
        }
    }

    /** Records a trim. The processor has certainly started once it has handled an event. */
    void onTrimmed(TrackedEvent event) {
        event.isTrimmed = true;
        event.mayBeHidden |= !hasStarted;
    }

    /** Records a rebuild, whose start may follow all trims so far. */
    void onRebuilt() {
        events.forEach(event -> event.mayBeHidden |= event.isTrimmed);
        onRewound(_ -> true, /* mustRepeat= */ true);
    }

    /** Records a rewind or rebuild, after which the events may or must be delivered again. */
    void onRewound(Predicate<TrackedEvent> isAffected, boolean mustRepeat) {
        for (TrackedEvent event : events.stream().filter(isAffected).toList()) {
            event.rewoundNanos = Scheduler.nowNanos();
            event.closedNanos = Scheduler.FOREVER;
            event.isHandled &= !mustRepeat;
        }
    }

    boolean wasRewoundSince(int partition, long nanos) {
        return events.stream()
                .anyMatch(event -> event.partition == partition && event.rewoundNanos >= nanos);
    }

    /** Returns an event that is neither handled nor parked nor reported. */
    Optional<TrackedEvent> firstOpen(Release release, List<ParkedEvents.Entry> parked) {
        return selectedBy(release).stream()
                .filter(event -> !event.isHandled && !event.isReported && !event.isIn(parked))
                .filter(event ->
                        !(event.mayBeMissed && event.isTrimmed)) // gone before it was selected
                .filter(event -> setup.isProjection() || !event.mayBeHidden)
                .findFirst();
    }
}
