package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireNoProblems;
import static io.sierra.crash.InvariantViolation.requireWithin;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Trims streams under load while nodes are killed and backed up. Every node and every restored
 * store must hold exactly the events that were not trimmed.
 */
final class StreamTrimScenario implements AutoCloseable {
    private static final int WRITERS = 6;
    private static final int MAX_PAUSE_MILLIS = 2_000;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final StoreUnderTest.StoreLayout SHAPE =
            new StoreUnderTest.StoreLayout(128 << 10, 2, 4);

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final Path directory;
    private final List<NodeLocation> places;
    private final List<ClusterNode> nodes = new ArrayList<>();
    private final List<TrimmingWriter> writers = new ArrayList<>();
    private final List<Thread> load = new ArrayList<>();
    private final ConcurrentLinkedQueue<Exception> problems = new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    private StreamTrimScenario(ScenarioContext run, int nodeCount) throws IOException {
        this.run = run;
        this.random = run.random();
        this.directory = run.newDirectory("trim");
        this.places = NodeLocation.allocate(directory, run).subList(0, nodeCount);
        Map<String, String> settings = new HashMap<>(SHAPE.settings());
        if (nodeCount > 1) {
            settings.putAll(ClusterUnderTest.settingsOf(places));
        }
        settings.put(
                "SIERRA_ERASE_DELAY_MS", Integer.toString(random.nextInt(500, MAX_PAUSE_MILLIS)));
        for (int i = 0; i < nodeCount; i++) {
            nodes.add(new ClusterNode(run, i, places.get(i), settings));
        }
        List<InetSocketAddress> addresses = nodes.stream().map(ClusterNode::address).toList();
        for (int i = 0; i < WRITERS; i++) {
            FailoverClient client = new FailoverClient(addresses, random.split(), TIMEOUT_MILLIS);
            writers.add(
                    new TrimmingWriter("w" + i, i % SHAPE.partitions(), client, random.split()));
        }
    }

    static void standalone(ScenarioContext run) throws IOException, InterruptedException {
        play(run, /* nodeCount= */ 1);
    }

    static void inCluster(ScenarioContext run) throws IOException, InterruptedException {
        play(run, run.nodes());
    }

    private static void play(ScenarioContext run, int nodeCount)
            throws IOException, InterruptedException {
        StreamTrimScenario scenario = new StreamTrimScenario(run, nodeCount);
        try (scenario) {
            scenario.play();
        }
        DirectoryTreeUtils.delete(scenario.directory);
    }

    private void play() throws IOException, InterruptedException {
        start(nodes);
        for (TrimmingWriter writer : writers) {
            writer.run(writer::hasExpiredEvents); // a cluster's first trim needs all nodes
        }
        for (int round = 1; round <= run.rounds(); round++) {
            startLoad();
            pause();
            if (round == (run.rounds() + 1) / 2) {
                backUp();
            }
            List<ClusterNode> victims =
                    random.nextInt(4) == 0
                            ? nodes
                            : List.of(nodes.get(random.nextInt(nodes.size())));
            for (ClusterNode victim : victims) {
                victim.kill();
            }
            pause(); // the surviving nodes may compact meanwhile
            pause();
            start(victims);
            pause();
            stopLoad();
            checkNodes();
            run.log("round %d: killed %s", round, victims);
        }
        try (ScenarioConnection server = new ScenarioConnection(nodes.getFirst().address())) {
            new ErasureTracker(new AppendLedger(), random).awaitCompaction(server);
        }
        checkNodes();
        backUp();
        for (ClusterNode node : nodes) {
            node.terminate();
        }
        for (ClusterNode node : nodes) {
            node.verify();
        }
        checkRestores("of-files");
        checkRestores("of-events");
        writers.forEach(writer -> writer.report(run));
    }

    private static void start(List<ClusterNode> down) throws IOException, InterruptedException {
        for (ClusterNode node : down) {
            node.launch();
        }
        for (ClusterNode node : down) {
            node.awaitReady();
        }
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }

    private void startLoad() {
        stopping = false;
        for (TrimmingWriter writer : writers) {
            load.add(Thread.ofVirtual().start(() -> write(writer)));
        }
    }

    private void write(TrimmingWriter writer) {
        try {
            writer.run(() -> stopping);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            problems.add(e);
        }
    }

    private void stopLoad() throws InterruptedException {
        stopping = true;
        for (Thread thread : load) {
            thread.join();
        }
        load.clear();
        requireNoProblems(problems.stream().map(Exception::toString).toList());
    }

    /** Checks every node, retrying while a lagging node still returns stale data. */
    private void checkNodes() throws InterruptedException {
        for (ClusterNode node : nodes) {
            String[] problem = {""};
            requireWithin(
                    /* seconds= */ 30,
                    () -> {
                        try {
                            check(node, /* isComplete= */ true);
                            return true;
                        } catch (IOException | InvariantViolation e) {
                            problem[0] = node + ": " + e.getMessage();
                            require(nodes.size() > 1, "%s", problem[0]);
                            return false;
                        }
                    },
                    () -> problem[0] + "; not resolved");
        }
    }

    private void check(ClusterNode node, boolean isComplete) throws IOException {
        try (ScenarioConnection server = new ScenarioConnection(node.address())) {
            for (TrimmingWriter writer : writers) {
                writer.check(server, isComplete);
            }
        }
        run.count("checks", 1);
    }

    private void backUp() throws IOException, InterruptedException {
        ClusterNode node = nodes.getFirst();
        node.tool(
                "backup",
                directory.resolve("of-files").toString(),
                "--dir",
                node.data().toString());
        String address = NodeLocation.text(nodes.getLast().address());
        node.tool("backup", directory.resolve("of-events").toString(), "--address", address);
        run.count("backups", 2);
    }

    /** Restores and checks the backup taken under load and the final backup. */
    private void checkRestores(String name) throws IOException, InterruptedException {
        Path target = directory.resolve(name);
        List<String> ids;
        try (Stream<Path> manifests = Files.list(target.resolve("manifests"))) {
            ids =
                    manifests
                            .map(file -> String.valueOf(file.getFileName()))
                            .filter(file -> file.endsWith(".json"))
                            .map(file -> file.replace(".json", ""))
                            .sorted()
                            .toList();
        }
        for (String id : ids) {
            NodeLocation place = places.getFirst().withData(directory.resolve(name + "-" + id));
            try (ClusterNode restored = new ClusterNode(run, 0, place, Map.of())) {
                restored.tool(
                        "restore",
                        target.toString(),
                        "--backup",
                        id,
                        "--dir",
                        place.data().toString());
                restored.verify();
                restored.startStandalone(Map.of());
                check(restored, /* isComplete= */ id.equals(ids.getLast()));
            } catch (InvariantViolation e) {
                throw new InvariantViolation(
                        "backup %s %s: %s".formatted(id, name, e.getMessage()));
            }
            run.count("restores", 1);
        }
    }

    @Override
    public void close() {
        stopping = true;
        load.forEach(Thread::interrupt);
        nodes.forEach(ClusterNode::close);
    }
}
