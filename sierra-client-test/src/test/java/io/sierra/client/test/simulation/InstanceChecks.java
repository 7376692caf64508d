package io.sierra.client.test.simulation;

import io.sierra.client.MissedEvents;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Subscription;
import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Checks what one instance claims: {@code awaitPast}, {@code hasCaughtUp} and a clean close. */
final class InstanceChecks {
    private final Environment environment;
    private final Instance instance;
    private final Model model;
    private final int eventsAtStart;

    /** The events for which this instance's reaction has returned. */
    private final Set<TrackedEvent> reacted = new HashSet<>();

    /** The highest positions up to which this instance has handled all events. */
    private final Map<Integer, Long> reached = new TreeMap<>();

    /** The instance must know of the rewinds and rebuilds up to this time. */
    private long informedNanos = Scheduler.nowNanos();

    private boolean hasWarnedOfRepeats;

    InstanceChecks(Environment environment, Instance instance) {
        this.environment = environment;
        this.instance = instance;
        model = environment.model;
        eventsAtStart = model.events.size();
    }

    void onRebuilt(long commitNanos) {
        informedNanos = Math.max(informedNanos, commitNanos);
    }

    void probe(Subscription processor) {
        long informed = informedNanos;
        List<TrackedEvent> selected = model.selectedBy(instance.release);
        if (processor.hasCaughtUp()) {
            environment.observer.start(() -> checkCaughtUp(selected, informed));
        }
        if (!selected.isEmpty()) {
            TrackedEvent event = Choices.oneIn(2) ? selected.getLast() : Choices.oneOf(selected);
            if (event.appended != null
                    && processor.awaitPast(
                            event.appended,
                            Duration.ofMillis(Choices.oneOf(List.of(0, 200, 2_000))))) {
                Model.check(
                        mayCountAsHandled(event, informed),
                        () -> "awaitPast is true early: " + event + " in " + instance);
            }
        }
    }

    private void checkCaughtUp(List<TrackedEvent> selected, long informed) {
        List<ParkedEvents.Entry> parked = environment.checkpoints.parked();
        for (TrackedEvent event : selected) {
            boolean isRequired =
                    event.payload.number() < eventsAtStart || event.rewoundNanos == informed;
            Model.check(
                    !isRequired || event.isIn(parked) || mayCountAsHandled(event, informed),
                    () -> "hasCaughtUp is true early: " + event + " in " + instance);
        }
    }

    private boolean mayCountAsHandled(TrackedEvent event, long informed) {
        return event.isHandled
                || event.isTrimmed
                || event.rewoundNanos > informed
                || (event.mayBeMissed && environment.setup.missed() == MissedEvents.SKIP);
    }

    void onReacted(TrackedEvent event) {
        reacted.add(event);
        if (instance.processor != null) {
            recordPositions(instance.processor);
        }
    }

    void beforeClose(Subscription processor) {
        recordPositions(processor);
    }

    private void recordPositions(Subscription processor) {
        processor
                .positions()
                .next()
                .forEach((partition, next) -> reached.merge(partition, next, Math::max));
    }

    void onLogged(System.Logger.Level level, String message) {
        boolean hasCause =
                instance.setup.hasUnreliableCheckpoints() || message.contains("has not stopped");
        hasWarnedOfRepeats |=
                hasCause
                        && level == System.Logger.Level.WARNING
                        && message.contains("its last checkpoints");
    }

    /** Checks that no checkpoint is directly before an event that this instance has completed. */
    void afterClose() throws Exception {

        // An instance that overlaps may yet park an event, which a retry then repeats.
        boolean mayOverlap =
                instance.setup.instances() > 1
                        && instance.setup.sharing() != Setup.Sharing.FIXED
                        && instance.setup.has(Setup.Disruption.HANDLER_FAILURE);
        Map<Integer, Long> stored = environment.checkpoints.positions();
        List<ParkedEvents.Entry> parked = environment.checkpoints.parked();
        Set<Integer> checked = new HashSet<>();
        for (TrackedEvent event : model.selectedBy(Release.NEW)) {
            if (!instance.release.selects(event) && instance.setup.instances() > 1) {
                checked.add(event.partition); // the new release must repeat the later events
            }
            boolean isCompleted =
                    reacted.contains(event)
                            && event.isBefore(reached)
                            && !model.wasRewoundSince(event.partition, instance.startNanos);
            if (!event.isBefore(stored)) {
                boolean isFirst = checked.add(event.partition);
                Model.check(
                        !isFirst || !isCompleted || hasWarnedOfRepeats,
                        () -> "last checkpoint lost: " + instance + " has handled " + event);
            } else if (isCompleted && !event.isIn(parked) && !mayOverlap) {
                event.closedNanos = Scheduler.nowNanos();
            }
        }
    }
}
