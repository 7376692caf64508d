package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

/** Runs the Python, TypeScript and Go clients concurrently, each over RESP2 and RESP3. */
final class LanguageClientsScenario {
    private static final int RACING_DECISIONS = 5;
    private static final StoreLayout LAYOUT = new StoreLayout(4 << 20, 1, 4);

    /** The drivers that generate load in a sample: each language, and both protocols. */
    private static final Set<String> LOAD_SAMPLE = Set.of("python2", "typescript3", "go3");

    private final ScenarioContext run;
    private final List<LanguageDriver> drivers = new ArrayList<>();

    private interface Step<T> {
        void run(T subject) throws IOException, InterruptedException;
    }

    /** A writer, a follower and a worker of one stream. */
    private record Load(
            LanguageDriver driver, DriverJob writer, DriverJob feed, DriverJob worker) {}

    private LanguageClientsScenario(ScenarioContext run) {
        this.run = run;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        LanguageClientsScenario scenario = new LanguageClientsScenario(run);
        try {
            scenario.startDrivers();
            scenario.standalone();
            scenario.failover();
        } finally {
            scenario.drivers.forEach(LanguageDriver::close);
        }
    }

    private void startDrivers() throws IOException, InterruptedException {
        Path module = run.home().resolve("sierra-system-tests").toAbsolutePath();
        ShellCommandRunner.run(module.resolve("build-drivers.sh").toString());
        String built = module + "/target/drivers/";
        for (String resp : List.of("2", "3")) {
            startDriver(
                    "python" + resp, built + "venv/bin/python", built + "python/driver.py", resp);
            startDriver("typescript" + resp, "node", built + "typescript/driver.mjs", resp);
            startDriver("go" + resp, built + "go-driver", resp);
        }
    }

    private void startDriver(String name, String... command) throws IOException {
        drivers.add(new LanguageDriver(name, new ProcessBuilder(command), run.directory()));
    }

    private void standalone() throws IOException, InterruptedException {
        Path directory = run.newDirectory("standalone");
        NodeLocation place = NodeLocation.allocate(directory, run, 1).getFirst();
        String address = NodeLocation.text(place.clients());
        String backup = directory.resolve("backup").toString();
        Map<String, String> settings = new HashMap<>(LAYOUT.settings());
        settings.putAll(memberTimeout());
        try (ClusterNode node = new ClusterNode(run, 0, place, Map.of())) {
            node.startStandalone(settings);
            race(address);
            node.tool("backup", backup, "--address", address);
            checkEachClient(node.address());
            List<Load> loads = startLoad(address);
            for (int i = 0; i < run.rounds(); i++) {
                node.kill();
                node.startStandalone(settings);
                inParallel(loads, LanguageClientsScenario::awaitProgress);
            }
            inParallel(loads, load -> finish(load, address));
            node.kill();
            DirectoryTreeUtils.delete(node.data());
            node.tool("restore", backup, "--dir", node.data().toString());
            node.startStandalone(settings);
            inParallel(loads, load -> load.feed().ends("diverged"));
        }
    }

    private static Map<String, String> memberTimeout() {
        return Map.of(
                "SIERRA_GROUP_MEMBER_TIMEOUT_MS",
                Integer.toString(1000 * LanguageClientChecks.MEMBER_TIMEOUT_SECONDS));
    }

    private void checkEachClient(InetSocketAddress server) throws InterruptedException {
        List<Step<LanguageClientChecks>> checks =
                List.of(
                        LanguageClientChecks::contents,
                        LanguageClientChecks::versions,
                        LanguageClientChecks::longTrimmedAndDeletedStreams,
                        LanguageClientChecks::lostReplies,
                        LanguageClientChecks::fullDisk,
                        LanguageClientChecks::permissions);
        // These depend on timers, so they do not compete with the others for the processors.
        List<Step<LanguageClientChecks>> timed =
                List.of(
                        LanguageClientChecks::silentServer,
                        LanguageClientChecks::poisonEvents,
                        LanguageClientChecks::longWork,
                        LanguageClientChecks::cancellation);
        for (List<Step<LanguageClientChecks>> stage : List.of(checks, timed)) {
            inParallel(
                    drivers,
                    driver ->
                            inParallel(
                                    stage,
                                    check -> check.run(new LanguageClientChecks(driver, server))));
        }
    }

    private void failover() throws IOException, InterruptedException {
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, 3);
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, LAYOUT, places)) {
            cluster.nodes().forEach(node -> node.use(run.home(), memberTimeout()));
            cluster.start();
            cluster.awaitMembers();
            ClusterNode leader =
                    Objects.requireNonNullElse(cluster.busiestLeader(), cluster.nodes().getFirst());
            List<InetSocketAddress> servers = new ArrayList<>(List.of(leader.address()));
            places.forEach(place -> servers.add(place.clients()));
            try (CommandProxy balancer = new CommandProxy(servers)) {
                List<Load> loads = startLoad(balancer.address());
                leader.kill();
                race(balancer.address());
                inParallel(
                        loads,
                        load -> {
                            awaitProgress(load);
                            finish(load, balancer.address());
                            load.feed().cancel();
                            load.feed().requireLines("expired", List.of());
                        });
            }
        }
    }

    /** Each decision counts two streams and appends to one, so no two may have the same result. */
    private void race(String address) throws InterruptedException {
        Queue<String> results = new ConcurrentLinkedQueue<>();
        inParallel(
                drivers,
                driver -> {
                    String streams =
                            drivers.indexOf(driver) % 2 == 0
                                    ? " a{race} b{race}"
                                    : " b{race} a{race}";
                    DriverJob job =
                            driver.start(address, "decide append " + RACING_DECISIONS + streams);
                    job.ends("ok");
                    results.addAll(job.lines(""));
                });
        require(
                results.containsAll(numbersBelow(RACING_DECISIONS * drivers.size())),
                "racing decisions have returned %s",
                results);
    }

    private List<Load> startLoad(String address) throws InterruptedException {
        List<Load> loads = new ArrayList<>();
        for (LanguageDriver driver : driversUnderLoad()) {
            loads.add(
                    new Load(
                            driver,
                            driver.start(address, "decide append 1000000 load-@"),
                            driver.start(address, "follow  load-@"),
                            driver.start(address, "work load-@ a")));
        }
        inParallel(loads, LanguageClientsScenario::awaitProgress);
        return loads;
    }

    private List<LanguageDriver> driversUnderLoad() {
        return drivers.stream()
                .filter(driver -> !ScenarioScale.isSample() || LOAD_SAMPLE.contains(driver.name()))
                .toList();
    }

    private static void awaitProgress(Load load) throws InterruptedException {
        int count = load.writer().lines("").size() + 3;
        load.writer().awaitLines("", count);
        load.feed().awaitLines("event ", count);
        load.worker().awaitLines("first ", count);
    }

    /** Stops the writer and the worker. Only the worker may have seen an event twice. */
    private static void finish(Load load, String address) throws InterruptedException {
        load.writer().cancel();
        int count = load.writer().lines("").size();
        load.writer().requireLines("", numbersBelow(count));
        load.driver().start(address, "decide nothing 1 load-@").returns(Integer.toString(count));
        load.feed().awaitLines("event ", count);
        load.feed().requireLines("event load-@ ", numbersBelow(count));
        load.worker().awaitLines("first ", count);
        load.worker().cancel();
        List<String> handled = load.worker().lines("event load-@ ").stream().distinct().toList();
        require(handled.equals(numbersBelow(count)), "%s is out of order", load.worker());
    }

    private static List<String> numbersBelow(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    private static <T> void inParallel(List<T> subjects, Step<T> step) throws InterruptedException {
        Queue<String> problems = new ConcurrentLinkedQueue<>();
        List<Thread> threads = new ArrayList<>();
        for (T subject : subjects) {
            threads.add(
                    Thread.ofVirtual()
                            .uncaughtExceptionHandler((_, e) -> problems.add(e.toString()))
                            .start(() -> {
                                try {
                                    step.run(subject);
                                } catch (IOException | InterruptedException e) {
                                    throw new IllegalStateException(e);
                                }
                            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
        InvariantViolation.requireNoProblems(List.copyOf(problems));
    }
}
