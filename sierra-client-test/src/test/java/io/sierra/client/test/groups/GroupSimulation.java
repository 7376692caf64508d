package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** One run: periods of appends, deployments and failures, after which the group must catch up. */
public final class GroupSimulation {
    private static final int BUSY_STREAMS = 8;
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
        Scheduler.sleep(200);
        for (int hour = 0; hour < setup.idleHours(); hour++) {
            runSteps();
            Scheduler.sleep(2L * setup.timeoutMillis());
            cluster.idle(Duration.ofHours(1));
        }
        runSteps();
        catchUp();
    }

    private void runSteps() {
        boolean isLong = setup.burstStreams() == Setup.LARGE_BURST || Choices.oneIn(20);
        for (int left = isLong ? 40 : Choices.between(6, 16); left > 0; left--) {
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
        for (int left = Choices.between(1, 8); left > 0; left--) {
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

    /** Appends a burst of failing streams at first, and later causes shorter failures. */
    private void failMany() {
        if (!hadBurst) {
            hadBurst = true;
            appendBurst();
        } else if (Choices.oneIn(4)) {
            mixFirstAndRepeatedRetries();
        } else {
            model.usualOutcome = Choices.oneOf(List.of(Outcome.FAILURE, Outcome.DELAY));
            model.note("an outage begins");
            append();
            Scheduler.sleep(Choices.between(0, 300));
            model.usualOutcome = Outcome.SUCCESS;
        }
    }

    private void appendBurst() {
        List<Outcome> script =
                Collections.nCopies(
                        Choices.between(1, 3),
                        Choices.oneOf(
                                List.of(
                                        Outcome.FAILURE,
                                        Outcome.DELAY,
                                        Outcome.LONG_DELAY,
                                        Outcome.PARK)));
        boolean isOutage = setup.burstStreams() >= Model.OUTAGE_STREAMS;
        if (isOutage) {
            exhaustDeliveries(BUSY_STREAMS + setup.burstStreams() + 1);
        }
        for (int i = 1; i <= setup.burstStreams(); i++) {
            model.append(BUSY_STREAMS + i, script);
        }
        if (isOutage) {
            TrackedEvent last = model.events.getLast();
            Scheduler.await(() -> last.rejections > 0, TimeUnit.SECONDS.toNanos(10));
            Scheduler.sleep(500);
            operator.inspectFailures();
            exhaustDeliveries(BUSY_STREAMS + setup.burstStreams() + 2);
        }
    }

    /** Lets some events fail once, while the retries of many other streams are due. */
    private void mixFirstAndRepeatedRetries() {
        int stream = Setup.LARGE_BURST + model.events.size();
        for (int i = 0; i < 16; i++) {
            model.append(stream++, Collections.nCopies(4, Outcome.DELAY));
        }
        for (int i = 0; i < 6; i++) {
            Scheduler.sleep(120);
            model.append(stream++, List.of(Outcome.DELAY));
        }
    }

    /** Appends a poison event, which a group with a short backoff has then parked. */
    private void exhaustDeliveries(int stream) {
        model.append(stream, Collections.nCopies(10, Outcome.FAILURE));
        Scheduler.sleep(1_000);
        for (int i = 0; i < 10; i++) {
            Scheduler.sleep(150);
            operator.inspectFailures();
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
        if (Choices.oneIn(3)) { // steady traffic during the rebalance
            for (int i = 0; i < 20; i++) {
                model.append(Choices.between(1, BUSY_STREAMS), List.of());
                Scheduler.sleep(12);
            }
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
        } else if (setup.hasFaults() && Choices.oneIn(3)) {
            hangOnPoisonEvent();
        } else if (setup.hasFaults()) {
            Choices.oneOf(workers).incident = Choices.oneOf(List.of(Worker.Incident.values()));
        } else if (Choices.oneIn(4)) {
            Choices.oneOf(workers).incident = Worker.Incident.SLOW_HANDLER;
        }
    }

    /** Lets a handler time out, and then report a failure of the same delivery. */
    private void hangOnPoisonEvent() {
        workers.forEach(worker -> worker.incident = Worker.Incident.HANG);
        model.append(Choices.between(1, BUSY_STREAMS), Collections.nCopies(6, Outcome.FAILURE));
        Scheduler.sleep(100);
        workers.forEach(worker -> worker.incident = Worker.Incident.NONE);
        Scheduler.sleep(setup.timeoutMillis() + 1_600L);
        operator.inspectFailures();
    }

    /** Fixes all handlers, and waits until every event has succeeded and the lag is zero. */
    private void catchUp() {
        operator.inspectFailures();
        model.events.forEach(event -> event.script.clear());
        List<TrackedEvent> left = new ArrayList<>(model.events);
        for (int round = 0; round < 600 && !left.isEmpty(); round++) {
            operator.retryAll();
            Scheduler.sleep(500);
            left.removeIf(event -> event.isDone);
        }
        Rule.NO_LOSS.check(left.isEmpty(), "no worker receives", left);

        cluster.slowDownPolling(500);
        for (int round = 0; operator.inspectLag() > 0; round++) {
            Rule.VISIBLE_WORK.check(round < 100, "the lag stays above zero");
            Scheduler.sleep(2_500);
            operator.retryAll();
        }
    }
}
