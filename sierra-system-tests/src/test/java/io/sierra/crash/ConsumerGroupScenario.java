package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireNoProblems;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs consumer groups while worker processes and nodes are killed. Each entry must be delivered as
 * new only once and never after its acknowledgement, and each transactional result must be stored
 * exactly once.
 */
final class ConsumerGroupScenario {
    static final List<String> STREAMS = List.of("{größe}:in", "{客户}:in");

    /** Group whose raw workers send a plain XACK. */
    static final String PLAIN = "plain";

    /** Group whose raw workers send XACK in a transaction with a result. */
    static final String TRANSACTIONS = "transactions";

    /** Group whose workers use the Java client and also store results. */
    static final String TYPED = "typed";

    /** Field that holds an entry's version or, in a result, the processed entry's version. */
    static final String FIELD = "payload";

    /** Idle time after which workers claim an entry. */
    static final int CLAIM_MILLIS = 500;

    private static final List<String> GROUPS = List.of(PLAIN, TRANSACTIONS, TYPED);

    /** Error codes that are expected while nodes are down. */
    private static final Set<String> TRANSIENT_ERRORS =
            Set.of("CLUSTERDOWN", "TRYAGAIN", "UNKNOWN");

    /** Matches log lines which show that a node's consumer group state is inconsistent. */
    private static final Pattern INCONSISTENCY =
            Pattern.compile(
                    "differs from the groups|groups go on without|changes in those events are"
                            + " skipped|the groups of stream");

    private static final int MAX_PAUSE_MILLIS = 1_000;
    private static final int MAX_DELAY_MILLIS = 150;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int WAIT_TIMEOUT_SECONDS = 90;
    private static final int PAGE = 1_000;

    /** Backlog at which a producer pauses, so that workers on a slow machine can catch up. */
    private static final int MAX_LAG = 25;

    private static final int ROUNDS_PER_OUTAGE = 10;

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final ClusterUnderTest cluster;
    private final Path journal;
    private final DeliveryChecker checker;

    /** Number of entries in each stream. */
    private final Map<String, Long> added = new ConcurrentHashMap<>();

    private ConsumerGroupScenario(ScenarioContext run, ClusterUnderTest cluster)
            throws IOException {
        this.run = run;
        this.random = run.random();
        this.cluster = cluster;
        this.journal = Files.createFile(run.directory().resolve("journal.log"));
        this.checker = new DeliveryChecker(journal);
    }

    /** In each round, kills a node, and kills a worker process before and after the node. */
    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path directory = run.newDirectory("cluster");
        try (ClusterUnderTest cluster =
                new ClusterUnderTest(
                        run, StoreLayout.SMALL, NodeLocation.allocate(directory, run))) {
            cluster.start();
            new ConsumerGroupScenario(run, cluster).run();
            cluster.stopAndVerify();
        }
        DirectoryTreeUtils.delete(directory);
    }

    private void run() throws IOException, InterruptedException {
        allowTrimming();
        createGroups();
        for (String stream : STREAMS) {
            FailoverClient client = cluster.newClient(TIMEOUT_MILLIS);
            SplittableRandom choices = random.split();
            cluster.addLoad(isStopping -> produce(stream, client, choices, isStopping));
        }
        try (ConsumerProcess first = startWorkers("first");
                ConsumerProcess second = startWorkers("second")) {
            List<ConsumerProcess> programs = List.of(first, second);
            for (int round = 1; round <= run.rounds(); round++) {
                awaitProgress(programs);
                killNodesAndWorkers(round, programs);
            }
            awaitProgress(programs);
            cluster.stopLoad();
            awaitDone(programs);
        }
        check();
    }

    /** Trims a stream, because consumer group logs are trimmed only after a store's first trim. */
    private void allowTrimming() throws InterruptedException {
        try (FailoverClient client = cluster.newClient(TIMEOUT_MILLIS)) {
            var _ = callWithRetry(client, "XADD", "trimmed", "*", FIELD, 0);
            var _ = callWithRetry(client, "ETRIM", "trimmed", "ALL");
        }
    }

    private void createGroups() throws InterruptedException {
        try (FailoverClient client = cluster.newClient(TIMEOUT_MILLIS)) {
            for (String stream : STREAMS) {
                for (String group : GROUPS) {
                    var _ =
                            callWithRetry(
                                    client, "XGROUP", "CREATE", stream, group, "0", "MKSTREAM");
                }
            }
        }
    }

    private ConsumerProcess startWorkers(String name) throws IOException {
        List<String> arguments =
                new ArrayList<>(
                        List.of(journal.toString(), Long.toString(random.nextLong()), name));
        cluster.nodes().forEach(node -> arguments.add(NodeLocation.text(node.address())));
        return new ConsumerProcess(
                ConsumerGroupWorkerMain.class, run.newDirectory(name), arguments);
    }

    private void produce(
            String stream,
            FailoverClient client,
            SplittableRandom choices,
            BooleanSupplier isStopping)
            throws InterruptedException {
        try (client) {
            for (long version = 0; !isStopping.getAsBoolean(); version++) {
                RespValue id =
                        callWithRetry(
                                client,
                                "XADD",
                                stream,
                                "IDMP",
                                "producer",
                                version,
                                "*",
                                FIELD,
                                version);
                require(
                        id.toString().endsWith("-" + version),
                        "entry %d of %s has the id %s",
                        version,
                        stream,
                        id);
                added.put(stream, version + 1);
                while (version % MAX_LAG == 0
                        && lags(stream, client)
                        && !isStopping.getAsBoolean()) {
                    TimeUnit.MILLISECONDS.sleep(MAX_PAUSE_MILLIS);
                }
                TimeUnit.MILLISECONDS.sleep(choices.nextInt(MAX_DELAY_MILLIS));
            }
        }
    }

    private boolean lags(String stream, FailoverClient client) throws InterruptedException {
        for (String group : List.of(TRANSACTIONS, TYPED)) {
            if (callWithRetry(client, "XLEN", resultsOf(stream, group))
                            instanceof RespValue.Int results
                    && results.value() + MAX_LAG < addedTo(stream)) {
                return true;
            }
        }
        return false;
    }

    private void killNodesAndWorkers(int round, List<ConsumerProcess> programs)
            throws IOException, InterruptedException {
        List<ClusterNode> nodes = cluster.nodes();
        List<ClusterNode> victims =
                round % ROUNDS_PER_OUTAGE == 0
                        ? nodes
                        : List.of(nodes.get(random.nextInt(nodes.size())));
        pause();
        killOneOf(programs);
        pause();
        for (ClusterNode victim : victims) {
            victim.kill();
        }
        pause();
        killOneOf(programs);
        cluster.start();
        run.log("round %d: killed workers and %s", round, victims);
    }

    private void killOneOf(List<ConsumerProcess> programs)
            throws IOException, InterruptedException {
        programs.get(random.nextInt(programs.size())).restart();
        run.count("kills of workers", 1);
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }

    /** Waits until every group has acknowledged another entry of every stream. */
    private void awaitProgress(List<ConsumerProcess> programs) throws InterruptedException {
        long line = checker.catchUp();
        for (String stream : STREAMS) {
            for (String group : GROUPS) {
                await(
                        programs,
                        () -> checker.hasAcknowledgedAfter(line, stream, group),
                        "%s has acknowledged nothing of %s".formatted(group, stream));
            }
        }
    }

    /** Waits until every node reports that all entries are delivered and none is pending. */
    private void awaitDone(List<ConsumerProcess> programs) throws InterruptedException {
        for (ClusterNode node : cluster.nodes()) {
            for (String stream : STREAMS) {
                await(
                        programs,
                        () -> isDone(node, stream),
                        "%s has work left in %s".formatted(node, stream));
            }
        }
    }

    private void await(List<ConsumerProcess> programs, BooleanSupplier condition, String otherwise)
            throws InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> {
                    requireNoViolation(programs);
                    return condition.getAsBoolean();
                },
                () -> otherwise);
    }

    private void requireNoViolation(List<ConsumerProcess> programs) {
        var _ = checker.catchUp();
        cluster.requireNoViolation();
        try {
            for (ConsumerProcess program : programs) {
                program.requireAlive();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isDone(ClusterNode node, String stream) {
        try (ScenarioConnection connection =
                new ScenarioConnection(node.address(), TIMEOUT_MILLIS)) {
            if (!(connection.call("XINFO", "GROUPS", stream) instanceof RespValue.Array groups)) {
                return false;
            }
            for (RespValue group : groups.elements()) {
                if (group.asDictionary().number("pending") > 0
                        || !group.asDictionary()
                                .text("last-delivered-id")
                                .endsWith("-" + (addedTo(stream) - 1))) {
                    return false;
                }
            }
            return groups.elements().size() == GROUPS.size();
        } catch (IOException _) {
            return false;
        }
    }

    private long addedTo(String stream) {
        return added.getOrDefault(stream, 0L);
    }

    private void check() throws InterruptedException {
        var _ = checker.catchUp();
        cluster.awaitEqualLogs();
        for (String stream : STREAMS) {
            GROUPS.forEach(group -> checker.requireAllDelivered(stream, group, addedTo(stream)));
            for (ClusterNode node : cluster.nodes()) {
                checkResults(node, resultsOf(stream, TRANSACTIONS), addedTo(stream));
                checkResults(node, resultsOf(stream, TYPED), addedTo(stream));
            }
            run.count("entries", addedTo(stream));
        }
        checker.report(run);
        for (ClusterNode node : cluster.nodes()) {
            requireNoInconsistency(node);
        }
    }

    /** Fails unless the node has exactly one result for each of {@code count} entries. */
    private void checkResults(ClusterNode node, String results, long count)
            throws InterruptedException {
        Set<Long> versions = new HashSet<>();
        try (FailoverClient client =
                new FailoverClient(List.of(node.address()), random, TIMEOUT_MILLIS)) {
            String start = "-";
            List<RespValue> page;
            do {
                page =
                        elementsOf(
                                callWithRetry(
                                        client, "XRANGE", results, start, "+", "COUNT", PAGE));
                for (RespValue result : page) {
                    long version = numberIn(result);
                    require(
                            versions.add(version),
                            "%s: %s has a second result for entry %d",
                            node,
                            results,
                            version);
                    start = "(" + elementsOf(result).getFirst();
                }
            } while (!page.isEmpty());
        }
        require(
                versions.size() == count,
                "%s: %s has %d results for %d entries",
                node,
                results,
                versions.size(),
                count);
    }

    /** Fails if the node's log shows that it repaired inconsistent consumer group state. */
    private void requireNoInconsistency(ClusterNode node) {
        try (Stream<String> lines =
                Files.lines(run.directory().resolve("node" + node.index() + ".log"))) {
            requireNoProblems(lines.filter(INCONSISTENCY.asPredicate()).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Retries a command until it succeeds. BUSYGROUP counts as success. */
    private static RespValue callWithRetry(FailoverClient client, Object... words)
            throws InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        while (true) {
            RespValue reply = client.call(words);
            if (reply instanceof RespValue.Failed rejection
                    && !rejection.code().equals("BUSYGROUP")) {
                requireTransient(rejection);
            } else if (reply != null) {
                return reply;
            }
            require(!deadline.isExpired(), "%s did not succeed: %s", List.of(words), reply);
            TimeUnit.MILLISECONDS.sleep(MAX_DELAY_MILLIS);
        }
    }

    static void requireTransient(RespValue.Failed rejection) {
        String code =
                new RespValue.Failed(rejection.message().replaceFirst("^EXECABORT ", "")).code();
        require(TRANSIENT_ERRORS.contains(code), "unexpected refusal: %s", rejection.message());
    }

    /** Returns the stream that holds a group's results for the entries of {@code stream}. */
    static String resultsOf(String stream, String group) {
        return stream + ":" + group;
    }

    static List<RespValue> elementsOf(RespValue value) {
        if (value instanceof RespValue.Array array) {
            return array.elements();
        }
        throw new InvariantViolation("a list was expected, not " + value);
    }

    /** The number in an entry's {@link #FIELD}. */
    static long numberIn(RespValue entry) {
        List<String> fields =
                elementsOf(elementsOf(entry).get(1)).stream().map(Object::toString).toList();
        return Long.parseLong(fields.get(fields.indexOf(FIELD) + 1));
    }
}
