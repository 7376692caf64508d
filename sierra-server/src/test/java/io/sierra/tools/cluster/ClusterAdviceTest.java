package io.sierra.tools.cluster;

import static io.sierra.server.testing.FillableDevice.fillable;
import static io.sierra.tools.cluster.OperatedCluster.DEFAULT_REPLICAS;
import static io.sierra.tools.cluster.OperatedCluster.PARTITIONS;
import static io.sierra.tools.cluster.OperatedCluster.commandIn;
import static io.sierra.tools.cluster.OperatedCluster.find;
import static io.sierra.tools.cluster.OperatedCluster.poll;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the advice of the cluster commands and their errors literally, until the cluster is
 * healthy. When you add advice, add it to this list.
 *
 * <pre>
 * cluster remove
 *   to replace the node, start an empty node             failedNodeOfThree
 *   first start an empty node, and resize                growAndShrink
 *   stop the node when the status reports that           growAndShrink
 *   more than half must be up: start the nodes           fewerReplicas
 *   warning: only 2 of 3 replicas (also resize)          fewerReplicas
 *   no leader with a quorum: start any node that is down replacedDisks
 *   ... first run recover-partitions                     DisasterRecoveryTest.disksLostInTwoZones
 *   not confirmed, superseded: repeat the command        TopologyAgreementTest (no command line)
 *   start all nodes, which must join the cluster once    foundingData
 * cluster resize
 *   not formed yet: start all nodes                      ClusterResizeTest.resize_invalidCount
 *   start node N with --node-count                       growAndShrink
 *   node N is down: start it, or an empty node           growAndShrink
 *   node N cannot join: see the status                   foundingData
 *   stop node N when the status reports that             growAndShrink
 *   single-node server: restart with --node-count        ClusterResizeTest.resize_onStandaloneNode and
 *                                                        standaloneNode_joinedByTwoEmptyNodes
 * cluster status
 *   no longer needed: stop the node, delete the data     growAndShrink
 *   keep the data while a node is down                   growAndShrink
 *   to add the node instead, resize                      growAndShrink
 *   erased data: stop the node and delete its data       fewerReplicas
 *   node.count and replication.factor must match         fewerReplicas
 *   no quorum: start the nodes, or start them empty      replacedDisks
 *   no quorum: restart with the old disks, or recover    replacedDisks
 *   no quorum: repair full disks                         fullDisks
 *   no quorum: no replica reported                       onlyReplica
 *   disk declared lost: restart empty                    replacedDisks
 *   data of no cluster: restart empty, or recover        foundingData
 *   storage settings must match                          ClusterResizeTest.resize_growsAndShrinks
 *   conflicting events: dump, import, restart empty      conflict
 *   corrupt data, accepted gaps                          CorruptionAdviceTest
 *   duplicate index: stop that process                   FencedNodeTest
 *   another cluster: decide which cluster to keep        FencedNodeTest
 *   ... restart the node if it stays fenced              none
 *   set the same password                                StatusCommandTest.status_passwordOnSomeNodes
 *   use --tls                                            StatusCommandTlsTest
 *   clock jump: ERETAIN CLOCK                            TimeRetentionTest
 *   check the network                                    none: names no step
 * cluster recover-partitions
 *   list the node in --lost, or omit it                  replacedDisks
 *   start the lost nodes empty, and watch                replacedDisks
 *   connect to a surviving node                          replacedDisks
 *   blocked: restart node N                              DisasterRecoveryTest.onlyFormerReplicaSurvives
 *   blocked: follow the steps of the status              CorruptionAdviceTest
 *   no response, partition changed: repeat the recovery  none: transient
 * cluster recover
 *   start this node as before, and the others empty      foundingData
 * cluster keys
 *   copy the file, and set cluster.keys                  ClusterKeysCommandTest, JGroupsTransportTest
 * startup of a node
 *   correct node.index                                   fewerReplicas
 *   corrupt state file: delete the file                  growAndShrink
 *   corrupt list of lost disks: copy the file            replacedDisks
 *   corrupt identity: restart empty, or delete the file  foundingData
 * any command
 *   users not loaded: start all nodes of a new cluster   growAndShrink
 *   upgrade the nodes first                              RollingUpgrade (needs an older release)
 * </pre>
 */
@SystemTest
final class ClusterAdviceTest {
    private static final String FEWER_REPLICAS =
            "warning: each partition keeps only 2 of its 3 replicas, so the failure of any node"
                    + " stops appends\n";

    @TempDir Path home;

    private OperatedCluster healthyCluster(int replicas) throws Exception {
        OperatedCluster cluster = new OperatedCluster(home, 3, replicas);
        try {
            cluster.start(3, 0, 1, 2);
            cluster.assertHealthy(0, 1, 2);
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    @Test
    void failedNodeOfThree_isReplacedInsteadOfRemoved() throws Exception {
        try (OperatedCluster cluster = healthyCluster(3)) {
            cluster.stop(2);
            cluster.moveAway(2);

            cluster.startEmptyNodeOf(
                    cluster.awaitOutput(0, "cluster remove 2", 1, "To replace the node"));

            cluster.assertHealthy(0, 1, 2);
        }
    }

    @Test
    @SystemTest
    void growAndShrink() throws Exception {
        try (OperatedCluster cluster = new OperatedCluster(home, 4, 3)) {
            cluster.start(3, 0);
            cluster.awaitOutput(0, "cluster resize 4", 1, "start all of its nodes");
            cluster.awaitStatus(0, 1, "waiting for node 1 and node 2");
            cluster.start(3, 1, 2);
            cluster.assertHealthy(0, 1, 2);

            String advice = cluster.awaitOutput(0, "cluster remove 1", 1, "First start");
            cluster.startEmptyNodeOf(advice);
            cluster.awaitStatus(
                    0,
                    0,
                    "to add node 3 to the cluster instead, run `sierradb " + commandIn(advice));
            assertThat(cluster.run(0, "cluster remove 1").err()).contains("First run `sierradb");
            cluster.succeed(0, commandIn(advice));
            String removing = cluster.succeed(0, "cluster remove 1");
            assertThat(removing).doesNotContain("warning");
            assertThat(cluster.succeed(0, commandIn(removing)))
                    .contains(
                            "node 1: no longer needed, and can be stopped\n  then delete the data");
            cluster.stop(1);
            cluster.moveAway(1);
            cluster.assertHealthy(0, 2, 3);

            deleteCorruptStateFiles(cluster);
            growWhileANodeHasFailed(cluster);

            assertThat(cluster.succeed(0, "cluster resize 3")).contains("stop node 3 when");
            cluster.awaitStatus(0, 0, "node 3: no longer needed, and can be stopped");
            cluster.stop(1);
            assertThat(cluster.awaitStatus(0, 0, "keep its data while node 1 is down"))
                    .doesNotContain("delete", "can be stopped");
            cluster.start(3, 1);
            cluster.awaitStatus(0, 0, "node 3: no longer needed, and can be stopped");
            cluster.stop(3);
            cluster.moveAway(3);
            cluster.assertHealthy(0, 1, 2);
        }
    }

    private static void deleteCorruptStateFiles(OperatedCluster cluster) throws Exception {
        cluster.stop(3);
        for (String name : List.of("size", "resize", "topology")) {
            Path file = cluster.nodes.data(3).resolve("cluster-" + name + ".json");
            Files.writeString(file, "{");
            assertThatThrownBy(() -> cluster.start(4, 3))
                    .hasMessageContaining(file + " is corrupt: delete the file");
            Files.delete(file);
        }
        cluster.start(4, 3);
        cluster.assertHealthy(0, 2, 3);
    }

    private static void growWhileANodeHasFailed(OperatedCluster cluster) throws Exception {
        cluster.stop(3);
        cluster.moveAway(3);
        cluster.awaitStatus(0, 0, "node 3 is down");
        String advice = cluster.succeed(0, "cluster resize 4");
        MatchResult added = find(advice, "start node (\\d) with --node-count (\\d)");
        cluster.start(Integer.parseInt(added.group(2)), Integer.parseInt(added.group(1)));
        assertThat(
                        cluster.awaitStatus(
                                0, 0, "waiting for node 3 to join\n  the resize waits for node 3"))
                .doesNotContain("no longer needed", "has no partitions");
        cluster.startEmptyNodeOf(advice);
        cluster.assertHealthy(0, 1, 2, 3);
    }

    @Test
    @SystemTest
    void fewerReplicas() throws Exception {
        try (OperatedCluster cluster = healthyCluster(DEFAULT_REPLICAS)) {
            cluster.stop(2);
            assertThatThrownBy(() -> cluster.nodes.start(2, 1, 3))
                    .hasMessageContaining("belongs to node 2, not node 1: correct node.index");
            cluster.awaitOutput(
                    0, "cluster remove 1 --dry-run", 1, "Start or replace the nodes that are down");
            cluster.start(4, 2);
            cluster.awaitStatus(0, 0, "node 2 has node.count = 4 and replication.factor = 3");
            cluster.stop(2);
            cluster.start(3, 2);
            cluster.assertHealthy(0, 1, 2);

            assertThat(cluster.succeed(0, "cluster remove 1 --dry-run")).endsWith(FEWER_REPLICAS);
            assertThat(cluster.succeed(0, "cluster resize 2 --dry-run")).endsWith(FEWER_REPLICAS);
            assertThat(cluster.succeed(0, "cluster resize 2")).endsWith(FEWER_REPLICAS);
            String unused = cluster.awaitStatus(0, 0, "to add node 2 to the cluster instead");
            assertThat(cluster.succeed(0, commandIn(unused))).doesNotContain("warning");
            cluster.assertHealthy(0, 1, 2);

            try (RespClient client = cluster.nodes.connect(0)) {
                assertThat(client.call("EAPPEND", "secret", "Told")).doesNotStartWith("-");
                String removing = cluster.succeed(0, "cluster remove 1");
                assertThat(removing).endsWith(FEWER_REPLICAS);
                cluster.succeed(0, commandIn(removing));
                poll(() -> client.call("EERASE", "secret", "-", "+"), it -> !it.startsWith("-"));
            }
            cluster.awaitStatus(0, 0, "leave it running, or stop it and delete its data");
            cluster.stop(1);
            cluster.moveAway(1);
            cluster.assertHealthy(0, 2);
        }
    }

    /** Checks that every node reports all partitions in INFO, the metrics and the status. */
    private static String awaitNoQuorum(OperatedCluster cluster, String advice, int... nodes)
            throws Exception {
        String status = "";
        for (int node : nodes) {
            status =
                    cluster.awaitStatus(
                            node, 1, "\nno quorum: partition 0, 1, 2, 3, 4, 5, 6, 7\n  " + advice);
            assertThat(status)
                    .startsWith("8 of 8 partitions have no ")
                    .doesNotContain("\nno leader:", "restart: ready");
            try (RespClient client = cluster.nodes.connect(node)) {
                assertThat(client.call("INFO", "cluster"))
                        .contains(
                                "cluster_state:incomplete",
                                "cluster_partitions_without_majority:8");
            }
            assertThat(cluster.httpGet(node, "/metrics"))
                    .containsPattern("cluster_partitions_without_majority 8(\\.0)?\n");
        }
        return status;
    }

    @Test
    @SystemTest
    void replacedDisks() throws Exception {
        String replaced = "too many replicas were on disks that have been replaced";
        try (OperatedCluster cluster = healthyCluster(DEFAULT_REPLICAS)) {
            cluster.stop(1, 2);
            assertThat(awaitNoQuorum(cluster, "too many replicas are down", 0))
                    .contains("Start the nodes that are down", "start their nodes with empty data");
            cluster.awaitOutput(0, "cluster remove 2 --dry-run", 1, "Start any node that is down");
            List<Path> disks = List.of(cluster.moveAway(1), cluster.moveAway(2));
            cluster.start(3, 1, 2);

            assertThat(awaitNoQuorum(cluster, replaced, 0, 1, 2))
                    .contains("Restart the replaced nodes with their old disks");
            for (int node = 1; node <= 2; node++) {
                cluster.stop(node);
                cluster.moveAway(node);
                Files.move(disks.get(node - 1), cluster.nodes.data(node));
                cluster.start(3, node);
            }
            cluster.assertHealthy(0, 1, 2);
            cluster.succeed(0, "cluster remove 2 --dry-run");

            cluster.stop(1, 2);
            cluster.moveAway(1);
            Path lostDisk = cluster.moveAway(2);
            cluster.start(3, 1, 2);
            String recover = commandIn(awaitNoQuorum(cluster, replaced, 0)) + " --yes";
            cluster.stop(2);
            cluster.moveAway(2);
            cluster.awaitStatus(0, 1, "\n   2 down");
            cluster.awaitStatus(1, 1, "\n   2 down");
            cluster.awaitOutput(
                    0,
                    recover,
                    1,
                    "node 2 is down or rejected: start the node, or list it in --lost");
            cluster.awaitOutput(
                    0,
                    recover + " --lost 1,2",
                    1,
                    "node 1 is running and cannot be declared lost: omit it");
            String recovered = cluster.succeed(0, recover + " --lost 2");
            assertThat(recovered).contains("start node 2 with an empty data directory");

            Files.move(lostDisk, cluster.nodes.data(2));
            cluster.start(3, 2);
            cluster.awaitStatus(0, 1, "restart that node with an empty data directory");
            cluster.awaitStatus(2, 1, "restart this node with an empty data directory");
            cluster.awaitOutput(2, recover, 1, "connect to a surviving node");
            cluster.replaceDisk(3, 2);
            cluster.succeed(0, commandIn(recovered));
            cluster.assertHealthy(0, 1, 2);

            cluster.stop(0);
            Path file = cluster.nodes.data(0).resolve("cluster-lost.json");
            Files.writeString(file, "{");
            assertThatThrownBy(() -> cluster.start(3, 0))
                    .hasMessageContaining("copy the file from another node");
            Files.copy(cluster.nodes.data(1).resolve(file.getFileName()), file, REPLACE_EXISTING);
            cluster.start(3, 0);
            cluster.assertHealthy(0, 1, 2);
        }
    }

    @Test
    @SystemTest
    void fullDisks() throws Exception {
        AtomicBoolean isFull = new AtomicBoolean();
        try (OperatedCluster cluster = new OperatedCluster(home, 3, DEFAULT_REPLICAS)) {
            cluster.nodes.appendTimeout = Duration.ofSeconds(2);
            cluster.nodes.disk = (node, disk) -> node == 0 ? disk : fillable(disk, isFull);
            cluster.start(3, 0, 1, 2);
            cluster.assertHealthy(0, 1, 2);

            isFull.set(true);
            String payload =
                    new Random(1)
                            .ints(50_000, 'a', 'z')
                            .mapToObj(Character::toString)
                            .collect(joining());
            try (RespClient client = cluster.nodes.connect(0)) {
                for (int id = 0; id < PARTITIONS; id++) {
                    String stream = "large-" + id;
                    String key = cluster.keyOf(0, id);
                    String reply = "";
                    for (int i = 0; i < 500 && !reply.contains("disk full"); i++) {
                        reply =
                                client.call(
                                        "EAPPEND",
                                        stream,
                                        "Filled",
                                        "PAYLOAD",
                                        payload,
                                        "PARTITION_KEY",
                                        key);
                    }
                    assertThat(reply).contains("disk full");
                }
            }
            assertThat(
                            awaitNoQuorum(
                                    cluster,
                                    "too many replicas are down or cannot be written",
                                    0,
                                    1,
                                    2))
                    .contains("repair full or failed disks");
            isFull.set(false);

            cluster.assertHealthy(0, 1, 2);
        }
    }

    @Test
    @SystemTest
    void onlyReplica_isLost() throws Exception {
        try (OperatedCluster cluster = new OperatedCluster(home, 2, 1)) {
            cluster.start(2, 0, 1);
            cluster.succeed(0, "cluster status --watch");
            cluster.stop(0, 1);
            cluster.moveAway(1);
            cluster.start(2, 0);
            cluster.awaitStatus(0, 1, "Start the nodes that are down");
            cluster.start(2, 1);

            String advice = cluster.awaitStatus(1, 1, "`sierradb cluster recover-partitions`");
            assertThat(advice).contains("on a surviving node");
            cluster.succeed(0, commandIn(advice) + " --yes");

            cluster.assertHealthy(0, 1);
        }
    }

    @Test
    @SystemTest
    void foundingData() throws Exception {
        try (OperatedCluster cluster = healthyCluster(DEFAULT_REPLICAS)) {
            cluster.stop(1);
            corruptIdentity(
                    cluster,
                    "If other nodes have their data, restart this node with an empty data"
                            + " directory");
            cluster.moveAway(1);
            cluster.start(3, 1);
            cluster.assertHealthy(0, 1, 2);

            cluster.succeed(0, "backup first");
            cluster.stop(1);
            restoreToNode1(cluster, "first");
            cluster.awaitStatus(
                    0, 1, "belongs to no cluster: move the data away, and restart that");
            assertThat(cluster.succeed(0, "cluster resize 3")).contains("node 1 cannot join");
            cluster.replaceDisk(3, 1);
            cluster.assertHealthy(0, 1, 2);

            cluster.succeed(0, "backup second");
            cluster.stop(0, 1, 2);
            restoreToNode1(cluster, "second");
            String advice =
                    cluster.awaitStatus(1, 1, "To found the cluster from this node instead");
            cluster.stop(1);
            assertThat(
                            cluster.runLocally(
                                            commandIn(advice),
                                            "--yes",
                                            "--dir",
                                            cluster.nodes.data(1).toString())
                                    .out())
                    .contains("start this node as before, and start the other nodes with empty");
            cluster.start(3, 1);
            cluster.awaitOutput(
                    1, "cluster remove 2 --dry-run", 1, "start all nodes, which must join");
            startOthersEmpty(cluster);

            cluster.stop(0, 1, 2);
            corruptIdentity(
                    cluster, "If no other node has survived, run `sierradb cluster recover`");
            recoverNode1(cluster);
            cluster.start(3, 1);
            startOthersEmpty(cluster);

            cluster.stop(0, 1, 2);
            Files.delete(cluster.nodes.data(1).resolve("cluster.json"));
            assertThatThrownBy(() -> cluster.start(3, 1))
                    .hasMessageContaining(
                            "If no other node can start, run `sierradb cluster recover`");
            assertThat(
                            cluster.runLocally("verify", "--dir", cluster.nodes.data(1).toString())
                                    .out())
                    .contains("cluster.json is missing");
            recoverNode1(cluster);
            cluster.start(3, 1);
            startOthersEmpty(cluster);
        }
    }

    private static void corruptIdentity(OperatedCluster cluster, String advice) throws IOException {
        Files.writeString(cluster.nodes.data(1).resolve("cluster.json"), "{");
        assertThatThrownBy(() -> cluster.start(3, 1)).hasMessageContaining(advice);
    }

    private static void recoverNode1(OperatedCluster cluster) {
        String data = cluster.nodes.data(1).toString();
        assertThat(cluster.runLocally("cluster recover", "--yes", "--dir", data).out())
                .contains("it is unknown which copies are outdated", "start this node as before");
    }

    private static void restoreToNode1(OperatedCluster cluster, String backup) throws IOException {
        cluster.moveAway(1);
        CommandLineResult restored =
                cluster.runLocally("restore " + backup, "--dir", cluster.nodes.data(1).toString());
        assertThat(restored.exitCode()).as(restored.err()).isZero();
        cluster.start(3, 1);
    }

    private static void startOthersEmpty(OperatedCluster cluster) throws Exception {
        cluster.moveAway(0);
        cluster.moveAway(2);
        cluster.start(3, 0, 2);
        cluster.assertHealthy(0, 1, 2);
    }

    @Test
    @SystemTest
    void conflict_isDumpedAndImported() throws Exception {
        try (OperatedCluster cluster = healthyCluster(DEFAULT_REPLICAS)) {
            cluster.stop(0, 2);
            List<Path> snapshots = List.of(snapshot(cluster, 0), snapshot(cluster, 2));
            cluster.start(3, 0, 2);
            append(cluster, 1, "Forgotten");
            cluster.stop(0, 1, 2);
            for (int node : List.of(0, 2)) {
                cluster.moveAway(node);
                Files.move(snapshots.get(node / 2), cluster.nodes.data(node));
            }
            cluster.start(3, 0, 2);
            append(cluster, 0, "Continued");
            cluster.start(3, 1);

            String advice = cluster.awaitStatus(0, 0, "1 starting at sequence");
            MatchResult conflict =
                    find(advice, "node 1, partition (\\d+): 1 starting at sequence (\\d+)");
            String dump =
                    commandIn(advice)
                            .replace(" N ", " " + conflict.group(1) + " ")
                            .replace("SEQUENCE", conflict.group(2));
            Path events = home.resolve("events.jsonl");
            Files.writeString(
                    events,
                    cluster.runLocally(dump, "--dir", cluster.nodes.data(1).toString()).out());
            assertThat(advice)
                    .contains(
                            "`sierradb import --ignore-versions`",
                            "restart the node with an empty data");
            assertThat(
                            cluster.runLocally(
                                            "import",
                                            events.toString(),
                                            "--ignore-versions",
                                            "--address",
                                            cluster.nodes.address(0))
                                    .exitCode())
                    .isZero();
            cluster.replaceDisk(3, 1);

            cluster.assertHealthy(0, 1, 2);
            try (RespClient client = cluster.nodes.connect(0)) {
                assertThat(client.call("ESCAN", "order", "-", "+"))
                        .containsSubsequence("Continued", "Forgotten");
            }
        }
    }

    private Path snapshot(OperatedCluster cluster, int node) throws IOException {
        Path data = cluster.nodes.data(node);
        Path copy = home.resolve("snapshot" + node);
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(data.relativize(file)));
            }
        }
        return copy;
    }

    private static void append(OperatedCluster cluster, int node, String name) throws Exception {
        try (RespClient client = cluster.nodes.connect(node)) {
            poll(
                    () -> client.call("EAPPEND", "order", name, "EXPECTED_VERSION", "empty"),
                    reply -> !reply.startsWith("-") || reply.startsWith("-WRONGVER"));
        }
    }
}
