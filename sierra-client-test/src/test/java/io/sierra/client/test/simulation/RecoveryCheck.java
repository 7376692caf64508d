package io.sierra.client.test.simulation;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.MissedEvents;
import io.sierra.client.MissedEventsException;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Subscription;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.test.runtime.Scheduler;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that the processor catches up after the faults, or gives a true reason for waiting. */
record RecoveryCheck(Environment environment, Deployment deployment, Operator operator) {
    private static final int LIMIT_SECONDS = 300;
    private static final Pattern UNSUPPORTED =
            Pattern.compile("can handle event (\\d+) of stream (\\S+)");

    void run() throws Exception {
        deployment.complete(environment.setup);
        awaitNoProblem(this::findProblem);

        environment.trace("replacing the instances that cannot handle all events");
        for (Instance instance : deployment.running()) {
            instance.isClosing =
                    instance.release == Release.OLD
                            || instance.setup.failsOnExpired()
                            || (instance.setup.missed() == MissedEvents.FAIL
                                    && instance.setup.has(Setup.Disruption.OLD_RELEASE));
        }
        deployment.complete(environment.setup.lenient());
        operator.append();
        awaitNoProblem(this::findPausedInstance);
        awaitNoProblem(() -> retryParked().or(() -> findOpenEvent(Release.NEW, List.of())));
        awaitNoProblem(this::findProblem);
        if (environment.setup.isProjection()) {
            checkReadModel();
        }
    }

    private static void awaitNoProblem(Callable<Optional<String>> search) throws Exception {
        long deadline = Scheduler.nowNanos() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        for (Optional<String> problem = search.call();
                problem.isPresent();
                problem = search.call()) {
            Model.check(Scheduler.nowNanos() < deadline, problem::get);
            Scheduler.sleep(1_000);
        }
    }

    /** A paused instance can hold a database lock that the retry of a parked stream needs. */
    private Optional<String> findPausedInstance() {
        return deployment.running().stream()
                .filter(instance -> instance.process.isPaused())
                .findFirst()
                .map(instance -> "still paused: " + instance);
    }

    private Optional<String> retryParked() {
        List<ParkedEvents.Entry> parked = environment.checkpoints.parked();
        parked.stream().map(ParkedEvents.Entry::stream).distinct().forEach(operator::retry);
        return parked.stream().findFirst().map(entry -> "still parked: " + entry + states());
    }

    private Optional<String> findProblem() throws Exception {
        List<ParkedEvents.Entry> parked = environment.checkpoints.parked();
        Map<Integer, Long> stored = environment.checkpoints.positions();
        List<Instance> active = new ArrayList<>();
        for (Instance instance : deployment.running()) {
            if (!hasTrueReason(instance, stored, parked)) {
                active.add(instance);
            }
        }
        boolean hasNewRelease =
                active.stream().anyMatch(instance -> instance.release == Release.NEW);
        boolean canTakeOver = hasNewRelease && environment.setup.sharing() != Setup.Sharing.FIXED;
        if (active.size() < deployment.running().size() && !canTakeOver) {
            return Optional.empty(); // the other instances may depend on the blocked instance
        }
        return active.stream()
                .filter(instance -> !isHealthy(instance))
                .findFirst()
                .map(instance -> "not caught up: " + instance + states())
                .or(() -> findOpenEvent(hasNewRelease ? Release.NEW : Release.OLD, parked));
    }

    private Optional<String> findOpenEvent(Release release, List<ParkedEvents.Entry> parked) {
        return environment
                .model
                .firstOpen(release, parked)
                .map(event ->
                        (event.isTrimmed ? "expired without a report: " : "never handled: ")
                                + event
                                + states());
    }

    private boolean isHealthy(Instance instance) {
        Subscription.State state = stateOf(instance);
        boolean standsBy =
                environment.setup.sharing() == Setup.Sharing.LEASES
                        && deployment.running().size() > 1
                        && state.reason().matches("partitions|another release .*");
        return instance.processor != null
                && instance.processor.hasCaughtUp()
                && (instance.neighbor == null || instance.neighbor.hasCaughtUp())
                && (state.status() == Subscription.Status.RUNNING || standsBy);
    }

    private boolean hasTrueReason(
            Instance instance, Map<Integer, Long> stored, List<ParkedEvents.Entry> parked) {
        String reason = stateOf(instance).reason();
        Stream<TrackedEvent> named =
                environment.model.events.stream().filter(event -> reason.contains(event.stream));
        if (reason.startsWith(ExpiredEventsException.class.getName())) {
            return instance.setup.failsOnExpired()
                    && instance.setup.isProjection()
                    && named.anyMatch(event ->
                            event.mayBeHidden
                                    || (event.isTrimmed
                                            && instance.setup.has(Setup.Disruption.OLD_RELEASE)));
        }
        if (reason.startsWith(MissedEventsException.class.getName())) {
            return instance.setup.missed() == MissedEvents.FAIL
                    && named.anyMatch(event -> event.mayBeMissed);
        }
        Matcher unsupported = UNSUPPORTED.matcher(reason);
        return unsupported.find()
                && named.filter(event ->
                                event.appended != null
                                        && event.appended.lastVersion()
                                                == Long.parseLong(unsupported.group(1)))
                        .anyMatch(event ->
                                !instance.release.selects(event)
                                        && (!event.isBefore(stored) || event.isIn(parked)));
    }

    private static Subscription.State stateOf(Instance instance) {
        return instance.processor == null
                ? SubscriptionTask.waiting("the start")
                : instance.processor.state();
    }

    private String states() {
        return deployment.running().stream()
                .map(instance -> "; " + instance + ": " + stateOf(instance))
                .collect(Collectors.joining());
    }

    private void checkReadModel() throws SQLException {
        try (Connection connection = environment.database.source().getConnection()) {
            List<Integer> rows =
                    SqlDatabase.query(
                            connection,
                            row -> row.getInt(1),
                            "SELECT number FROM effects WHERE number >= 0 ORDER BY number");
            List<Integer> handled =
                    environment.model.events.stream()
                            .filter(event -> event.isHandled)
                            .map(event -> event.payload.number())
                            .toList();
            Model.check(
                    rows.equals(handled),
                    () -> "the read model has " + rows + " instead of " + handled);
        }
    }
}
