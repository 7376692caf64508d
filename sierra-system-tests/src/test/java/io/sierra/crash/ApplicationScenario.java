package io.sierra.crash;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.crash.StoreUnderTest.Shape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Two instances of a {@link ShopMain}, whose releases are rolled back and forth among faults. A
 * selection grows only once, so after some rounds another story begins, with a new store and a new
 * database. At the end of each the read model equals the one that is made of an export.
 */
final class ApplicationScenario implements AutoCloseable {
    private static final int INSTANCES = 2;
    private static final int MIN_PAUSE_MILLIS = 500;
    private static final int MAX_PAUSE_MILLIS = 5_000;
    private static final int LOCK_SECONDS = 15;
    private static final int FREEZE_ATTEMPTS = 30;

    /** Time for the read model to catch up: several of the client's limits of 30 seconds. */
    private static final int PATIENCE_SECONDS = 240;

    /** What happens in a round. */
    private enum Step {
        ROLL_FORTH,
        ROLL_BACK,
        KILL_INSTANCE,
        LOSE_MACHINE,
        KILL_NODE,
        KILL_DATABASE,
        LOCK_TABLE,
        SILENCE_DATABASE,
        SILENCE_NODES
    }

    private record Instance(Consumer process, int release) {}

    private final Run run;
    private final SplittableRandom random;
    private final Path directory;
    private final ClusterUnderTest cluster;
    private final Postgres database;
    private final ShopModel model;
    private final Forwarder toDatabase;
    private final List<Forwarder> toNodes = new ArrayList<>();
    private final List<Instance> instances = new ArrayList<>();

    /** Instances that stand still, with their connections open. */
    private final List<Consumer> lost = new ArrayList<>();

    private ApplicationScenario(
            Run run, Path directory, ClusterUnderTest cluster, Postgres database)
            throws IOException {
        this.run = run;
        this.random = run.random();
        this.directory = directory;
        this.cluster = cluster;
        this.database = database;
        this.model = new ShopModel(database);
        this.toDatabase = new Forwarder(database.address());
        for (ClusterNode node : cluster.nodes()) {
            toNodes.add(new Forwarder(node.address()));
        }
    }

    static void run(Run run) throws IOException, InterruptedException {
        for (int left = run.rounds(); left > 0; ) {
            List<Step> steps = new ArrayList<>(List.of(Step.values()));
            steps.addAll(List.of(Step.ROLL_FORTH, Step.ROLL_FORTH, Step.ROLL_BACK));
            Collections.shuffle(steps, run.random());
            steps = steps.subList(0, Math.min(left, steps.size()));
            left -= steps.size();
            Path directory = run.newDirectory("cluster");
            List<ClusterPlace> places = ClusterPlace.here(directory, run);
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, Shape.SMALL, places);
                    Postgres database = new Postgres(run.home());
                    var story = new ApplicationScenario(run, directory, cluster, database)) {
                cluster.start();
                story.tell(steps);
            }
            Directories.delete(directory);
        }
    }

    private void tell(List<Step> steps) throws IOException, InterruptedException {
        for (int i = 0; i < INSTANCES; i++) {
            instances.add(start(/* release= */ 1));
        }
        pause();
        awaitHandled(export());
        for (Step step : steps) {
            pause();
            take(step);
            run.say("%s; releases: %s", step, instances.stream().map(Instance::release).toList());
            pause();
            // Otherwise the next fault comes while this one lasts.
            if (random.nextBoolean() && instances.stream().anyMatch(one -> one.release() == 2)) {
                awaitHandled(export());
            }
        }
        while (instances.stream().anyMatch(one -> one.release() == 1)) {
            take(Step.ROLL_FORTH);
        }
        pause();
        Files.createFile(endOfOrders());
        Map<String, JsonNode> events = Map.of();
        for (Map<String, JsonNode> more = export(); more.size() != events.size(); more = export()) {
            events = more; // appends were under way
            awaitHandled(events);
        }
        model.check(events);
        run.count("stories", 1);
        run.count("events", events.size());
    }

    private void take(Step step) throws IOException, InterruptedException {
        int any = random.nextInt(INSTANCES);
        switch (step) {
            case ROLL_FORTH -> roll(any, /* release= */ 2);
            case ROLL_BACK -> roll(any, /* release= */ 1);
            case KILL_INSTANCE -> instances.get(any).process().restart();
            case LOSE_MACHINE -> {
                Instance gone = instances.get(any);
                freeze(gone.process());
                lost.add(gone.process());
                instances.set(any, start(gone.release()));
            }
            case KILL_NODE -> {
                cluster.nodes().get(random.nextInt(cluster.nodes().size())).kill();
                pause();
                cluster.start();
            }
            case KILL_DATABASE -> database.crash();
            case LOCK_TABLE -> model.lock(LOCK_SECONDS);
            case SILENCE_DATABASE -> toDatabase.silence();
            case SILENCE_NODES -> toNodes.forEach(Forwarder::silence);
        }
    }

    /** Stops an instance, within a transaction unless it stands by. */
    private void freeze(Consumer instance) throws IOException, InterruptedException {
        instance.signal("STOP");
        for (int left = FREEZE_ATTEMPTS; left > 0 && !model.isWrittenBy(instance.pid()); left--) {
            instance.signal("CONT");
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS));
            instance.signal("STOP");
        }
    }

    /** Replaces an instance, if possible one of the other release. Both run for a moment. */
    private void roll(int any, int release) throws IOException, InterruptedException {
        int index = instances.get(any).release() == release ? (any + 1) % INSTANCES : any;
        try (Consumer before = instances.set(index, start(release)).process()) {
            pause();
            before.requireAlive();
        }
    }

    private Instance start(int release) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>();
        arguments.add(Integer.toString(release));
        arguments.add(
                database.url()
                        .replace(":" + database.address().getPort(), ":" + toDatabase.port()));
        arguments.add(endOfOrders().toString());
        toNodes.forEach(node -> arguments.add("127.0.0.1:" + node.port()));
        run.count("instances", 1);
        Instance instance =
                new Instance(new Consumer(ShopMain.class, directory, arguments), release);
        Path sign = ShopMain.signOfStart(endOfOrders(), instance.process().pid());
        Violation.unlessWithin(
                PATIENCE_SECONDS, () -> Files.exists(sign), () -> "an instance has not started");
        return instance;
    }

    private Path endOfOrders() {
        return directory.resolve("end");
    }

    private Map<String, JsonNode> export() throws IOException, InterruptedException {
        Path file = directory.resolve("export.jsonl");
        Files.deleteIfExists(file);
        cluster.nodes().getFirst().export(file);
        return ShopModel.read(file);
    }

    private void awaitHandled(Map<String, JsonNode> events)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        for (List<JsonNode> left = model.lacks(events);
                !left.isEmpty();
                left = model.lacks(events)) {
            for (Instance instance : instances) {
                instance.process().requireAlive();
            }
            if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
                throw new Violation(
                        "after %d s the read model lacks %d events, such as %s; parked: %s"
                                .formatted(
                                        PATIENCE_SECONDS,
                                        left.size(),
                                        left.getFirst(),
                                        model.parked().stream().limit(3).toList()));
            }
            TimeUnit.MILLISECONDS.sleep(500);
        }
        run.say("up to date after %d s", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
    }

    @Override
    public void close() throws IOException {
        instances.forEach(instance -> instance.process().close());
        lost.forEach(Consumer::close);
        toDatabase.close();
        for (Forwarder node : toNodes) {
            node.close();
        }
    }
}
