package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.ScaleCluster.SECOND;
import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests dormancy, adaptive timeouts and the broadcast of ends on six nodes, in virtual time. */
@IntegrationTest
final class ScaleOutTest {
    private static final int NODES = 6;
    private static final int PARTITIONS = 12;

    private final ScaleCluster cluster = new ScaleCluster(NODES, PARTITIONS);

    ScaleOutTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private void becomeDormant() {
        var _ = cluster.awaitBalance();
        var _ = cluster.pass(10 * SECOND);
        assertThat(cluster.pass(3 * SECOND).replicationMessages).isZero();
    }

    private List<Long> terms() {
        return cluster.nodes.stream()
                .flatMap(node ->
                        IntStream.range(0, PARTITIONS)
                                .mapToObj(id -> node.table.replicaStateOf(id).term()))
                .toList();
    }

    @Test
    void dormantPartitions_keepTheirLeaders_andAcceptAppendsAtOnce() {
        becomeDormant();
        List<Long> before = terms();

        assertThat(cluster.pass(120 * SECOND).replicationMessages)
                .isLessThanOrEqualTo(2 * 4 * PARTITIONS);
        assertThat(cluster.awaitAppends()).isLessThanOrEqualTo(100 * MILLI);
        assertThat(terms()).isEqualTo(before);
    }

    @Test
    void dormantPartitions_failOver_whenAZoneFallsSilent() {
        becomeDormant();
        cluster.loseZone();

        assertThat(cluster.awaitAppends()).isLessThan(2 * SECOND);
    }

    @Test
    void dormantPartitions_failOver_whenTheLeadersDiskHangs() {
        becomeDormant();
        cluster.nodes.get(1).isDiskHung = true;

        assertThat(cluster.awaitAppends()).isLessThan(5 * SECOND);
    }

    @Test
    void dormantPartitions_failOver_whenTheLeaderStepsDownSilently() {
        becomeDormant();
        cluster.nodes.get(1).replicas.setFenced(true);

        assertThat(cluster.awaitAppends()).isLessThan(3 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 1_000, 3_000})
    void roundTripsBeyondTheTimeouts_stillFormTheCluster(int roundTripMillis) {
        cluster.latency = roundTripMillis * MILLI / 2;

        assertThat(cluster.awaitAppends()).isLessThan(20L * roundTripMillis * MILLI);
        var _ = cluster.awaitBalance();
        cluster.loseZone();
        assertThat(cluster.awaitAppends()).isLessThan(20L * roundTripMillis * MILLI);
    }

    @Test
    void newEnds_reachWatchingNodesAtOnce() {
        becomeDormant();
        cluster.nodes.forEach(node -> node.remote.watchedPartitions().onWatchAll());
        var _ = cluster.pass(300 * MILLI);

        for (int perSecond : List.of(5, 200)) {
            var _ = cluster.load(perSecond, /* seconds= */ 1);
            assertEndsAgreeAfter(10 * MILLI);
        }
    }

    @Test
    void newEnds_reachOtherNodesOnlyWithHeartbeats() {
        becomeDormant();
        long heartbeatsPerSecond = 4;
        long peers = NODES - 1;

        assertThat(cluster.load(/* perNodeAndSecond= */ 200, /* seconds= */ 1).metadataMessages)
                .isLessThanOrEqualTo(NODES * peers * (heartbeatsPerSecond + 1));
        assertEndsAgreeAfter(300 * MILLI);
    }

    @Test
    void newEnds_reachANodeThatBeginsToWatch_beforeTheNextHeartbeat() {
        becomeDormant();
        var _ = cluster.load(/* perNodeAndSecond= */ 200, /* seconds= */ 1);
        var _ = cluster.pass(10 * MILLI);

        BitSet all = new BitSet();
        all.set(0, PARTITIONS);
        for (ScaleNode leader : cluster.nodes) {
            for (int node = 0; node < NODES; node++) {
                leader.remote.broadcaster().onWatched(node, all);
            }
            assertThat(leader.remote.broadcaster().isUrgent()).isTrue();
            leader.remote.broadcaster().broadcastUrgent();
        }

        assertEndsAgreeAfter(5 * MILLI);
    }

    private void assertEndsAgreeAfter(long delay) {
        var _ = cluster.pass(delay);
        assertThat(
                        cluster.nodes.stream()
                                .map(node ->
                                        IntStream.range(0, PARTITIONS)
                                                .mapToObj(node.remote.reader()::watermark)
                                                .toList())
                                .distinct())
                .hasSize(1);
    }
}
