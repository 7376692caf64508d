package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.crash.StoreUnderTest.Shape;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The first erasure, trim and long stream id of a cluster in which released programs take part.
 * None may be stored before each node has confirmed that it can read it.
 */
final class FirstRecordScenario implements AutoCloseable {
    /** Release that knows neither kind of record. */
    private static final String WITHOUT_FEATURES = "01e81964";

    /** Release that knows both, and stores them without asking the other nodes. */
    private static final String WITHOUT_PROPOSALS = "f8244ad8";

    /** The previous release, 0.2.0. It trims, but its tombstones record no time. */
    private static final String WITHOUT_TRIM_TIMES = "6e0bf516";

    /** Enough streams for each node to lead some of them. */
    private static final int STREAMS = 24;

    private static final int PATIENCE_SECONDS = 90;
    private static final String LONG_ID = "客户".repeat(20);

    private final Run run;
    private final ClusterUnderTest cluster;

    private FirstRecordScenario(Run run, Path release) throws IOException {
        this.run = run;
        this.cluster =
                new ClusterUnderTest(
                        run, Shape.SMALL, ClusterPlace.here(run.newDirectory("cluster"), run));
        cluster.nodes().forEach(node -> node.use(release));
    }

    static void run(Run run) throws IOException, InterruptedException {
        Path withoutFeatures = Release.build(run.home(), WITHOUT_FEATURES);
        Path withoutProposals = Release.build(run.home(), WITHOUT_PROPOSALS);
        Path withoutTrimTimes = Release.build(run.home(), WITHOUT_TRIM_TIMES);
        try (FirstRecordScenario scenario = new FirstRecordScenario(run, withoutFeatures)) {
            scenario.besideReleaseWithoutFeatures(withoutFeatures);
        }
        try (FirstRecordScenario scenario = new FirstRecordScenario(run, withoutProposals)) {
            scenario.besideReleaseWithoutProposals(withoutProposals);
        }
        try (FirstRecordScenario scenario = new FirstRecordScenario(run, withoutFeatures)) {
            scenario.afterAnOrderThatCameTooEarly(withoutProposals);
        }
        try (FirstRecordScenario scenario = new FirstRecordScenario(run, withoutProposals)) {
            scenario.besideReleaseWithoutExpiry(withoutProposals, withoutTrimTimes);
        }
    }

    private void besideReleaseWithoutFeatures(Path release)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        ClusterNode last = cluster.nodes().getLast();
        begin();
        restart(first, run.home());
        requireRefusals(first, "until node 1, which has version 0.1.0 (protocol 2), is upgraded");
        requireText(call(first, "EERASED"), "EERASED cannot be used until node 1");
        requireText(
                first.server().log(), "node 1 runs version 0.1.0 (protocol 2), and this node runs");
        for (ClusterNode node : cluster.nodes()) {
            List<String> log = node.server().log();
            Violation.unless(
                    log.stream().noneMatch(line -> line.startsWith("\tat ")),
                    "%s has logged a stack trace:\n  %s",
                    node,
                    String.join("\n  ", log));
        }
        for (ClusterNode node : cluster.nodes().subList(1, last.index())) {
            restart(node, run.home());
        }
        stop(last);
        requireRefusals(first, "until node %d, which has version".formatted(last.index()));
        first.terminate();
        first.launch();
        first.awaitReady();
        requireRefusalsWithout(last, first);
        requireFeature("erasures", false);

        last.use(run.home());
        startAll();
        erase(first, 0);
        requireFeature("erasures", true);
        stop(last);
        erase(first, 1);
        last.use(release);
        last.launch();
        Violation.unless(
                !last.server().awaitReady(), "the old program opens a store that has erased");
        run.say("%s: nothing new is stored until all nodes have confirmed it", WITHOUT_FEATURES);
    }

    private void besideReleaseWithoutProposals(Path release)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        ClusterNode last = cluster.nodes().getLast();
        begin();
        restart(first, run.home());
        stop(last);
        requireRefusalsWithout(last, first);
        startAll();
        requireText(awaitSuccess(first, "EAPPEND", LONG_ID, "Registered"), "stream_version");
        requireFeature("long_ids", true);

        restart(first, release);
        erase(first, 0);
        stop(last);
        first.terminate();
        first.use(run.home());
        first.launch();
        first.awaitReady();
        erase(first, 1);
        run.say("%s: confirms, and erases on while a node is down", WITHOUT_PROPOSALS);
    }

    private void besideReleaseWithoutExpiry(Path release, Path previous)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        ClusterNode last = cluster.nodes().getLast();
        begin();
        for (ClusterNode node : cluster.nodes().subList(0, last.index())) {
            restart(node, run.home());
        }
        String refusal = "until node %d, which has version".formatted(last.index());
        for (int i = 0; i < STREAMS; i++) {
            requireText(call(first, "ETRIM", stream(i), "ALL"), refusal);
            requireText(awaitSuccess(last, "EAPPEND", stream(i), "Moved"), "stream_version");
        }
        requireText(call(first, "ERETAIN", "größe-*", "EVENTS", 1), refusal);
        requireFeature("expired", false);

        restart(last, previous);
        requireText(awaitSuccess(first, "ETRIM", stream(0), "KEEP", 1), "first_version");
        requireFeature("expired", true);
        deleteThroughBothReleases(first, last);
        ClusterNode upgraded = cluster.nodes().get(1);
        stop(upgraded);
        upgraded.use(release);
        upgraded.launch();
        Violation.unless(
                !upgraded.server().awaitReady(), "the old program opens a store that has trimmed");
        run.say("%s: takes part until the first order to trim", WITHOUT_PROPOSALS);
    }

    /** Each release reads the tombstones and policies of the other, whichever node leads. */
    private void deleteThroughBothReleases(ClusterNode current, ClusterNode previous)
            throws InterruptedException {
        var _ = awaitSuccess(current, "ERETAIN", "days-*", "DAYS", 1);
        var _ = awaitSuccess(previous, "ERETAIN", "events-*", "EVENTS", 1);
        for (int i = 0; i < STREAMS; i++) {
            String stream = "device-" + i;
            ClusterNode writer = i % 2 == 0 ? current : previous;
            for (int millis : new int[] {1000, 5000, 3000, 6000}) {
                var _ = awaitSuccess(writer, "EAPPEND", stream, "Measured", "TIMESTAMP", millis);
            }
            var _ = awaitSuccess(writer, "XTRIM", stream, "MINID", "5000-2");
            var _ = awaitSuccess(writer, "EERASE", stream, 3, 3);
            var _ = awaitSuccess(current, "XTRIM", stream, "MINID", "5000-2");
            requireText(awaitSuccess(current, "XREAD", "STREAMS", stream, "5000-1"), "3000-2");
            for (ClusterNode reader : List.of(current, previous)) {
                String entries = awaitSuccess(reader, "XRANGE", stream, "-", "+").toString();
                Violation.unless(
                        entries.contains("3000-2")
                                && entries.contains("erased")
                                && !entries.contains("5000-1"),
                        "%s reads %s as %s",
                        reader,
                        stream,
                        entries);
            }
        }
        requireText(awaitSuccess(current, "ERETAIN"), "events-*");
        requireText(awaitSuccess(previous, "ERETAIN"), "days-*");
        run.say("%s: trims and erases beside this version", WITHOUT_TRIM_TIMES);
    }

    /** Follows the manual's way out: the old nodes have stored the order as any other event. */
    private void afterAnOrderThatCameTooEarly(Path release)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        begin();
        restart(first, release);
        int stream = 0;
        // It refuses where it leads itself. Elsewhere the answer may be lost with the other nodes.
        while (call(first, "EERASE", stream(stream), "-", "+").toString().contains("INVALIDARG")) {
            Violation.unless(++stream < STREAMS, "%s has taken no order", WITHOUT_PROPOSALS);
        }
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> first.server().log().toString().contains("cannot take part"),
                () -> "no node was shut out");

        for (ClusterNode node : cluster.nodes().reversed()) {
            node.terminate();
            node.use(run.home());
            cluster.start();
        }
        startAll();
        for (ClusterNode node : cluster.nodes()) {
            requireText(awaitSuccess(node, "EAPPEND", stream(stream), "Moved"), "stream_version");
            requireErased(node, stream);
        }
        run.say("an order that %s has taken too early is followed by all nodes", WITHOUT_PROPOSALS);
    }

    private void begin() throws IOException, InterruptedException {
        startAll();
        for (int i = 0; i < STREAMS; i++) {
            var _ = awaitSuccess(cluster.nodes().getFirst(), "EAPPEND", stream(i), "Registered");
        }
    }

    private static String stream(int number) {
        return "größe-" + number;
    }

    private void restart(ClusterNode node, Path program) throws IOException, InterruptedException {
        node.terminate();
        node.use(program);
        startAll();
    }

    private void startAll() throws IOException, InterruptedException {
        cluster.start();
        cluster.awaitMembers();
        cluster.awaitCaughtUp();
        for (ClusterNode node : cluster.nodes()) {
            awaitOthers(node);
        }
    }

    private void stop(ClusterNode node) throws IOException, InterruptedException {
        node.terminate();
        awaitOthers(cluster.nodes().getFirst());
    }

    /** Waits until a node knows which nodes are up, and has leaders among them. */
    private void awaitOthers(ClusterNode asked) throws InterruptedException {
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> {
                    ClusterStatus status = cluster.status(asked);
                    return status != null
                            && status.nodes().stream()
                                    .allMatch(node -> node.isUp() == isUp(node.index()))
                            && status.partitions().stream()
                                    .allMatch(p -> p.leader() >= 0 && isUp(p.leader()));
                },
                () -> asked + " does not know which nodes are up");
    }

    private boolean isUp(int node) {
        return cluster.nodes().get(node).isUp();
    }

    private void requireRefusalsWithout(ClusterNode down, ClusterNode asked)
            throws InterruptedException {
        awaitOthers(asked);
        requireRefusals(asked, "until node %d, which is down".formatted(down.index()));
    }

    /** Tries both kinds of records, whichever node leads. */
    private static void requireRefusals(ClusterNode asked, String text) {
        for (int i = 0; i < STREAMS; i++) {
            requireText(call(asked, "EERASE", stream(i), "-", "+"), text);
            requireText(call(asked, "EAPPEND", LONG_ID + i, "Registered"), text);
        }
    }

    private void requireFeature(String feature, boolean isExpected) throws IOException {
        for (ClusterNode node : cluster.nodes()) {
            String meta = Files.readString(node.data().resolve("meta.json"));
            Violation.unless(
                    meta.contains(feature) == isExpected, "%s: meta.json is %s", node, meta);
        }
    }

    private void erase(ClusterNode node, int stream) throws InterruptedException {
        awaitOthers(node);
        requireText(awaitSuccess(node, "EERASE", stream(stream), "-", "+"), "first_version");
        requireErased(node, stream);
    }

    private static void requireErased(ClusterNode node, int stream) throws InterruptedException {
        requireText(awaitSuccess(node, "ESCAN", stream(stream), 0, 0), "$erased");
    }

    private static void requireText(Object said, String text) {
        Violation.unless(said.toString().contains(text), "expected \"%s\" in %s", text, said);
    }

    /** Calls until there is no error: a busy node may be late with its confirmation. */
    private static RespValue awaitSuccess(ClusterNode node, Object... words)
            throws InterruptedException {
        RespValue[] reply = new RespValue[1];
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> {
                    reply[0] = call(node, words);
                    return !(reply[0] instanceof RespValue.Failed);
                },
                () -> "%s answers %s with %s".formatted(node, List.of(words), reply[0]));
        return reply[0];
    }

    private static RespValue call(ClusterNode node, Object... words) {
        try (Connection connection = new Connection(node.address())) {
            return connection.call(words);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
