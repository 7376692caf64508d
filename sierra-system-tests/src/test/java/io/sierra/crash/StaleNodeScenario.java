package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireNoProblems;

import io.sierra.crash.ClientReplyHistory.SharedEvent;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Shows that the linearizability check can fail. A node that has missed acknowledged events runs
 * alone. Its plain reads must pass the check, and each kind must violate it after {@code READONLY}.
 */
final class StaleNodeScenario {
    private static final List<LatestRead> PLAIN_READS =
            Stream.of(LatestRead.values()).filter(LatestRead::isPlain).toList();

    private static final int PARTITION = 0;
    private static final int SLOWNESS = 5;
    private static final int READ_TIMEOUT_MILLIS = 60_000;

    /** Makes the reads that need a quorum fail soon. */
    private static final String BOUND_MILLIS = "300";

    private StaleNodeScenario() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        for (int round = 0; round < run.rounds(); round++) {
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = NodeLocation.allocate(directory, run);
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
                ClusterNode stale = cluster.nodes().get(run.random().nextInt(places.size()));
                SharedEvent missed = leaveAloneAndBehind(cluster, stale);
                try (FailoverClient client = cluster.newClient(stale, READ_TIMEOUT_MILLIS)) {
                    checkPlainReads(cluster, client, missed);
                    checkLocalReads(cluster, client, missed);
                }
            }
            run.count("kinds of stale read found", PLAIN_READS.size());
            DirectoryTreeUtils.delete(directory);
        }
    }

    /** Returns an acknowledged event that the node lacks. */
    private static SharedEvent leaveAloneAndBehind(ClusterUnderTest cluster, ClusterNode stale)
            throws IOException, InterruptedException {
        cluster.start();
        cluster.awaitMembers();
        stale.terminate();
        cluster.startLoad(SLOWNESS);
        SharedEvent missed = cluster.awaitShared(PARTITION);
        cluster.stopLoad();
        for (ClusterNode node : cluster.nodes()) {
            if (node.isUp()) {
                node.kill();
            }
        }
        stale.set("SIERRA_CLUSTER_APPEND_TIMEOUT_MS", BOUND_MILLIS);
        stale.launch();
        stale.awaitReady();
        return missed;
    }

    private static void checkPlainReads(
            ClusterUnderTest cluster, FailoverClient client, SharedEvent missed)
            throws InterruptedException {
        ClusterReader reader = cluster.newReader(client);
        for (LatestRead read : PLAIN_READS) {
            var _ = reader.read(read, missed);
        }
        requireNoProblems(cluster.replyHistory().linearizabilityViolations());
    }

    private static void checkLocalReads(
            ClusterUnderTest cluster, FailoverClient client, SharedEvent missed)
            throws InterruptedException {
        ClusterReader reader = cluster.newReader(client);
        var _ = client.callWithRetry(List.of("READONLY"));
        for (LatestRead read : PLAIN_READS) {
            require(reader.read(read, missed), "%s has failed after READONLY", read);
            List<String> violations = cluster.replyHistory().linearizabilityViolations();
            require(
                    violations.stream().anyMatch(text -> text.contains("by " + read + " ")),
                    "the check accepts a stale %s",
                    read);
        }
    }
}
