package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.client.SierraClient;
import io.sierra.crash.ShopReadModelChecker.ReadModel;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Runs two instances of {@link SampleShopApplication} and upgrades and downgrades them while
 * injecting faults, restoring backups and rebuilding the read model. A processor's stream selection
 * can widen only once, so every few rounds the scenario restarts with a new store and database.
 * After each such cycle, the read model must equal one computed from an export.
 */
final class ApplicationUpgradeScenario implements AutoCloseable {
    private static final int INSTANCES = 2;
    private static final int MIN_PAUSE_MILLIS = 500;
    private static final int MAX_PAUSE_MILLIS = 5_000;
    private static final int LOCK_SECONDS = 15;
    private static final int REBUILD_ATTEMPTS = 5;
    private static final int DISCARDED_ORDERS = 30;
    private static final int FREEZE_ATTEMPTS = 30;

    /** Time allowed for the read model to catch up: several of the client's 30-second timeouts. */
    private static final int WAIT_TIMEOUT_SECONDS = 240;

    /** The deployment change or fault that one iteration of the scenario applies. */
    private enum Step {
        UPGRADE,
        DOWNGRADE,
        KILL_INSTANCE,
        LOSE_MACHINE,
        KILL_NODE,
        KILL_DATABASE,
        LOCK_TABLE,
        SILENCE_DATABASE,
        SILENCE_NODES,
        REBUILD,
        RESTORE
    }

    private record Instance(ConsumerProcess process, int release) {}

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final Path directory;
    private final ClusterUnderTest cluster;
    private final PostgresServer database;
    private final ShopReadModelChecker model;
    private final TcpProxy databaseProxy;
    private final List<TcpProxy> nodeProxies = new ArrayList<>();
    private final List<Instance> instances = new ArrayList<>();

    /** Instances suspended with SIGSTOP, whose connections remain open. */
    private final List<ConsumerProcess> suspended = new ArrayList<>();

    private boolean hasUpgraded;

    private ApplicationUpgradeScenario(
            ScenarioContext run, Path directory, ClusterUnderTest cluster, PostgresServer database)
            throws IOException {
        this.run = run;
        this.random = run.random();
        this.directory = directory;
        this.cluster = cluster;
        this.database = database;
        this.model = new ShopReadModelChecker(database);
        this.databaseProxy = TcpProxy.to(database.address());
        for (ClusterNode node : cluster.nodes()) {
            nodeProxies.add(TcpProxy.to(node.address()));
        }
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        for (int left = run.rounds(); left > 0; ) {
            List<Step> steps = new ArrayList<>(List.of(Step.values()));
            steps.addAll(List.of(Step.UPGRADE, Step.UPGRADE, Step.DOWNGRADE));
            Collections.shuffle(steps, run.random());
            steps = steps.subList(0, Math.min(left, steps.size()));
            left -= steps.size();
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = NodeLocation.allocate(directory, run);
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places);
                    PostgresServer database = new PostgresServer(run.home());
                    var scenario =
                            new ApplicationUpgradeScenario(run, directory, cluster, database)) {
                cluster.start();
                scenario.runSteps(steps);
            }
            DirectoryTreeUtils.delete(directory);
        }
    }

    private void runSteps(List<Step> steps) throws IOException, InterruptedException {
        for (int i = 0; i < INSTANCES; i++) {
            instances.add(start(/* release= */ 1));
        }
        pause();
        awaitHandled(export());
        for (Step step : steps) {
            pause();
            execute(step);
            run.log("%s; releases: %s", step, instances.stream().map(Instance::release).toList());
            pause();
            // If this wait is skipped, the next fault overlaps the current one.
            if (random.nextBoolean() && canCatchUp()) {
                awaitHandled(export());
            }
        }
        while (instances.stream().anyMatch(one -> one.release() == 1)) {
            execute(Step.UPGRADE);
        }
        pause();
        Files.createFile(stopFile());
        Map<String, JsonNode> events = Map.of();
        for (Map<String, JsonNode> more = export(); more.size() != events.size(); more = export()) {
            events = more; // appends were still in flight
            awaitHandled(events);
        }
        model.check(model.readModel(), events);
        require(model.missingEvents(events).isEmpty(), "the read model has lost events");
        for (Instance instance : instances) {
            instance.process().requireAlive(); // an instance ends if a counter is wrong
        }
        try (SierraClient client = connect()) {
            SampleCounters counters = new SampleCounters(client);
            counters.check();
            run.count("trimmed", counters.trimmedEvents());
        }
        run.count("cycles", 1);
        run.count("events", events.size());
    }

    /** Release 1 alone waits at the first event of release 2. */
    private boolean canCatchUp() {
        return !hasUpgraded || instances.stream().anyMatch(one -> one.release() == 2);
    }

    private void execute(Step step) throws IOException, InterruptedException {
        int candidate = random.nextInt(INSTANCES);
        switch (step) {
            case UPGRADE -> roll(candidate, /* release= */ 2);
            case DOWNGRADE -> roll(candidate, /* release= */ 1);
            case KILL_INSTANCE -> instances.get(candidate).process().restart();
            case LOSE_MACHINE -> {
                Instance victim = instances.get(candidate);
                freeze(victim.process());
                suspended.add(victim.process());
                instances.set(candidate, start(victim.release()));
            }
            case KILL_NODE -> {
                cluster.nodes().get(random.nextInt(cluster.nodes().size())).kill();
                pause();
                cluster.start();
            }
            case KILL_DATABASE -> database.crash();
            case LOCK_TABLE -> model.lock(LOCK_SECONDS);
            case SILENCE_DATABASE -> databaseProxy.blackhole();
            case SILENCE_NODES -> nodeProxies.forEach(TcpProxy::blackhole);
            case REBUILD -> {
                model.check(model.readModel(), export()); // a rebuild would hide earlier errors
                model.addStaleRow();
                rebuild(instances.get(candidate).release());
            }
            case RESTORE -> restore(candidate);
        }
    }

    private void rebuild(int release) {
        try (SierraClient client = connect()) {
            for (int attempt = 1; ; attempt++) {
                try {
                    SampleShopApplication.rebuild(release, client, database.url());
                    run.count("rebuilds", 1);
                    return;
                } catch (IllegalStateException e) {
                    if (attempt == REBUILD_ATTEMPTS) {
                        throw e;
                    }
                    run.log("%s", e); // a suspended instance may hold a lock
                }
            }
        }
    }

    /**
     * Restores a backup that lacks events of the read model. The instances must stop, and run again
     * after a rebuild.
     */
    private void restore(int candidate) throws IOException, InterruptedException {
        if (!canCatchUp()) {
            execute(Step.UPGRADE);
        }
        ClusterNode first = cluster.nodes().getFirst();
        Path backup = directory.resolve("backup");
        Set<String> saved = export().keySet();
        first.tool("backup", backup.toString(), "--address", NodeLocation.text(first.address()));
        try (SierraClient client = connect()) {
            SampleShopApplication.placeOrders(client, DISCARDED_ORDERS);
        }
        awaitHandled(export());
        for (Instance instance : instances) {
            instance.process().requireAlive();
            instance.process().close();
        }
        ReadModel before = model.readModel();
        Map<String, JsonNode> original = export();
        model.check(before, original);

        for (ClusterNode node : cluster.nodes()) {
            node.kill();
            DirectoryTreeUtils.delete(node.data());
        }
        first.tool("restore", backup.toString(), "--dir", first.data().toString());
        DirectoryTreeUtils.delete(backup);
        cluster.start();
        cluster.awaitMembers();

        // An instance takes orders first, so partitions often grow past the old checkpoints.
        startInstancesAgain();
        for (Instance instance : instances) {
            instance.process().awaitExit(SampleShopApplication.DIVERGED, WAIT_TIMEOUT_SECONDS);
        }
        Map<String, JsonNode> restored = export();
        require(restored.keySet().containsAll(saved), "the backup lacks older events");
        try (SierraClient client = connect()) {
            model.checkStopped(before, original, restored, new SampleCounters(client).partitions());
        }
        rebuild(instances.get(candidate).release());
        startInstancesAgain();
        run.count("restores", 1);
    }

    private void startInstancesAgain() throws IOException, InterruptedException {
        for (int i = 0; i < INSTANCES; i++) {
            instances.set(i, start(instances.get(i).release()));
        }
    }

    private SierraClient connect() {
        return SierraClient.builder()
                .nodes(NodeLocation.text(cluster.nodes().getFirst().address()))
                .connect();
    }

    /** Suspends an instance, in the middle of a database transaction unless it is a standby. */
    private void freeze(ConsumerProcess instance) throws IOException, InterruptedException {
        instance.signal("STOP");
        for (int left = FREEZE_ATTEMPTS; left > 0 && !model.isWrittenBy(instance.pid()); left--) {
            instance.signal("CONT");
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS));
            instance.signal("STOP");
        }
    }

    /** Replaces an instance, preferably of the other release, with a brief overlap. */
    private void roll(int candidate, int release) throws IOException, InterruptedException {
        int index =
                instances.get(candidate).release() == release
                        ? (candidate + 1) % INSTANCES
                        : candidate;
        try (ConsumerProcess before = instances.set(index, start(release)).process()) {
            pause();
            before.requireAlive();
        }
    }

    private Instance start(int release) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>();
        arguments.add(Integer.toString(release));
        arguments.add(
                database.url()
                        .replace(":" + database.address().getPort(), ":" + databaseProxy.port()));
        arguments.add(stopFile().toString());
        nodeProxies.forEach(node -> arguments.add("127.0.0.1:" + node.port()));
        run.count("instances", 1);
        hasUpgraded |= release == 2;
        Instance instance =
                new Instance(
                        new ConsumerProcess(SampleShopApplication.class, directory, arguments),
                        release);
        Path marker = SampleShopApplication.startMarker(stopFile(), instance.process().pid());
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> Files.exists(marker),
                () -> "an instance has not started");
        return instance;
    }

    private Path stopFile() {
        return directory.resolve("end");
    }

    private Map<String, JsonNode> export() throws IOException, InterruptedException {
        Path file = directory.resolve("export.jsonl");
        Files.deleteIfExists(file);
        cluster.nodes().getFirst().export(file);
        return ShopReadModelChecker.read(file);
    }

    private void awaitHandled(Map<String, JsonNode> events)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        for (List<JsonNode> left = model.missingEvents(events);
                !left.isEmpty();
                left = model.missingEvents(events)) {
            for (Instance instance : instances) {
                instance.process().requireAlive();
            }
            if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(WAIT_TIMEOUT_SECONDS)) {
                throw new InvariantViolation(
                        "after %d s the read model lacks %d events, such as %s; parked: %s"
                                .formatted(
                                        WAIT_TIMEOUT_SECONDS,
                                        left.size(),
                                        left.getFirst(),
                                        model.parked().stream().limit(3).toList()));
            }
            TimeUnit.MILLISECONDS.sleep(500);
        }
        run.log("up to date after %d s", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
    }

    @Override
    public void close() throws IOException {
        instances.forEach(instance -> instance.process().close());
        suspended.forEach(ConsumerProcess::close);
        databaseProxy.close();
        for (TcpProxy node : nodeProxies) {
            node.close();
        }
    }
}
