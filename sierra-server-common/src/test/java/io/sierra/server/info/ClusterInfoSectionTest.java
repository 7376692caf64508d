package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.entry;

import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ClusterInfoSectionTest {
    private static final String FLAPPING = "problem=leader keeps changing";

    private final ClusterStatusFixture cluster = new ClusterStatusFixture();
    private final FakeNode node = new FakeNode();
    private final ClusterInfoSection info = new ClusterInfoSection(node);
    private long nowNanos = System.nanoTime();
    private final InfoReplyBuilder report =
            new InfoReplyBuilder(
                    ServerFacts.create(() -> 9090, /* requiresTls= */ false, 100, "nio"),
                    new ServerMetrics(
                            List.of("ping"),
                            1,
                            new StateMemoryBudget(/* memoryBytes= */ 0),
                            /* subscriptions= */ () -> 0),
                    node);

    @AfterEach
    void close() {
        node.close();
    }

    private String section() {
        node.join(cluster.status());
        return report.build(List.of("cluster"));
    }

    @Test
    void text_hasALineForEachNodeAndPartition() {
        cluster.clientAddresses = List.of("127.0.0.1:9090", "", "");
        cluster.down = Set.of(2);

        assertThat(section().lines())
                .hasSize(1 + 17 + 3 + 6)
                .startsWith(
                        "# Cluster",
                        "cluster_enabled:0",
                        "cluster_this_node:0",
                        "cluster_nodes:3",
                        "cluster_size:3",
                        "cluster_replication_factor:3",
                        "cluster_state:incomplete",
                        "cluster_waits_for:",
                        "cluster_leaders_here:2",
                        "cluster_partitions_without_leader:2",
                        "cluster_partitions_without_majority:0",
                        "cluster_partitions_to_move:0",
                        "cluster_partitions_with_few_copies:0",
                        "cluster_partitions_restless:0",
                        "cluster_restart:wait, partition 2 has no leader",
                        "cluster_survives_zone_loss:no, node.zone is not set",
                        "cluster_cells:",
                        "cluster_node_0:state=up,up_since_millis=1767323045678,"
                                + "address=127.0.0.1:17090,client_address=127.0.0.1:9090,"
                                + "version=1.2.3,usable_bytes=120500000000,"
                                + "total_bytes=500000000000,node_count=3,replication_factor=3,"
                                + "protocol=13,clock_ahead_ms=0,lag=0,tls_address=")
                .contains(
                        "cluster_gap_search:complete",
                        "cluster_partition_1:leader=1,term=7,confirmed_index=99,last_index=100,"
                                + "voters=0+1+2,wanted=0+1+2,leader_changes=1",
                        "cluster_partition_2:leader=2,term=7,confirmed_index=99,last_index=100,"
                                + "voters=0+1+2,wanted=0+1+2,leader_changes=1,problem=no leader");
    }

    @Test
    void text_reportsLagClockSkewFlappingAndMissingReplicas() {
        cluster.lags = List.of(0L, 7L, 0L);
        cluster.clocksAhead = List.of(0L, 1L, 3_600_000L);
        cluster.leaderChanges = 1_000_000_000;

        assertThat(section())
                .contains("cluster_restart:wait, node 1 lags\r\n")
                .contains("cluster_wrong_clock_2:3599999\r\n")
                .contains("cluster_partitions_restless:6\r\n")
                .contains(",problem=leader keeps changing\r\n");

        cluster.lags = List.of(0L, 0L, 0L);
        assertThat(section()).contains("cluster_restart:ready\r\n");
        cluster.copies = 2;
        cluster.voters = List.of(1);
        assertThat(section())
                .contains("cluster_restart:interrupts, with fewer than 3 replicas")
                .contains("cluster_partitions_with_few_copies:6\r\n");
    }

    /** There may be thousands of partitions, and monitoring polls every few seconds. */
    @Test
    void text_defaultSections_omitThePartitions() {
        node.join(cluster.status());

        assertThat(report.build(List.of()))
                .contains("# Cluster\r\ncluster_enabled:0\r\n", "\r\ncluster_node_2:state=up,")
                .contains("redis_mode:standalone\r\n")
                .doesNotContain("cluster_partition_");
        assertThat(report.build(List.of("all"))).containsOnlyOnce("# Cluster\r\n");
    }

    @Test
    void clusterStatus_survivesARoundTrip() {
        cluster.nodeIndex = 1;
        cluster.clientAddresses = List.of("[::1]:9090", "a:1", "b:2");
        assertThat(ClusterInfoSection.parse(section())).contains(cluster.status());

        cluster.waitsFor = List.of(0, 2);
        assertThat(ClusterInfoSection.parse(section())).contains(cluster.status());

        cluster.waitsFor = List.of();
        cluster.rejections = List.of("", "", "its a.b is 1 and not 2, so: it = no member");
        assertThat(ClusterInfoSection.parse(section())).contains(cluster.status());
    }

    @Test
    void parse_returnsEmptyForStandaloneAndRejectsInvalidText() {
        assertThat(ClusterInfoSection.parse(report.build(List.of("cluster")))).isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> ClusterInfoSection.parse(""));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClusterInfoSection.parse("cluster_enabled:1"));
    }

    @Test
    void health_reportsPartitionsWithoutLeaderOrQuorum() {
        assertThat(state()).isEqualTo("ok");
        assertThat(health().isServing()).isTrue();
        assertThat(ids(health().partitionsLedBy(1))).containsExactly(1, 4);

        cluster.down = Set.of(1, 2);
        assertThat(health().isServing()).isFalse();
        assertThat(ids(health().leaderlessPartitions())).containsExactly(1, 2, 4, 5);
        assertThat(health().partitionsLedBy(1)).isEmpty();
        assertThat(health().status().partitions())
                .hasSize(6)
                .allMatch(it ->
                        ClusterNodes.lacksMajority(health().status(), it, /* extraFailures= */ 0));

        cluster.down = Set.of();
        cluster.rejections = List.of("", "its data belongs to another cluster", "");
        assertThat(state()).isEqualTo("incomplete");
        assertThat(ids(health().leaderlessPartitions())).containsExactly(1, 4);

        cluster.waitsFor = List.of(2);
        assertThat(state()).isEqualTo("waiting");
        assertThat(health().isServing()).isFalse();
    }

    @Test
    void health_measuresClockSkewAgainstTheMedianClock() {
        assertThat(health().clockSkewMillisByNode()).isEmpty();
        cluster.clocksAhead = List.of(0L, 1L, 3_600_000L);
        assertThat(health().clockSkewMillisByNode()).containsExactly(entry(2, 3_599_999L));
        cluster.clocksAhead = List.of(0L, -3_600_000L, -3_599_999L);
        assertThat(health().clockSkewMillisByNode()).containsExactly(entry(0, 3_599_999L));
        cluster.down = Set.of(1, 2);
        assertThat(health().clockSkewMillisByNode()).isEmpty();
    }

    @Test
    void health_tenLeaderChangesPerHour_countAsFlapping() {
        cluster.leaderChanges = 10;
        assertThat(health().partitionsWithLeaderChurn(ClusterStatusFixture.START_MILLIS + 60_000))
                .hasSize(6);
        assertThat(
                        health().partitionsWithLeaderChurn(
                                        ClusterStatusFixture.START_MILLIS + 3 * 3_600_000))
                .isEmpty();

        cluster.leaderChanges = 9;
        assertThat(health().partitionsWithLeaderChurn(ClusterStatusFixture.START_MILLIS + 60_000))
                .isEmpty();
    }

    @Test
    void flapping_endsAfterTenQuietMinutes_andCanReturn() {
        assertThat(sampleAfter(1, 1_000_000_000)).contains(FLAPPING);
        assertThat(sampleAfter(9, 0)).contains(FLAPPING);
        assertThat(sampleAfter(1, 0))
                .doesNotContain(FLAPPING)
                .contains("cluster_partitions_restless:0", "leader_changes=1000000001");
        assertThat(sampleAfter(1, 9)).doesNotContain(FLAPPING);
        assertThat(sampleAfter(6, 1)).contains(FLAPPING);
    }

    @Test
    void flapping_ignoresResizesAndRollingRestarts_butNotACrashLoop() {
        assertThat(sampleAfter(1, 1_000_000_000)).contains(FLAPPING);
        cluster.wanted = List.of(0, 1);
        assertThat(sampleAfter(1, 2)).doesNotContain(FLAPPING);
        for (int restart = 0; restart < 10; restart++) {
            cluster.startMillis[1 + restart % 2]++;
            assertThat(sampleAfter(5, 2)).doesNotContain(FLAPPING);
        }
        for (int crash = 1; crash <= 5; crash++) {
            cluster.startMillis[2 - crash % 2]++;
            assertThat(sampleAfter(1, 2).contains(FLAPPING)).isEqualTo(crash == 5);
        }
    }

    private String sampleAfter(int minutes, int leaderChanges) {
        nowNanos += TimeUnit.MINUTES.toNanos(minutes);
        cluster.leaderChanges += leaderChanges;
        node.join(cluster.status());
        info.onTick(nowNanos);
        InfoWriter out = new InfoWriter();
        info.summary(out);
        info.partitions(out);
        return out.toString();
    }

    private ClusterHealth health() {
        return new ClusterHealth(cluster.status());
    }

    private static List<Integer> ids(List<Partition> partitions) {
        return partitions.stream().map(Partition::id).toList();
    }

    private String state() {
        return health().state(new QuorumReport(health().status(), List.of()), ReplicaProblems.NONE);
    }
}
