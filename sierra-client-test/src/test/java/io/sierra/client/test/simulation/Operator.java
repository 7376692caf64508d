package io.sierra.client.test.simulation;

import io.sierra.client.ParkedEvents;
import io.sierra.client.internal.sql.AdaptiveTimeout;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedDatabase;
import io.sierra.protocol.version.ExpectedVersion;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** Appends events, retries parked streams, trims, rewinds and rebuilds. */
record Operator(Environment environment, Deployment deployment) {
    /**
     * Streams with the same tag share a partition. The processor does not select the last stream.
     */
    static final List<String> STREAMS =
            List.of("order-{a}1", "order-{a}2", "order-{d}1", "order-{e}1", "other-{a}1");

    void append() {
        String stream = Choices.oneOf(STREAMS);
        for (int left = Scheduler.random().nextInt(1, 4); left > 0; left--) {
            TrackedEvent event =
                    environment.model.add(
                            Choices.oneIn(4) ? Release.Changed::new : Release.Placed::new,
                            stream,
                            environment.client.partitionOf(stream));
            event.appended =
                    environment
                            .client
                            .store(Release.NEW_TYPES)
                            .append(stream, ExpectedVersion.any(), event.payload);
            environment.trace("appended " + event);
        }
    }

    void appendForAWhile() {
        for (int left = Scheduler.random().nextInt(7); left > 0; left--) {
            append();
            Scheduler.sleep(Scheduler.random().nextInt(300));
        }
    }

    void intervene() throws Exception {
        if (environment.model.events.isEmpty()) {
            return;
        }
        Setup setup = environment.setup;
        List<ParkedEvents.Entry> parked = environment.checkpoints.parked();
        List<TrackedEvent> stuck =
                environment.model.events.stream().filter(event -> event.isIn(parked)).toList();
        TrackedEvent event =
                Choices.oneOf(
                        stuck.isEmpty() || Choices.oneIn(2) ? environment.model.events : stuck);
        try {
            if (setup.has(Setup.Disruption.TRIM) && Choices.oneIn(4)) {
                trimThrough(event);
            } else if (setup.has(Setup.Disruption.REWIND) && Choices.oneIn(5)) {
                rewindTo(event);
            } else if (setup.has(Setup.Disruption.REBUILD)
                    && setup.isProjection()
                    && !deployment.running().isEmpty()
                    && Choices.oneIn(4)) {
                Choices.oneOf(deployment.running()).rebuild();
            } else {
                retry(event.stream);
            }
        } catch (SQLException | IllegalStateException e) {
            if (!SqlDatabase.isTransient(e)) { // a paused instance can hold a lock
                throw e;
            }
            environment.trace("the operator gives up: " + e);
        }
    }

    void retry(String stream) {
        environment.trace("retrying " + stream);
        environment.failingStreams.remove(stream);
        environment.checkpoints.retry(stream);
    }

    private void trimThrough(TrackedEvent last) {
        environment.trace("trimming through " + last);
        environment.model.events.stream()
                .filter(event ->
                        event.stream.equals(last.stream) && event.sequence() <= last.sequence())
                .forEach(environment.model::onTrimmed);
        var _ =
                environment.client.trimBefore(
                        last.stream, Objects.requireNonNull(last.appended).lastVersion() + 1);
    }

    private void rewindTo(TrackedEvent first) throws Exception {
        if (!first.isBefore(environment.checkpoints.positions())) {
            return;
        }
        environment.trace("rewinding to " + first);
        Predicate<TrackedEvent> isAffected =
                event -> event.partition == first.partition && event.sequence() >= first.sequence();
        if (environment.setup.isProjection()) {
            rewindProjection(first, isAffected);
        } else {
            rewindReaction(first, isAffected);
        }
        environment.trace("rewound");
    }

    /** Lowers the position and deletes the later effects in one transaction. */
    private void rewindProjection(TrackedEvent first, Predicate<TrackedEvent> isAffected)
            throws Exception {
        new SqlDatabase(environment.database.source(), AdaptiveTimeout.DEFAULT)
                .transact(transaction -> {
                    String rewind =
                            "UPDATE sierra_positions SET next_sequence = ?1 WHERE processor = ?2"
                                    + " AND partition_id = ?3 AND next_sequence > ?1";
                    if (SqlDatabase.update(
                                    transaction,
                                    rewind,
                                    first.sequence(),
                                    StoredCheckpoints.KEY,
                                    first.partition)
                            > 0) {
                        SqlDatabase.update(
                                transaction,
                                "DELETE FROM effects WHERE partition_id = ? AND event_sequence >="
                                        + " ?",
                                first.partition,
                                first.sequence());
                        // The projection would stop if the rewind left its table empty.
                        SqlDatabase.update(transaction, "INSERT INTO effects VALUES (-1, -1, -1)");
                        SimulatedDatabase.onCommit(
                                transaction,
                                () ->
                                        environment.model.onRewound(
                                                isAffected, /* mustRepeat= */ true));
                    }
                    return true;
                });
    }

    /**
     * An instance that has not seen the higher position cannot notice the rewind, and may store its
     * own progress. The events therefore must repeat only if no such instance can exist.
     */
    private void rewindReaction(TrackedEvent first, Predicate<TrackedEvent> isAffected)
            throws Exception {
        Setup setup = environment.setup;
        boolean mustRepeat =
                deployment.running().isEmpty()
                        || (setup.instances() == 1 && !setup.hasUnreliableCheckpoints());
        environment.model.onRewound(isAffected, mustRepeat);
        environment.checkpoints.rewind(first.partition, first.sequence());
        environment.model.onRewound(isAffected, /* mustRepeat= */ false);
    }
}
