package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** One run: periods of appends, deployments and failures, after which the group must catch up. */
public final class GroupSimulation {
    private static final int BUSY_STREAMS = 12;
    private static final int MAX_WORKERS = 4;
    private static final List<Outcome> REJECTIONS =
            List.of(
                    Outcome.FAILURE,
                    Outcome.FAILURE,
                    Outcome.FAILURE,
                    Outcome.DELAY,
                    Outcome.DELAY,
                    Outcome.PARK);

    private final Setup setup;
    private final Model model;
    private final Cluster cluster;
    private final Operator operator;
    private final List<Worker> workers = new ArrayList<>();
    private int startedWorkers;
    private boolean hadBurst;

    private GroupSimulation(long seed, BiConsumer<String, Object[]> trace) {
        setup = Setup.of(seed);
        model = new Model(setup, trace);
        model.note("%s", setup);
        cluster = new Cluster(model);
        operator = new Operator(model, cluster);
    }

    /** Returns the main thread of a run. The trace receives format strings and their arguments. */
    public static Executable of(long seed, BiConsumer<String, Object[]> trace) {
        return () -> new GroupSimulation(seed, trace).run();
    }

    private void run() {
        operator.createGroup();
        for (int left = Choices.between(1, 3); left > 0; left--) {
            startWorker();
        }
        Scheduler.sleep(500);
        for (int hour = 0; hour < setup.idleHours(); hour++) {
            runSteps();
            Scheduler.sleep(2L * setup.timeoutMillis());
            cluster.idle(Duration.ofHours(1));
        }
        runSteps();
        catchUp();
    }

    private void runSteps() {
        for (int left = Choices.between(15, 45); left > 0; left--) {
            switch (Choices.between(0, 11)) {
                case 0, 1, 2 -> append();
                case 3, 4 -> deploy();
                case 5 -> failMany();
                case 6 -> disturb();
                case 7 -> operator.resumeOne();
                case 8 -> operator.inspectLag();
                default -> operator.inspectFailures();
            }
            Scheduler.sleep(Choices.between(0, Choices.oneOf(List.of(10, 100, 1_000))));
        }
        model.usualOutcome = Outcome.SUCCESS;
        workers.forEach(worker -> worker.incident = Worker.Incident.NONE);
    }

    private void append() {
        for (int left = Choices.between(1, 10); left > 0; left--) {
            model.append(
                    Choices.between(1, BUSY_STREAMS),
                    Choices.oneIn(6) ? randomScript() : List.of());
        }
    }

    /** Returns the outcomes of a poison event, or of an event that fails in changing ways. */
    private List<Outcome> randomScript() {
        if (Choices.oneIn(3)) {
            return Collections.nCopies(
                    6, setup.hasFaults() && Choices.oneIn(2) ? Outcome.CRASH : Outcome.FAILURE);
        }
        return Stream.generate(() -> Choices.oneOf(REJECTIONS))
                .limit(Choices.between(1, 4))
                .toList();
    }

    /**
     * Appends a burst of failing streams at first, and later has a short outage of all handlers.
     */
    private void failMany() {
        if (!hadBurst) {
            hadBurst = true;
            List<Outcome> script =
                    Collections.nCopies(Choices.between(1, 4), Choices.oneOf(REJECTIONS));
            for (int i = 1; i <= setup.burstStreams(); i++) {
                model.append(BUSY_STREAMS + i, script);
            }
            Scheduler.sleep(5L * setup.burstStreams());
        } else {
            model.usualOutcome = Choices.oneOf(List.of(Outcome.FAILURE, Outcome.DELAY));
            model.note("an outage begins");
            append();
            Scheduler.sleep(Choices.between(0, 300));
            model.usualOutcome = Outcome.SUCCESS;
        }
    }

    /** Adds, removes or replaces a worker while events are in flight. */
    private void deploy() {
        append();
        Scheduler.sleep(Choices.between(0, 30));
        if (workers.size() == MAX_WORKERS || !Choices.oneIn(3)) {
            Worker worker = workers.remove(Choices.between(0, workers.size() - 1));
            model.note("%s is told to stop", worker.name);
            worker.isStopping = true;
        }
        if (workers.isEmpty() || !Choices.oneIn(3)) {
            startWorker();
        }
    }

    private void startWorker() {
        String name = "worker-" + ++startedWorkers;
        Worker worker =
                setup.hasSubscribers() && Choices.oneIn(2)
                        ? new SubscribingWorker(name, model, cluster)
                        : new PollingWorker(name, model, cluster);
        workers.add(worker);
        Scheduler.process().start(worker::run);
    }

    private void disturb() {
        if (setup.hasFaults() && Choices.oneIn(2)) {
            append();
            Scheduler.sleep(Choices.between(0, 50));
            cluster.injectFault();
            Scheduler.sleep(100);
        } else if (setup.hasFaults()) {
            Choices.oneOf(workers).incident = Choices.oneOf(List.of(Worker.Incident.values()));
        } else if (Choices.oneIn(4)) {
            Choices.oneOf(workers).incident = Worker.Incident.SLOW_HANDLER;
        }
    }

    /** Fixes all handlers, and waits until every event has succeeded and the lag is zero. */
    private void catchUp() {
        operator.inspectFailures();
        model.events.forEach(event -> event.script.clear());
        List<TrackedEvent> left = new ArrayList<>(model.events);
        for (int round = 0; round < 200; round++) {
            operator.retryAll();
            Scheduler.sleep(1_500);
            left.removeIf(event -> event.isDone);
            if (operator.inspectLag() == 0 && left.isEmpty()) {
                return;
            }
        }
        Rule.NO_LOSS.check(left.isEmpty(), "no worker receives", left);
        Rule.VISIBLE_WORK.check(operator.inspectLag() == 0, "the lag stays above zero");
    }
}
