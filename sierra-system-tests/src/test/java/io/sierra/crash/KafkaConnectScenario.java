package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Publishes events to Kafka, and injects one fault per round while the round's events are in
 * flight. The task must recover from every fault without an operator.
 */
final class KafkaConnectScenario {
    private static final StoreLayout LAYOUT = new StoreLayout(4 << 20, 2, 8);
    private static final int EVENTS = 100_000;
    private static final int EVENTS_OF_SHORT_RUN = 5_000;
    private static final int APPEND_TIMEOUT_MILLIS = 5_000;
    private static final int DELIVERY_TIMEOUT_SECONDS = 120;
    private static final int MAX_FAULT_DELAY_MILLIS = 100;

    /** With this many other events, the filter selects 1% of the store. */
    private static final int OTHER_EVENTS_PER_EVENT = 99;

    private enum Mode {
        EXACTLY_ONCE,
        AT_LEAST_ONCE,
        /** Exactly once, with a filter, TLS and a restricted user. */
        FILTERED
    }

    private enum Fault {
        KILL_WORKER,
        KILL_BROKER,
        KILL_LEADER,
        /** Connect can commit part of a page when a task stops. */
        RESTART_TASK
    }

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;
    private final KafkaUnderTest kafka;
    private final KafkaRecordChecker checker;

    private KafkaConnectScenario(
            ScenarioContext run,
            ClusterUnderTest cluster,
            KafkaUnderTest kafka,
            KafkaRecordChecker checker) {
        this.run = run;
        this.cluster = cluster;
        this.kafka = kafka;
        this.checker = checker;
    }

    static void exactlyOnce(ScenarioContext run) throws IOException, InterruptedException {
        run(run, Mode.EXACTLY_ONCE);
    }

    static void atLeastOnce(ScenarioContext run) throws IOException, InterruptedException {
        run(run, Mode.AT_LEAST_ONCE);
    }

    static void filtered(ScenarioContext run) throws IOException, InterruptedException {
        run(run, Mode.FILTERED);
    }

    private static void run(ScenarioContext run, Mode mode)
            throws IOException, InterruptedException {
        boolean exactlyOnce = mode != Mode.AT_LEAST_ONCE;
        int otherEvents = mode == Mode.FILTERED ? OTHER_EVENTS_PER_EVENT : 0;
        int events = (isShortRun() ? EVENTS_OF_SHORT_RUN : EVENTS) / (1 + otherEvents);
        int nodes = isShortRun() ? 1 : run.nodes();
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, nodes);
        try (KafkaUnderTest kafka = new KafkaUnderTest(run, exactlyOnce);
                ClusterUnderTest cluster = new ClusterUnderTest(run, LAYOUT, places);
                NumberedEventWriter writer =
                        new NumberedEventWriter(
                                cluster.newClient(APPEND_TIMEOUT_MILLIS),
                                run.random().split(),
                                otherEvents)) {
            Map<String, String> settings = startCluster(run, cluster, mode);
            writer.appendOneToEachStream(); // a new connector must start at the first event
            kafka.createConnector(settings);
            new KafkaConnectScenario(run, cluster, kafka, new KafkaRecordChecker(exactlyOnce))
                    .runRounds(writer, events);
        }
    }

    /** Returns the settings with which the connector reads the cluster. */
    private static Map<String, String> startCluster(
            ScenarioContext run, ClusterUnderTest cluster, Mode mode)
            throws IOException, InterruptedException {
        if (mode == Mode.FILTERED) {
            return new RestrictedConnectorAccess(cluster, run.directory()).startCluster();
        }
        cluster.start();
        return Map.of(
                "sierra.addresses",
                cluster.nodes().stream()
                        .map(node -> NodeLocation.text(node.address()))
                        .collect(Collectors.joining(",")));
    }

    /** A short run kills only the worker, so one node suffices. */
    private static boolean isShortRun() {
        return Boolean.getBoolean(ScenarioScale.SHORT_RUN);
    }

    private void runRounds(NumberedEventWriter writer, int events)
            throws IOException, InterruptedException {
        int eventsPerRound = Math.ceilDiv(events, run.rounds());
        long appended = NumberedEventWriter.STREAMS;
        consumeUpTo(appended);
        for (int round = 0; round < run.rounds(); round++) {
            Fault fault = Fault.values()[round % Fault.values().length];
            cluster.addLoad(_ -> writer.appendToRandomStreams(eventsPerRound));
            consumeUpTo(appended + 1 + run.random().nextInt(Math.ceilDiv(eventsPerRound, 2)));
            // Without a delay, every fault would directly follow a commit.
            TimeUnit.MILLISECONDS.sleep(run.random().nextInt(MAX_FAULT_DELAY_MILLIS));
            appended += eventsPerRound;
            run.log(
                    "round %d: %s after %d of %d events",
                    round + 1, fault, checker.events(), appended);
            inject(fault);
            cluster.stopLoad();

            // These events prove the recovery, and follow any duplicates that the fault has caused.
            writer.appendOneToEachStream();
            appended += NumberedEventWriter.STREAMS;
            consumeUpTo(appended);
            cluster.start(); // only now, so that the connector cannot wait for a killed node
        }
        run.count("events", checker.events());
        run.count("duplicates", checker.duplicates());
    }

    private void inject(Fault fault) throws IOException, InterruptedException {
        switch (fault) {
            case KILL_WORKER -> kafka.worker().killAndRestart();
            case KILL_BROKER -> kafka.broker().killAndRestart();
            case KILL_LEADER -> Objects.requireNonNull(cluster.busiestLeader(), "no leader").kill();
            case RESTART_TASK -> kafka.restartTask();
        }
    }

    private void consumeUpTo(long events) {
        LoadAwareDeadline deadline = new LoadAwareDeadline(DELIVERY_TIMEOUT_SECONDS);
        while (checker.events() < events) {
            cluster.requireNoViolation();
            require(
                    !deadline.isExpired(),
                    "only %d of %d events reached Kafka",
                    checker.events(),
                    events);
            kafka.poll().forEach(checker::check);
        }
    }
}
