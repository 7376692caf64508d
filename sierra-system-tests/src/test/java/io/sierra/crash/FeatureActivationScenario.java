package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.ReleaseBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Tests the first erasure, trim and long stream id in a cluster that mixes releases. No such record
 * may be stored until every node has confirmed that it can read the record.
 */
final class FeatureActivationScenario implements AutoCloseable {
    /** A release that supports neither erasures nor long stream ids. */
    private static final String WITHOUT_FEATURES = "01e81964";

    /** A release that supports erasures and long ids, but stores them without asking its peers. */
    private static final String WITHOUT_PROPOSALS = "f8244ad8";

    /** Release 0.2.0, which trims, but its tombstones record no time. */
    private static final String WITHOUT_TRIM_TIMES = "6e0bf516";

    /** Release 0.4.0, which has deadlines but stores no agreement on the protocol version. */
    private static final String WITHOUT_AGREEMENT = "44fe331c";

    /** Enough streams for each node to lead some of them. */
    private static final int STREAMS = 24;

    private static final int WAIT_TIMEOUT_SECONDS = 90;
    private static final String LONG_ID = "客户".repeat(20);

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;

    private FeatureActivationScenario(ScenarioContext run, Path release) throws IOException {
        this.run = run;
        this.cluster =
                new ClusterUnderTest(
                        run,
                        StoreLayout.SMALL,
                        NodeLocation.allocate(run.newDirectory("cluster"), run));
        cluster.nodes().forEach(node -> node.use(release));
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path withoutProposals = ReleaseBuilder.build(run.home(), WITHOUT_PROPOSALS);
        Path withoutTrimTimes = ReleaseBuilder.build(run.home(), WITHOUT_TRIM_TIMES);
        try (FeatureActivationScenario scenario =
                new FeatureActivationScenario(run, withoutProposals)) {
            scenario.withReleaseWithoutExpiry(withoutProposals, withoutTrimTimes);
        }
        Path withoutFeatures = ReleaseBuilder.build(run.home(), WITHOUT_FEATURES);
        try (FeatureActivationScenario scenario =
                new FeatureActivationScenario(run, withoutFeatures)) {
            scenario.withReleaseWithoutFeatures(withoutFeatures);
        }
        try (FeatureActivationScenario scenario =
                new FeatureActivationScenario(run, withoutProposals)) {
            scenario.withReleaseWithoutProposals(withoutProposals);
        }
        try (FeatureActivationScenario scenario =
                new FeatureActivationScenario(run, withoutFeatures)) {
            scenario.afterPrematureTombstone(withoutProposals);
        }
    }

    private void withReleaseWithoutFeatures(Path release) throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        ClusterNode last = cluster.nodes().getLast();
        begin();
        restart(first, run.home());
        requireRejections(first, "until node 1, which has version 0.1.0 (protocol 2), is upgraded");
        requireText(call(first, "EERASED"), "EERASED cannot be used until node 1");
        requireText(
                first.server().log(), "node 1 runs version 0.1.0 (protocol 2), and this node runs");
        for (ClusterNode node : cluster.nodes()) {
            List<String> log = node.server().log();
            require(
                    log.stream().noneMatch(line -> line.startsWith("\tat ")),
                    "%s has logged a stack trace:\n  %s",
                    node,
                    String.join("\n  ", log));
        }
        for (ClusterNode node : cluster.nodes().subList(1, last.index())) {
            restart(node, run.home());
        }
        stop(last);
        requireRejections(first, "until node %d, which has version".formatted(last.index()));
        first.terminate();
        first.launch();
        first.awaitReady();
        requireRejectionsWhileDown(last, first);
        requireFeature("erasures", false);

        last.use(run.home());
        startAll();
        erase(first, 0);
        requireFeature("erasures", true);
        stop(last);
        erase(first, 1);
        last.use(release);
        last.launch();
        require(!last.server().awaitReady(), "the old program opens a store that has erased");
        run.log("%s: nothing new is stored until all nodes have confirmed it", WITHOUT_FEATURES);
    }

    private void withReleaseWithoutProposals(Path release)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        ClusterNode last = cluster.nodes().getLast();
        begin();
        restart(first, run.home());
        stop(last);
        requireRejectionsWhileDown(last, first);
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
        run.log("%s: confirms the features, and erasure works with a node down", WITHOUT_PROPOSALS);
    }

    private void withReleaseWithoutExpiry(Path release, Path previous)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        ClusterNode last = cluster.nodes().getLast();
        begin();
        for (ClusterNode node : cluster.nodes().subList(0, last.index())) {
            restart(node, run.home());
        }
        String rejection = "until node %d, which has version".formatted(last.index());
        for (int i = 0; i < STREAMS; i++) {
            requireText(call(first, "ETRIM", stream(i), "ALL"), rejection);
            requireText(awaitSuccess(last, "EAPPEND", stream(i), "Moved"), "stream_version");
        }
        requireText(call(first, "ERETAIN", "größe-*", "EVENTS", 1), rejection);
        requireFeature("expired", false);

        restart(last, previous);
        requireText(awaitSuccess(first, "ETRIM", stream(0), "KEEP", 1), "first_version");
        requireFeature("expired", true);
        deleteThroughBothReleases(first, last);
        setDeadlinesAfterUpgrade(first, last);
        ClusterNode upgraded = cluster.nodes().get(1);
        stop(upgraded);
        upgraded.use(release);
        upgraded.launch();
        require(!upgraded.server().awaitReady(), "the old program opens a store that has trimmed");
        run.log("%s: takes part until the first trim", WITHOUT_PROPOSALS);
    }

    /** A node that is down counts as upgraded only if it has confirmed the upgrade. */
    private void setDeadlinesAfterUpgrade(ClusterNode current, ClusterNode old)
            throws IOException, InterruptedException {
        restartWhileDown(current, old);
        requireText(call(current, "ELATER", "+1h", stream(0), "Due"), "until node " + old.index());

        old.use(ReleaseBuilder.build(run.home(), WITHOUT_AGREEMENT));
        startAll();
        for (int i = 0; i < STREAMS; i++) {
            requireText(
                    awaitSuccess(i % 2 == 0 ? current : old, "ELATER", "+1h", stream(i), "Due"),
                    "due");
        }
        restartWhileDown(current, old);
        requireText(awaitSuccess(current, "ELATER", "+1h", stream(0), "Due"), "due");
        startAll();
        run.log("%s: sets deadlines together with this version", WITHOUT_AGREEMENT);
    }

    private void restartWhileDown(ClusterNode node, ClusterNode down)
            throws IOException, InterruptedException {
        stop(down);
        node.terminate();
        node.launch();
        node.awaitReady();
        awaitCurrentView(node);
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
                require(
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
        run.log("%s: trims and erases together with this version", WITHOUT_TRIM_TIMES);
    }

    /** Follows the manual's recovery for old nodes that stored a tombstone as a plain event. */
    private void afterPrematureTombstone(Path release) throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        begin();
        restart(first, release);
        int stream = 0;
        // The node rejects the erasure for partitions that it leads. For other partitions, the
        // reply may be lost when the old nodes are excluded.
        while (call(first, "EERASE", stream(stream), "-", "+").toString().contains("INVALIDARG")) {
            require(++stream < STREAMS, "%s accepted no erasure", WITHOUT_PROPOSALS);
        }
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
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
        run.log("all nodes apply a tombstone that %s stored too early", WITHOUT_PROPOSALS);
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
            awaitCurrentView(node);
        }
    }

    private void stop(ClusterNode node) throws IOException, InterruptedException {
        node.terminate();
        awaitCurrentView(cluster.nodes().getFirst());
    }

    /** Waits until a node knows which nodes are up, and every partition has a live leader. */
    private void awaitCurrentView(ClusterNode asked) throws InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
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

    private void requireRejectionsWhileDown(ClusterNode down, ClusterNode asked)
            throws InterruptedException {
        awaitCurrentView(asked);
        requireRejections(asked, "until node %d, which is down".formatted(down.index()));
    }

    /** Expects erasures and long stream ids to be rejected, whichever node leads. */
    private static void requireRejections(ClusterNode asked, String text) {
        for (int i = 0; i < STREAMS; i++) {
            requireText(call(asked, "EERASE", stream(i), "-", "+"), text);
            requireText(call(asked, "EAPPEND", LONG_ID + i, "Registered"), text);
        }
    }

    private void requireFeature(String feature, boolean isExpected) throws IOException {
        for (ClusterNode node : cluster.nodes()) {
            String meta = Files.readString(node.data().resolve("meta.json"));
            require(meta.contains(feature) == isExpected, "%s: meta.json is %s", node, meta);
        }
    }

    private void erase(ClusterNode node, int stream) throws InterruptedException {
        awaitCurrentView(node);
        requireText(awaitSuccess(node, "EERASE", stream(stream), "-", "+"), "first_version");
        requireErased(node, stream);
    }

    private static void requireErased(ClusterNode node, int stream) throws InterruptedException {
        requireText(awaitSuccess(node, "ESCAN", stream(stream), 0, 0), "$erased");
    }

    private static void requireText(Object output, String text) {
        require(output.toString().contains(text), "expected \"%s\" in %s", text, output);
    }

    /** Retries a command until it succeeds, because a busy node may confirm a feature late. */
    private static RespValue awaitSuccess(ClusterNode node, Object... words)
            throws InterruptedException {
        RespValue[] reply = new RespValue[1];
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> {
                    reply[0] = call(node, words);
                    return !(reply[0] instanceof RespValue.Failed);
                },
                () -> "%s answers %s with %s".formatted(node, List.of(words), reply[0]));
        return reply[0];
    }

    private static RespValue call(ClusterNode node, Object... words) {
        try (ScenarioConnection connection = new ScenarioConnection(node.address())) {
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
