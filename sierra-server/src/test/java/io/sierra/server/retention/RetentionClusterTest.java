package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
class RetentionClusterTest {
    private static final int NODES = 3;
    private static final int STREAMS = 12;

    private static RealCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new RealCluster(directory, NODES, /* replicas= */ NODES);
        cluster.startAll();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static int leaderOf(String stream) {
        Node node = cluster.node(0);
        return Objects.requireNonNull(node.cluster())
                .status()
                .partitions()
                .get(RetentionTestClient.partitionOf(stream, node))
                .leader();
    }

    @Test
    void countPolicy_isEnforcedByEachLeader_alsoAfterFailover() throws Exception {
        try (RetentionTestClient first = new RetentionTestClient(cluster.connect(0));
                RetentionTestClient second = new RetentionTestClient(cluster.connect(1))) {
            first.ok("ERETAIN größe-* EVENTS 8");
            for (int i = 0; i < STREAMS; i++) {
                second.append("größe-" + i, 16);
            }
            for (int i = 0; i < STREAMS; i++) {
                first.awaitFirst("größe-" + i, 8);
            }
            await(
                    "all nodes have counted",
                    () ->
                            second.ok("ERETAIN").elements().stream()
                                    .anyMatch(rule -> rule.get("gone").number() >= 8 * STREAMS));

            cluster.stop(2);
            for (int i = 0; i < STREAMS; i++) {
                second.append("größe-" + i, 8);
            }
            for (int i = 0; i < STREAMS; i++) {
                first.awaitFirst("größe-" + i, 16);
            }
        }
        cluster.startAll();
        try (RetentionTestClient third = new RetentionTestClient(cluster.connect(2))) {
            for (int i = 0; i < STREAMS; i++) {
                third.awaitFirst("größe-" + i, 16);
            }
        }
    }

    @Test
    void streamParkedViaAnotherNode_isSparedByLeader() throws Exception {
        try (RetentionTestClient calls = new RetentionTestClient(cluster.connect(0))) {
            calls.append("aside-1", 8);
            calls.ok("EAPPEND aside-1 Poison");
            calls.append("aside-1", 16);
            calls.park(() -> cluster.connect((leaderOf("aside-1") + 1) % NODES));

            calls.ok("ERETAIN aside-* EVENTS 1");
            calls.awaitFirst("aside-1", 8);
        }
    }

    @Test
    void idlePolicy_isEnforcedByEachLeader_andSparesWhatAGroupNeeds(@TempDir Path directory)
            throws Exception {
        try (RealCluster own = new RealCluster(directory, NODES, /* replicas= */ NODES)) {
            own.startAll();
            await("the protocol is confirmed", () -> own.node(0).deliversTrims());
            try (RetentionTestClient calls = new RetentionTestClient(own.connect(0))) {
                calls.ok("ERETAIN cart-* IDLE 1");
                calls.ok("EAPPEND cart-needed CheckedOut");
                calls.ok("EFEED GROUP billing worker NAMES 1 CheckedOut");
                for (int i = 0; i < STREAMS; i++) {
                    calls.append("cart-" + i, 2);
                }

                await(
                        "only the needed cart remains",
                        () -> {
                            for (int i = 0; i < NODES; i++) {
                                own.clock(i).shift(Duration.ofHours(2));
                                checkClock(own.node(i));
                            }
                            return calls.ok("ECOUNT PREFIX cart-").get("streams").number() <= 1;
                        });

                assertThat(calls.first("cart-needed")).isZero();
            }
        }
    }

    private static void checkClock(Node node) {
        try {
            var _ = RetentionTestClient.ages(node).checkClockAndRollSegments();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void afterPolicyChangeIsAcknowledged_noNodeAppliesOldPolicy() throws Exception {
        Map<String, Long> firsts = new HashMap<>();
        try (RetentionTestClient writer = new RetentionTestClient(cluster.connect(0))) {
            for (int round = 0; round < STREAMS; round++) {
                String stream = "客户-" + round;
                try (RetentionTestClient admin =
                        new RetentionTestClient(cluster.connect(round % NODES))) {
                    admin.ok("ERETAIN " + stream + " EVENTS 1");
                    writer.append(stream, 9);
                    admin.ok("ERETAIN " + stream + " FOREVER");
                }
                writer.append(stream, 20); // its reply also makes earlier tombstones visible
                firsts.put(stream, writer.first(stream));
            }
            writer.ok("ERETAIN last-* EVENTS 1");
            for (int i = 0; i < STREAMS; i++) {
                writer.append("last-" + i, 9);
                writer.awaitFirst("last-" + i, 8);
            }
            firsts.forEach((stream, first) ->
                    assertThat(writer.first(stream)).isEqualTo(first).isLessThan(9));
        }
    }

    @Test
    void timePolicy_expiresOnlyWhenMajorityOfClocksAgree(@TempDir Path home) throws Exception {
        try (RetentionTestClient calls = new RetentionTestClient(cluster.connect(0))) {
            calls.ok("ERETAIN t-* DAYS 2");
            calls.append("t-1", 3);
            int partition = RetentionTestClient.partitionOf("t-1", cluster.node(0));
            long end = cluster.node(0).reader().watermark(partition);
            for (int i = 0; i < NODES; i++) {
                Node node = cluster.node(i);
                await(
                        "each has the events",
                        () ->
                                node.reader().isLocal(partition)
                                        && node.reader().watermark(partition) >= end);
                calls.endDay("t-1", cluster.clock(i), node);
            }
            int leader = leaderOf("t-1");
            int next = (leader + 1) % NODES;
            RetentionTestClient.passDays(2, cluster.clock(leader), cluster.node(leader));
            cluster.clock(next).shift(Duration.ofDays(2));

            assertThat(
                            RetentionTestClient.ages(cluster.node(leader))
                                    .endSequenceOlderThan(partition, Duration.ofDays(2)))
                    .isGreaterThanOrEqualTo(end);
            assertThat(
                            cluster.node(leader)
                                    .storeStatus()
                                    .endSequenceOlderThan(partition, Duration.ofDays(2)))
                    .isZero();
            assertThat(calls.first("t-1")).isZero();

            var _ = RetentionTestClient.ages(cluster.node(next)).checkClockAndRollSegments();
            assertThat(
                            CommandLineResult.of(
                                            home,
                                            "cluster",
                                            "status",
                                            "--address",
                                            cluster.address(next))
                                    .out())
                    .containsOnlyOnce("DAYS policies are paused")
                    .contains("ERETAIN CLOCK <today's date in UTC> to node " + next);
            try (RetentionTestClient other = new RetentionTestClient(cluster.connect(leader))) {
                assertThat(other.ok("ERETAIN").elements())
                        .filteredOn(policy -> policy.get("pattern").text().equals("t-*"))
                        .singleElement()
                        .extracting(policy -> policy.get("warning").text())
                        .asString()
                        .containsOnlyOnce("DAYS policies are paused")
                        .endsWith("to node " + next);
            }

            try (RetentionTestClient operator = new RetentionTestClient(cluster.connect(next))) {
                operator.ok("ERETAIN CLOCK " + cluster.clock(next).millis());
            }
            for (int i = 0; i < NODES; i++) { // any node may be the leader by now
                RetentionTestClient.passDays(
                        i == leader || i == next ? 1 : 0, cluster.clock(i), cluster.node(i));
            }
            calls.awaitFirst("t-1", -1);
        }
    }
}
