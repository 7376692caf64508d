package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.StoreUnderTest.Shape;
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
 * Groups of workers while their processes and the nodes are killed. Each entry is given out as new
 * once, none comes after its acknowledgement, and results in transactions exist once.
 */
final class WorkersScenario {
    static final List<String> STREAMS = List.of("{größe}:in", "{客户}:in");

    /** Group whose raw workers send XACK by itself. */
    static final String PLAIN = "plain";

    /** Group whose raw workers send XACK in a transaction with a result. */
    static final String TRANSACTIONS = "transactions";

    /** Group of the Java client's workers, which have results, too. */
    static final String TYPED = "typed";

    /** Field with the version of an entry, or of the entry that a result is for. */
    static final String FIELD = "payload";

    /** Idle time after which workers claim an entry. */
    static final int CLAIM_MILLIS = 500;

    private static final List<String> GROUPS = List.of(PLAIN, TRANSACTIONS, TYPED);

    /** Codes of refusals that a cluster has reason for while nodes are down. */
    private static final Set<String> PASSING = Set.of("CLUSTERDOWN", "TRYAGAIN", "UNKNOWN");

    /** What a node logs when groups go on from other lists than they should have. */
    private static final Pattern DEFECT =
            Pattern.compile(
                    "differs from the groups|groups go on without|changes in those events are"
                            + " skipped|the groups of stream");

    private static final int MAX_PAUSE_MILLIS = 1_000;
    private static final int MAX_REST_MILLIS = 150;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int PATIENCE_SECONDS = 90;
    private static final int PAGE = 1_000;

    /** Entries without a result at which a producer waits, or a slow machine never catches up. */
    private static final int MAX_LAG = 25;

    /** Every so many rounds all nodes are killed. */
    private static final int ROUNDS_OF_OUTAGE = 10;

    private final Run run;
    private final SplittableRandom random;
    private final ClusterUnderTest cluster;
    private final Path journal;
    private final DeliveryChecker checker;

    /** Number of entries in each stream. */
    private final Map<String, Long> added = new ConcurrentHashMap<>();

    private WorkersScenario(Run run, ClusterUnderTest cluster) throws IOException {
        this.run = run;
        this.random = run.random();
        this.cluster = cluster;
        this.journal = Files.createFile(run.directory().resolve("journal.log"));
        this.checker = new DeliveryChecker(journal);
    }

    /** Kills a node in each round, and a program with workers before and after it. */
    static void run(Run run) throws IOException, InterruptedException {
        Path directory = run.newDirectory("cluster");
        try (ClusterUnderTest cluster =
                new ClusterUnderTest(run, Shape.SMALL, ClusterPlace.here(directory, run))) {
            cluster.start();
            new WorkersScenario(run, cluster).run();
            cluster.stopAndVerify();
        }
        Directories.delete(directory);
    }

    private void run() throws IOException, InterruptedException {
        allowTrimming();
        createGroups();
        for (String stream : STREAMS) {
            RoamingClient client = cluster.newClient(TIMEOUT_MILLIS);
            SplittableRandom choices = random.split();
            cluster.addLoad(isStopping -> produce(stream, client, choices, isStopping));
        }
        try (Consumer first = startWorkers("first");
                Consumer second = startWorkers("second")) {
            List<Consumer> programs = List.of(first, second);
            for (int round = 1; round <= run.rounds(); round++) {
                awaitProgress(programs);
                strike(round, programs);
            }
            awaitProgress(programs);
            cluster.stopLoad();
            awaitDone(programs);
        }
        check();
    }

    /** Trims a stream: only a store that has done so trims the logs of groups. */
    private void allowTrimming() throws InterruptedException {
        try (RoamingClient client = cluster.newClient(TIMEOUT_MILLIS)) {
            var _ = insist(client, "XADD", "trimmed", "*", FIELD, 0);
            var _ = insist(client, "ETRIM", "trimmed", "ALL");
        }
    }

    private void createGroups() throws InterruptedException {
        try (RoamingClient client = cluster.newClient(TIMEOUT_MILLIS)) {
            for (String stream : STREAMS) {
                for (String group : GROUPS) {
                    var _ = insist(client, "XGROUP", "CREATE", stream, group, "0", "MKSTREAM");
                }
            }
        }
    }

    private Consumer startWorkers(String name) throws IOException {
        List<String> arguments =
                new ArrayList<>(
                        List.of(journal.toString(), Long.toString(random.nextLong()), name));
        cluster.nodes().forEach(node -> arguments.add(ClusterPlace.text(node.address())));
        return new Consumer(WorkersMain.class, run.newDirectory(name), arguments);
    }

    private void produce(
            String stream,
            RoamingClient client,
            SplittableRandom choices,
            BooleanSupplier isStopping)
            throws InterruptedException {
        try (client) {
            for (long version = 0; !isStopping.getAsBoolean(); version++) {
                RespValue id =
                        insist(
                                client,
                                "XADD",
                                stream,
                                "IDMP",
                                "producer",
                                version,
                                "*",
                                FIELD,
                                version);
                Violation.unless(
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
                TimeUnit.MILLISECONDS.sleep(choices.nextInt(MAX_REST_MILLIS));
            }
        }
    }

    private boolean lags(String stream, RoamingClient client) throws InterruptedException {
        for (String group : List.of(TRANSACTIONS, TYPED)) {
            if (insist(client, "XLEN", resultsOf(stream, group)) instanceof RespValue.Int results
                    && results.value() + MAX_LAG < addedTo(stream)) {
                return true;
            }
        }
        return false;
    }

    private void strike(int round, List<Consumer> programs)
            throws IOException, InterruptedException {
        List<ClusterNode> nodes = cluster.nodes();
        List<ClusterNode> victims =
                round % ROUNDS_OF_OUTAGE == 0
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
        run.say("round %d: killed workers and %s", round, victims);
    }

    private void killOneOf(List<Consumer> programs) throws IOException, InterruptedException {
        programs.get(random.nextInt(programs.size())).restart();
        run.count("kills of workers", 1);
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }

    /** Waits until every group has acknowledged another entry of every stream. */
    private void awaitProgress(List<Consumer> programs) throws InterruptedException {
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

    /** Waits until every node says that all entries are given out, and none is pending. */
    private void awaitDone(List<Consumer> programs) throws InterruptedException {
        for (ClusterNode node : cluster.nodes()) {
            for (String stream : STREAMS) {
                await(
                        programs,
                        () -> isDone(node, stream),
                        "%s has work left in %s".formatted(node, stream));
            }
        }
    }

    private void await(List<Consumer> programs, BooleanSupplier condition, String otherwise)
            throws InterruptedException {
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> {
                    requireNoViolation(programs);
                    return condition.getAsBoolean();
                },
                () -> otherwise);
    }

    private void requireNoViolation(List<Consumer> programs) {
        var _ = checker.catchUp();
        cluster.requireNoViolation();
        try {
            for (Consumer program : programs) {
                program.requireAlive();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isDone(ClusterNode node, String stream) {
        try (Connection connection = new Connection(node.address(), TIMEOUT_MILLIS)) {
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
            requireNoDefect(node);
        }
    }

    /** Requires one result for each of so many entries. */
    private void checkResults(ClusterNode node, String results, long count)
            throws InterruptedException {
        Set<Long> versions = new HashSet<>();
        try (RoamingClient client =
                new RoamingClient(List.of(node.address()), random, TIMEOUT_MILLIS)) {
            String start = "-";
            List<RespValue> page;
            do {
                page = elementsOf(insist(client, "XRANGE", results, start, "+", "COUNT", PAGE));
                for (RespValue result : page) {
                    long version = numberIn(result);
                    Violation.unless(
                            versions.add(version),
                            "%s: %s has a second result for entry %d",
                            node,
                            results,
                            version);
                    start = "(" + elementsOf(result).getFirst();
                }
            } while (!page.isEmpty());
        }
        Violation.unless(
                versions.size() == count,
                "%s: %s has %d results for %d entries",
                node,
                results,
                versions.size(),
                count);
    }

    /** Nodes mend lists that differ from a snapshot, so only their logs tell of it. */
    private void requireNoDefect(ClusterNode node) {
        try (Stream<String> lines =
                Files.lines(run.directory().resolve("node" + node.index() + ".log"))) {
            Violation.ifAny(lines.filter(DEFECT.asPredicate()).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Repeats a command until it is carried out, or has made the group that it is to create. */
    private static RespValue insist(RoamingClient client, Object... words)
            throws InterruptedException {
        Deadline deadline = new Deadline(PATIENCE_SECONDS);
        while (true) {
            RespValue reply = client.call(words);
            if (reply instanceof RespValue.Failed refusal && !refusal.code().equals("BUSYGROUP")) {
                requirePassing(refusal);
            } else if (reply != null) {
                return reply;
            }
            Violation.unless(
                    !deadline.isOver(), "%s is not carried out: %s", List.of(words), reply);
            TimeUnit.MILLISECONDS.sleep(MAX_REST_MILLIS);
        }
    }

    /** Throws unless a refusal is one that passes. */
    static void requirePassing(RespValue.Failed refusal) {
        String code =
                new RespValue.Failed(refusal.message().replaceFirst("^EXECABORT ", "")).code();
        Violation.unless(PASSING.contains(code), "unexpected refusal: %s", refusal.message());
    }

    /** The stream with a group's results for the entries of another. */
    static String resultsOf(String stream, String group) {
        return stream + ":" + group;
    }

    static List<RespValue> elementsOf(RespValue value) {
        if (value instanceof RespValue.Array array) {
            return array.elements();
        }
        throw new Violation("a list was expected, not " + value);
    }

    /** The number in an entry's {@link #FIELD}. */
    static long numberIn(RespValue entry) {
        List<String> fields =
                elementsOf(elementsOf(entry).get(1)).stream().map(Object::toString).toList();
        return Long.parseLong(fields.get(fields.indexOf(FIELD) + 1));
    }
}
