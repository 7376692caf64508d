package io.sierra.client.test.simulation;

import io.sierra.client.Recorded;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.List;

/** The application's handlers, which report their effects to the model and may be slow or fail. */
record Handlers<E extends Release.Event>(Environment environment, Instance instance) {
    void react(Recorded<E> recorded) {
        disrupt(recorded);
        TrackedEvent event = takeEffect(recorded);
        failAtRandom(); // the processor cannot know that the event has taken effect
        instance.checks.onReacted(event);
    }

    void project(Connection transaction, List<Recorded<E>> batch) throws SQLException {
        for (Recorded<E> recorded : batch) {
            SqlDatabase.update(
                    transaction,
                    "INSERT INTO effects VALUES (?, ?, ?)",
                    recorded.event().number(),
                    recorded.partition(),
                    recorded.sequence());
            SimulatedDatabase.onCommit(transaction, () -> takeEffect(recorded));
            disrupt(recorded);
        }
    }

    private TrackedEvent takeEffect(Recorded<E> recorded) {
        TrackedEvent event = environment.model.events.get(recorded.event().number());
        instance.trace("handles " + event);
        environment.model.onHandled(event, instance);
        return event;
    }

    private void disrupt(Recorded<E> recorded) {
        boolean isSlow = isActive(Setup.Disruption.SLOW_HANDLER) && Choices.oneIn(4);
        Scheduler.sleep(Scheduler.random().nextInt(isSlow ? 3_000 : 3));
        if (environment.failingStreams.contains(recorded.stream())) {
            throw new IllegalStateException("injected bug");
        }
        failAtRandom();
    }

    private void failAtRandom() {
        if (isActive(Setup.Disruption.HANDLER_FAILURE) && Choices.oneIn(15)) {
            throw new IllegalStateException(
                    "injected handler failure",
                    Choices.oneIn(2) ? new SQLTransientException() : null);
        }
    }

    private boolean isActive(Setup.Disruption disruption) {
        return environment.hasFaults && environment.setup.has(disruption);
    }
}
