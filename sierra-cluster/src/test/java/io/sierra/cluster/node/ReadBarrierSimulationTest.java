package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.MILLI;
import static io.sierra.cluster.node.SimulatedSite.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.sim.VirtualTimeScheduler;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the read barriers of whole nodes in virtual time, and counts their messages. */
final class ReadBarrierSimulationTest {
    /** Enough for a barrier on the whole store. */
    private static final int MANY_PARTITIONS = 65;

    private static final int APART = 1;

    private final List<byte[]> sent = new ArrayList<>();
    private SimulatedSite site = siteOf(/* partitionCount= */ 1);

    private static SimulatedSite siteOf(int partitionCount) {
        return new SimulatedSite(
                new Partitioning(partitionCount, 1),
                new ArrayList<>(),
                new VirtualTimeScheduler(),
                new Random(1),
                SimulationTrace.off());
    }

    private void formCluster(int nodeCount, int partitionCount) throws IOException {
        site = siteOf(partitionCount);
        for (int i = 0; i < nodeCount; i++) {
            site.add(i, nodeCount, /* network= */ 0).start();
        }
        while (!site.running().stream()
                .allMatch(node -> MembershipSimulation.isReplicated(node, site.machines()))) {
            assertThat(site.time().now()).isLessThan(120 * SECOND);
            site.pass(SECOND);
        }
        site.pass(20 * SECOND); // the preferred voters take over, and the partitions fall dormant
        for (SimulatedClusterNode node : site.running()) {
            node.transport.interceptor =
                    (_, message, delivery) -> {
                        sent.add(message);
                        delivery.run();
                    };
        }
    }

    @AfterEach
    void stop() {
        site.machines().forEach(SimulatedMachine::kill);
    }

    private SimulatedClusterNode node(int index) {
        return site.machines().get(index).node();
    }

    private ClusterStatus.Partition partition(int id) {
        return node(0).cluster.status().partitions().get(id);
    }

    private SimulatedClusterNode leader() {
        return node(partition(0).leader());
    }

    private SimulatedClusterNode follower() {
        return node((partition(0).leader() + 1) % 3);
    }

    private static CompletableFuture<@Nullable Failure> read(
            SimulatedClusterNode node, int... ids) {
        CompletableFuture<@Nullable Failure> result = new CompletableFuture<>();
        node.cluster.readBarriers().start(ids, result::complete);
        return result;
    }

    private void await(BooleanSupplier condition) {
        long deadline = site.time().now() + 10 * SECOND;
        while (!condition.getAsBoolean()) {
            assertThat(site.time().now()).isLessThan(deadline);
            site.pass(MILLI / 10);
        }
    }

    private <T extends @Nullable Object> T resultOf(Future<T> future) {
        await(future::isDone);
        return future.resultNow();
    }

    private void append(SimulatedClusterNode node) {
        assertThat(resultOf(node.append(0))).isInstanceOf(AppendResult.Appended.class);
    }

    private List<byte[]> sentOfKind(byte kind) {
        return sent.stream().filter(message -> message[0] == kind).toList();
    }

    @Test
    void readOnFollower_costsOneRoundTripToTheLeader() throws IOException {
        formCluster(3, 1);

        assertThat(resultOf(read(follower(), 0))).isNull();

        assertThat(sentOfKind(MessageKinds.FIND_TERMS)).hasSize(1);
        assertThat(sentOfKind(MessageKinds.TERMS)).hasSize(1);
    }

    @Test
    void readOnLeader_asksOneFollower_andTheOtherIfThatFails() throws IOException {
        formCluster(3, 1);
        assertThat(resultOf(read(leader(), 0))).isNull();
        site.pass(10 * MILLI);
        List<Integer> asked = new ArrayList<>();
        leader().transport.interceptor =
                (node, message, delivery) -> {
                    if (message[0] == MessageKinds.FIND_TERMS) {
                        asked.add(node);
                    }
                    delivery.run();
                };

        var read = read(leader(), 0);
        assertThat(asked).hasSize(1);
        site.machines().get(asked.getFirst()).network = APART;
        long start = site.time().now();

        assertThat(resultOf(read)).isNull();
        assertThat(site.time().now() - start).isLessThan(60 * MILLI);
    }

    @Test
    void concurrentReads_shareTheNextRequest() throws IOException {
        formCluster(3, 1);

        var reads = IntStream.range(0, 1_000).mapToObj(_ -> read(follower(), 0)).toList();

        assertThat(reads).allSatisfy(read -> assertThat(resultOf(read)).isNull());
        assertThat(sentOfKind(MessageKinds.FIND_TERMS)).hasSize(2);
    }

    @Test
    void listingOfIdlePartitions_wakesNone() throws IOException {
        formCluster(3, 64);

        assertThat(resultOf(read(node(0), IntStream.range(0, 64).toArray()))).isNull();
        site.pass(SECOND);

        assertThat(sentOfKind(MessageKinds.FIND_TERMS)).hasSize(2);
        assertThat(sentOfKind(MessageKinds.TERMS)).allMatch(message -> message.length < 64 * 16);
        assertThat(sent).noneMatch(message -> message[0] >= MessageKinds.PROBE);
    }

    private static CompletableFuture<@Nullable Failure> readAll(SimulatedClusterNode node) {
        return read(node, IntStream.range(0, MANY_PARTITIONS).toArray());
    }

    @Test
    void readOfManyPartitions_transfersOnlyEnds_andSeesEarlierAppends() throws IOException {
        formCluster(4, MANY_PARTITIONS);
        assertThat(resultOf(readAll(node(0)))).isNull();
        sent.clear();

        for (int id = 0; id < 8; id++) {
            assertThat(resultOf(node(1).append(id))).isInstanceOf(AppendResult.Appended.class);
            assertThat(resultOf(readAll(node(0)))).isNull();
            assertThat(node(0).remote.reader().watermark(id)).isOne();
        }

        assertThat(sentOfKind(MessageKinds.FIND_TERMS)).isEmpty();
        assertThat(sentOfKind(MessageKinds.NODE_REPORT))
                .hasSize(8 * 3)
                .allMatch(message -> message.length < MANY_PARTITIONS);
    }

    @Test
    void readOfManyPartitions_neverUsesARoundThatWasSentBeforeIt() throws IOException {
        formCluster(3, MANY_PARTITIONS);
        List<Runnable> responses = new ArrayList<>();
        leader().transport.interceptor =
                (_, message, delivery) -> {
                    if (message[0] == MessageKinds.NODE_REPORT) {
                        responses.add(delivery);
                    } else {
                        delivery.run();
                    }
                };
        var before = readAll(follower());
        await(() -> !responses.isEmpty());
        var after = readAll(follower());

        responses.getFirst().run();

        assertThat(resultOf(before)).isNull();
        assertThat(after).isNotDone();
        assertThat(resultOf(after)).as("without the second response").isNull();
        assertThat(sentOfKind(MessageKinds.FIND_TERMS)).isNotEmpty();
    }

    @Test
    void readOfManyPartitions_failsOnADeposedLeader_andSeesItsSuccessors() throws IOException {
        formCluster(3, MANY_PARTITIONS);
        SimulatedClusterNode deposed = leader();
        SimulatedClusterNode other = follower();
        assertThat(resultOf(readAll(deposed))).isNull();
        assertThat(resultOf(readAll(other))).isNull();

        deposed.machine.network = APART;
        assertThat(resultOf(readAll(deposed))).isNotNull();
        site.pass(5 * SECOND);
        append(other);
        sent.clear();
        assertThat(resultOf(readAll(other))).isNull();
        assertThat(sentOfKind(MessageKinds.FIND_TERMS)).isEmpty();

        deposed.machine.network = 0;
        await(() -> resultOf(readAll(deposed)) == null);
        assertThat(deposed.remote.reader().watermark(0)).isOne();
    }

    @Test
    void read_neverUsesARequestThatWasSentBeforeIt() throws IOException {
        formCluster(3, 1);
        List<Runnable> responses = new ArrayList<>();
        leader().transport.interceptor =
                (_, message, delivery) -> {
                    if (message[0] == MessageKinds.TERMS) {
                        responses.add(delivery);
                    } else {
                        delivery.run();
                    }
                };
        var before = read(follower(), 0);
        await(() -> !responses.isEmpty());
        append(leader());
        var after = read(follower(), 0);

        responses.getFirst().run();

        assertThat(resultOf(before)).isNull();
        assertThat(after).isNotDone();
        await(() -> responses.size() > 1);
        responses.get(1).run();
        assertThat(resultOf(after)).isNull();
        assertThat(follower().remote.reader().watermark(0)).isEqualTo(1);
    }

    @Test
    void lostRequest_isRepeated() throws IOException {
        formCluster(3, 1);
        follower().transport.interceptor = (_, _, _) -> {};
        var read = read(follower(), 0);

        follower().transport.interceptor = (_, _, delivery) -> delivery.run();

        assertThat(resultOf(read)).isNull();
    }

    @Test
    void laggingReplica_readsFromAnotherAfterAMoment() throws IOException {
        formCluster(3, 1);
        int lagging = follower().self.node();
        leader().transport.interceptor =
                (node, message, delivery) -> {
                    if (node != lagging || message[0] < MessageKinds.PROBE) {
                        delivery.run();
                    }
                };
        append(leader());
        long start = site.time().now();

        assertThat(resultOf(read(follower(), 0))).isNull();

        assertThat(site.time().now() - start).isBetween(50 * MILLI, 110 * MILLI);
        assertThat(follower().remote.reader().watermark(0)).isEqualTo(1);
        assertThat(follower().remote.reader().isLocal(0)).isFalse();
    }

    @Test
    @SystemTest
    void deposedLeader_failsReadsAtTheTimeoutAndThenPromptly() throws IOException {
        formCluster(3, 1);
        SimulatedClusterNode deposed = leader();
        deposed.machine.network = APART;
        long timeout = SimulatedClusterNode.APPEND_TIMEOUT.toNanos();
        long start = site.time().now();

        assertThat(resultOf(read(deposed, 0))).isNotNull();
        assertThat(site.time().now() - start).isBetween(timeout, timeout + 100 * MILLI);

        site.pass(10 * SECOND);
        start = site.time().now();
        assertThat(resultOf(read(deposed, 0))).isEqualTo(new Failure.NoMajority());
        assertThat(site.time().now() - start).isLessThan(400 * MILLI);

        deposed.machine.network = 0;
        site.pass(3 * SECOND);
        assertThat(resultOf(read(deposed, 0))).isNull();
    }

    @Test
    void readThatArrivedBeforeAFailedBarrier_failsAtOnce() throws IOException {
        formCluster(3, 1);
        SimulatedClusterNode alone = follower();
        alone.machine.network = APART;
        ReadBarriers barriers = alone.cluster.readBarriers();
        long ticket = barriers.ticket();
        Failure failure = resultOf(read(alone, 0));
        List<Failure> results = new ArrayList<>();

        barriers.await(new int[] {0}, ticket, results::add);

        assertThat(results).doesNotContainNull().containsExactly(failure);
        assertThat(read(alone, 0)).as("a later read").isNotDone();
    }

    @Test
    void partitionWithoutQuorum_delaysNoOther() throws IOException {
        formCluster(5, 5);
        site.machines().get(3).kill();
        site.machines().get(4).kill();
        site.pass(10 * SECOND);

        var reads = IntStream.range(0, 5).mapToObj(id -> read(node(0), id)).toList();
        site.pass(20 * MILLI);

        for (int id = 0; id < 5; id++) {
            boolean hasQuorum = !partition(id).voters().containsAll(List.of(3, 4));
            assertThat(reads.get(id).isDone()).as("partition %d", id).isEqualTo(hasQuorum);
        }
        assertThat(reads.stream().map(this::resultOf))
                .containsNull()
                .hasAtLeastOneElementOfType(Failure.NoLeader.class);

        var listing = read(node(0), 0, 1, 2, 3, 4);
        site.pass(400 * MILLI);
        assertThat(listing).as("during a lasting outage").isDone();
        assertThat(listing.resultNow()).isInstanceOf(Failure.NoLeader.class);
    }
}
