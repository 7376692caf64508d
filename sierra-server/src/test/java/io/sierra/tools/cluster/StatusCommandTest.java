package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.resources.BulkWritePolicy.Decision;
import io.sierra.storage.resources.ReplicaCopyProgress;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code cluster status} against two servers whose fake nodes report a cluster state. */
@IntegrationTest
final class StatusCommandTest {
    private static final String NO_ZONES = "survives the loss of a zone: no, node.zone is not set";

    @TempDir Path home;
    private final ClusterStatusFixture cluster = new ClusterStatusFixture();
    private TestServer seed;
    private TestServer other;

    @BeforeEach
    void start() throws IOException {
        seed = new TestServer();
        other = new TestServer();
        cluster.clientAddresses = List.of(addressOf(seed), addressOf(other), "");
    }

    @AfterEach
    void stop() {
        seed.close();
        other.close();
    }

    private static String addressOf(TestServer server) {
        return "127.0.0.1:" + server.address().getPort();
    }

    private CommandLineResult status(String... options) {
        seed.node.join(cluster.status());
        return CommandLineResult.of(
                home,
                Stream.concat(
                                Stream.of("cluster", "status", "--address", addressOf(seed)),
                                Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Makes the second node report {@code lastIndex} as the end of its logs. */
    private void otherAnswers(long lastIndex) {
        other.node.join(viewOf(1, lastIndex).status());
    }

    private static ClusterStatusFixture viewOf(int nodeIndex, long lastIndex) {
        ClusterStatusFixture view = new ClusterStatusFixture();
        view.nodeIndex = nodeIndex;
        view.lastIndex = lastIndex;
        return view;
    }

    @Test
    void status_healthyCluster_printsSummaryAndExitsWith0() {
        otherAnswers(80);

        CommandLineResult run = status();

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).isEmpty();
        assertThat(run.out().lines().map(line -> line.strip().replaceAll(" +", " ")))
                .containsExactly(
                        "all 6 partitions have a leader",
                        "",
                        "node state since address clients version free GB leads lag",
                        "0 up 2026-01-02T03:04:05Z 127.0.0.1:17090 "
                                + addressOf(seed)
                                + " 1.2.3 120.5 2 0",
                        "1 up 2026-01-02T03:04:05Z 127.0.0.1:17091 "
                                + addressOf(other)
                                + " 1.2.3 120.5 2 114",
                        "2 up 2026-01-02T03:04:05Z 127.0.0.1:17092 - 1.2.3 120.5 2 -",
                        "",
                        NO_ZONES,
                        "",
                        "restart: wait, node 2 does not answer at");
    }

    @Test
    void status_copyOnAnotherNode_showsItsProgressOrObstacle_andExitsWith0() {
        cluster.voters = List.of(0, 2);
        cluster.leaders = cluster.voters;
        ClusterStatusFixture joining = viewOf(1, 40);
        joining.voters = cluster.voters;
        joining.entriesToCopy = 60;
        other.node.join(joining.status());
        assertThat(status().out()).contains("no leader is sending entries");

        other.node.reportCopy(new ReplicaCopyProgress.Reading(2, 84e6, Decision.WAIT));
        assertThat(status().out())
                .contains(
                        "node 1 has 360 log entries to copy: 84.0 MB/s, about 3 min left",
                        "waits for compression or cold storage");

        other.node.reportCopy(new ReplicaCopyProgress.Reading(2, 84e6, Decision.FULL));
        CommandLineResult blocked = status();
        assertThat(blocked.exitCode()).isZero();
        assertThat(blocked.out())
                .contains("cannot finish, because the disk is full: enlarge the volume")
                .doesNotContain("MB/s");
        assertThat(status("--json").out()).contains("copyByNode", "disk_full");
    }

    private void otherClones(CloneProgress progress) {
        cluster.voters = List.of(0, 2);
        cluster.leaders = cluster.voters;
        ClusterStatusFixture joining = viewOf(1, 0);
        joining.voters = cluster.voters;
        joining.entriesToCopy = 100;
        other.node.join(joining.status());
        other.node.reportClone(progress);
    }

    @Test
    void status_runningClone_estimatesItsProgressFromBytes() {
        otherClones(new CloneProgress(500_000_000_000L, 2_000_000_000_000L, 100e6, ""));

        assertThat(status().out())
                .contains(
                        "450 of 600 log entries copied",
                        "node 1 has 150 log entries to copy: 100.0 MB/s, about 1 h 23 min left");
        assertThat(status("--json").out()).contains("running");
    }

    @Test
    void status_cloneWithoutDonor_showsNoProgressOrRate() {
        otherClones(new CloneProgress(0, 0, 0, ""));

        assertThat(status().out())
                .contains(": 0 of 600 log entries copied")
                .doesNotContain("MB/s", "no leader is sending");
    }

    @Test
    void status_stalledClone_keepsItsProgress_andShowsTheObstacle() {
        otherClones(new CloneProgress(1, 2, 100e6, "the clone waits for node 0: no reply"));

        assertThat(status().out())
                .contains("300 of 600 log entries copied", "the clone waits for node 0: no reply")
                .doesNotContain("MB/s");
        assertThat(status("--json").out()).contains("no_progress");
    }

    private static TestServer withPassword() throws IOException {
        return new TestServer(s -> s.access = new AccessControlOptions("secret", null, null, true));
    }

    /** Bypasses the command, which reads the password from the process environment. */
    private ClusterStatusClient clientWith(String password) {
        seed.node.join(cluster.status());
        return new ClusterStatusClient(
                new RemoteServer(
                        HostAndPort.parse(addressOf(seed)),
                        new Credentials(null, password),
                        /* tls= */ null));
    }

    private List<String> reasonAndWarningWith(String password) throws IOException {
        ClusterStatusClient client = clientWith(password);
        List<ClusterStatus> statuses = client.queryAllNodes(client.query().orElseThrow());
        return List.of(
                client.checkOnlineReplicas(statuses, statuses).reason(),
                client.passwordWarning().map(warning -> warning + "\n").orElse(""));
    }

    @Test
    void status_passwordOnSomeNodes_warnsAndReportsAuthError() throws IOException {
        other.close();
        other = withPassword();
        cluster.clientAddresses = List.of(addressOf(seed), addressOf(other), "");
        otherAnswers(99);
        String warning =
                "warning: a password is set on node 1 but not on node 0: set the same"
                        + " access.password on all nodes\n";

        CommandLineResult waited = status("--wait=0");
        assertThat(waited.exitCode()).isEqualTo(1);
        assertThat(waited.out())
                .startsWith(
                        "restart: wait, node 1 rejected the request: NOAUTH the server requires a"
                                + " password: set REDISCLI_AUTH");
        assertThat(waited.err()).isEqualTo(warning);
        assertThat(status().out()).contains(warning);
        assertThat(status("--json").err()).isEqualTo(warning);
        assertThat(reasonAndWarningWith("secret").getFirst()).startsWith("node 2 ");
        assertThat(reasonAndWarningWith("secret").getLast()).isEqualTo(warning);

        seed.close();
        seed = withPassword();
        cluster.clientAddresses = List.of(addressOf(seed), addressOf(other), "");
        assertThat(reasonAndWarningWith("secret").getLast()).isEmpty();
    }

    @Test
    void status_nodeThatCannotBeVerified_getsNoPassword_andIsJudgedByItsHeartbeats()
            throws IOException {
        other.close();
        other = withPassword();
        cluster.clientAddresses = List.of(addressOf(seed), addressOf(other), addressOf(other));
        otherAnswers(100);
        ClusterStatusClient client = clientWith("secret");

        List<ClusterStatus> statuses = client.queryAllNodes(client.query().orElseThrow());

        assertThat(statuses).hasSize(1);
        assertThat(client.checkOnlineReplicas(statuses, statuses)).hasToString("restart: ready");
        assertThat(client.unverifiedNote().orElseThrow())
                .startsWith("note: did not log in to node 1, 2,");
    }

    @Test
    @SystemTest
    void status_duringARollingRestart_stopsReportingLeaderChanges() throws Exception {
        cluster.leaderChanges = 1_000_000;
        assertThat(status().out()).contains("leader keeps changing");

        OperatedCluster.poll(
                () -> {
                    cluster.startMillis[1]++;
                    cluster.startMillis[2]++;
                    return status().out();
                },
                out -> out.startsWith("all 6 partitions") && !out.contains("keeps changing"));
    }

    @Test
    void status_nodesDown_listsAffectedPartitionsAndExitsWith1() {
        cluster.down = Set.of(1, 2);
        cluster.leaderChanges = 1_000_000;

        CommandLineResult run = status();

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out())
                .startsWith("4 of 6 partitions have no leader and reject appends\n")
                .contains("\n   1 down  -  ")
                .doesNotContain("\nno leader: ")
                .contains("\nno quorum: partition 0, 1, 2, 3, 4, 5\n")
                .contains("\nleader keeps changing: partition 0 (1000000 times), 1 (1000000");
    }

    @Test
    void status_leaderDown_listsItsPartitions() {
        cluster.down = Set.of(1);

        assertThat(status().out())
                .contains("\nno leader: partition 1, 4\n")
                .doesNotContain("no quorum");
    }

    @Test
    void status_conflictingEvents_areListed() {
        cluster.conflicts = List.of(new Conflict(3, 18, 20), new Conflict(5, 7, 7));

        CommandLineResult run = status();

        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains("  node 0, partition 3: 2 starting at sequence 18\n")
                .contains("  node 0, partition 5: no conflicting events, only the log differs\n")
                .contains("--for-import` on that node\n");
        assertThat(status("--json").out())
                .contains("\"firstSequence\" : 18", "\"conflictsByNode\"");
    }

    @Test
    void status_underReplicatedPartitions_areListed() {
        cluster.voters = List.of(0, 1);

        CommandLineResult run = status();

        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains("\nfewer than 3 replicas: partition 0, 1, 2, 3, 4, 5\n")
                .doesNotContain("single copy");
    }

    @Test
    void status_partitionsWithOneVoter_warnOfTheSingleCopy() {
        cluster.voters = List.of(0);

        assertThat(status().out()).contains("6 of these acknowledge appends with a single copy");
    }

    @Test
    void status_movingPartitions_showsCopyProgress() {
        cluster.voters = List.of(0, 2);
        cluster.wanted = List.of(0, 1);
        otherAnswers(25);

        assertThat(status().out().lines())
                .startsWith(
                        "all 6 partitions have a leader",
                        "6 partitions are moving to other nodes: 150 of 594 log entries copied",
                        "");
    }

    @Test
    void resizeThatAllNodesWant_isBlamedOnTheMissingZone() {
        cluster.wantedNodes = List.of(2, 2, 2);

        assertThat(
                        ResizeAdvice.obstacles(
                                cluster.status(),
                                ZoneReport.parse("cluster_node_0:state=up,zone=a")))
                .singleElement()
                .asString()
                .startsWith("the resize waits for the zone of node 1:");
    }

    @Test
    void status_mismatchedNodeCount_isReported() {
        cluster.wantedNodes = List.of(3, 5, 3);

        assertThat(status().out())
                .contains(
                        "\n"
                                + "node 1 has node.count = 5 and replication.factor = 3: partitions"
                                + " move only when these settings match on all nodes\n");
    }

    @Test
    void status_partitionMovesAwaitNodes_listsMissingNodes() {
        cluster.wantedNodes = List.of(5, 5, 5);

        assertThat(status().out())
                .contains("\npartition moves are waiting for node 3, 4 to join\n")
                .doesNotContain("node.count");
    }

    @Test
    void status_nodeWithOlderVersion_isReported() {
        cluster.protocols = List.of(14, 13, 13);
        assertThat(status().out())
                .contains(
                        "\n"
                            + "node 1, 2 has version 1.2.3 (protocol 13) and node 0 has 1.2.3"
                            + " (protocol 14): unavailable until all nodes are upgraded: the new"
                            + " features of 1.2.3 (protocol 14)\n");
    }

    @Test
    void status_clockSkew_isReported() {
        cluster.clocksAhead = List.of(0L, -90_500L, 0L);

        assertThat(status().out())
                .contains("\nthe clock of node 1 is 90.5 seconds behind the other nodes\n");
    }

    @Test
    void status_incompatibleNode_isReportedWithMismatchedSetting() {
        cluster.rejections = List.of("", "its segment.size_bytes is 1048576 and not 268435456", "");

        CommandLineResult run = status();

        assertThat(run.out())
                .contains(
                        "\n"
                                + "node 1 is incompatible with node 0: its segment.size_bytes is"
                                + " 1048576 and not 268435456\n");
        assertThat(run.exitCode()).isEqualTo(1);
    }

    @Test
    void status_unusedNode_isReportedAsSafeToStop() {
        cluster.nodeCount = 2;
        cluster.wantedNodes = List.of(2, 2, 3);
        cluster.voters = List.of(0, 1);
        cluster.wanted = List.of(0, 1);

        assertThat(status().out()).contains("\nnode 2: no longer needed, and can be stopped\n");
    }

    @Test
    void status_unusedNode_isKeptUnlessEveryViewIsHealthy() {
        cluster.nodeCount = 2;
        cluster.wantedNodes = List.of(2, 2, 2);
        cluster.voters = List.of(0, 1);
        cluster.wanted = List.of(0, 1);
        cluster.leaders = List.of(0, 1);
        otherAnswers(100); // still lists node 2 as a voter
        assertThat(status().out())
                .contains("\nnode 2: has no partitions, but keep its data while node 1 reports")
                .doesNotContain("delete");

        cluster.leaders = List.of(0, -1);
        assertThat(status().out()).contains("keep its data while a partition has no leader");

        cluster.rejections = List.of("the process at 127.0.0.1:17093 is node 0", "", "");
        assertThat(status().out())
                .startsWith("this node is fenced")
                .doesNotContain("node 2:", "delete", "no quorum")
                .endsWith("restart: wait, node 0 is fenced\n");
    }

    @Test
    @SystemTest
    void status_watch_endsWhenPartitionMovesComplete() throws Exception {
        cluster.clientAddresses = List.of(addressOf(seed), "", "");
        cluster.voters = List.of(0, 1);
        CompletableFuture<CommandLineResult> run =
                CompletableFuture.supplyAsync(() -> status("--watch"));
        assertThatThrownBy(() -> run.get(1_500, TimeUnit.MILLISECONDS))
                .isInstanceOf(TimeoutException.class);

        cluster.voters = List.of(0, 1, 2);
        seed.node.join(cluster.status());

        CommandLineResult ended = run.get(10, TimeUnit.SECONDS);
        assertThat(ended.exitCode()).isZero();
        assertThat(ended.out())
                .contains("6 partitions are moving")
                .endsWith(" -\n\n" + NO_ZONES + "\n\nrestart: wait, node 1 does not answer at \n");
    }

    @Test
    @SystemTest
    void status_wait_endsWhenTheNextNodeMayBeRestarted() throws Exception {
        try (TestServer third = new TestServer()) {
            cluster.clientAddresses = List.of(addressOf(seed), addressOf(other), addressOf(third));
            otherAnswers(100);
            third.node.join(viewOf(2, 40).status());
            assertThat(status("--wait=0"))
                    .isEqualTo(new CommandLineResult(1, "restart: wait, node 2 lags\n", ""));
            CompletableFuture<CommandLineResult> run =
                    CompletableFuture.supplyAsync(() -> status("--wait", "60"));
            third.node.join(viewOf(2, 100).status());

            assertThat(run.get(30, TimeUnit.SECONDS).exitCode()).isZero();
            assertThat(run.get().out()).endsWith("restart: ready\n");
            assertThat(status().out()).endsWith(" 0\n\n" + NO_ZONES + "\n\nrestart: ready\n");
        }
    }

    @Test
    void status_wait_failsImmediatelyIfRestartCanNeverBeSafe() {
        cluster.copies = 2;
        assertThat(status("--wait").out())
                .isEqualTo(
                        "restart: interrupts, with fewer than 3 replicas, partitions reject appends"
                                + " while a node is down\n");
        assertThat(status("--wait", "--json").exitCode()).isEqualTo(2);
        assertThat(status("--wait=-1").err()).contains("--wait must be 0 seconds or more, not -1");
        assertThat(
                        CommandLineResult.of(
                                home, "cluster", "status", "--wait", "--address", addressOf(other)))
                .isEqualTo(
                        new CommandLineResult(
                                1,
                                "restart: interrupts, the server at %s is not part of a cluster: node.count is 1\n"
                                        .formatted(addressOf(other)),
                                ""));
    }

    @Test
    void status_clusterNotFormed_listsAwaitedNodes() {
        cluster.waitsFor = List.of(1, 2);

        CommandLineResult run = status();

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out())
                .startsWith("the cluster has not formed yet: waiting for node 1 and node 2\n");
    }

    @Test
    void status_json_containsAllFields() throws IOException {
        otherAnswers(99);

        CommandLineResult run = status("--json");

        JsonNode json = JsonMapper.builder().build().readTree(run.out());
        assertThat(run.exitCode()).isZero();
        assertThat(json.get("nodes").get(1).get("isUp").booleanValue()).isTrue();
        assertThat(json.get("partitions").get(4).get("leader").intValue()).isEqualTo(1);
        assertThat(json.get("partitions").get(4).get("quorum").textValue()).isEqualTo("present");
        assertThat(json.get("lagByNode")).hasToString("{\"0\":0,\"1\":0}");
        assertThat(json.fieldNames())
                .toIterable()
                .containsExactlyInAnyOrder(
                        "nodeIndex",
                        "nodeCount",
                        "replicationFactor",
                        "waitsFor",
                        "nodes",
                        "partitions",
                        "lagByNode",
                        "conflictsByNode",
                        "nodesByZone",
                        "survivesZoneLoss",
                        "cells",
                        "restore",
                        "restart",
                        "restartReason");
    }

    @Test
    void status_standaloneServer_exitsWith0() {
        assertThat(CommandLineResult.of(home, "cluster", "status", "--address", addressOf(seed)))
                .isEqualTo(
                        new CommandLineResult(
                                0,
                                "the server at %s is not part of a cluster: node.count is 1\n"
                                        .formatted(addressOf(seed)),
                                ""));
    }

    @Test
    void status_noServer_exitsWith1() throws IOException {
        String address;
        try (ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = "127.0.0.1:" + closed.getLocalPort();
            Thread.ofVirtual()
                    .start(() -> {
                        try {
                            closed.accept().close();
                        } catch (IOException _) {
                            // The test has ended.
                        }
                    });

            CommandLineResult run =
                    CommandLineResult.of(home, "cluster", "status", "--address", address);

            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.err())
                    .startsWith("sierradb: no SierraDB server at " + address + ": ")
                    .hasLineCount(1);
        }
    }
}
