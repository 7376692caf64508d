package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.consumers.subscription.Positions;
import io.sierra.consumers.subscription.Subscriber;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.EventView;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
final class ClusterResizeTest {
    private static final int FEW = 3;
    private static final int MANY = 5;

    @TempDir Path directory;
    @AutoClose final NodeSubscriptions subscriptions = new NodeSubscriptions();

    private static ClusterStatus statusOf(LocalNode node) {
        return Objects.requireNonNull(node.cluster()).status();
    }

    private static boolean isPlaced(LocalNode node, int nodeCount, int copies) {
        ClusterStatus status = statusOf(node);
        return status.nodeCount() == nodeCount
                && status.replicationFactor() == copies
                && status.partitions().stream()
                        .allMatch(partition ->
                                partition.voters().size() == copies
                                        && Set.copyOf(partition.voters())
                                                .equals(Set.copyOf(partition.wanted())));
    }

    private static void awaitPlaced(TestCluster cluster, int nodes, int nodeCount, int copies)
            throws InterruptedException {
        for (int i = 0; i < nodes; i++) {
            LocalNode node = cluster.node(i);
            TestCluster.await(
                    "all is in its place: " + statusOf(node),
                    () -> isPlaced(node, nodeCount, copies));
        }
    }

    private static void restart(TestCluster cluster, int... nodes) throws Exception {
        for (int node : nodes) {
            cluster.stop(node);
            cluster.start(node);
        }
    }

    @Test
    void growToFiveNodesAndShrinkToThree_losesAndDuplicatesNoEvents() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, MANY, FEW)) {
            cluster.nodeCount = FEW;
            for (int i = 0; i < FEW; i++) {
                cluster.start(i);
            }
            try (ContinuousWriter writer = new ContinuousWriter(cluster)) {
                writer.awaitMore();
                cluster.nodeCount = MANY;
                cluster.start(4);
                restart(cluster, 1);
                CheckingSubscriber atTheOldOne = new CheckingSubscriber(cluster.node(1));
                LocalNode early = cluster.node(4);
                TestCluster.await(
                        "it goes by what the others do", () -> statusOf(early).nodeCount() == FEW);
                cluster.start(3);
                restart(cluster, 0, 2);
                CheckingSubscriber atTheNewOne = new CheckingSubscriber(cluster.node(3));
                awaitPlaced(cluster, MANY, MANY, FEW);
                writer.awaitMore();
                atTheOldOne.awaitAll(writer);

                cluster.nodeCount = FEW;
                restart(cluster, 0);
                CheckingSubscriber atTheFirst = new CheckingSubscriber(cluster.node(0));
                restart(cluster, 2, 1);
                awaitPlaced(cluster, MANY, FEW, FEW);
                writer.awaitMore();
                atTheNewOne.awaitAll(writer);
                cluster.stop(3);
                cluster.stop(4);
                writer.awaitMore();
                writer.end();
                atTheFirst.awaitAll(writer);
                for (int i = 0; i < FEW; i++) {
                    new CheckingSubscriber(cluster.node(i)).awaitAll(writer);
                }
            }
        }
    }

    /** The node count in the startup settings applies only until the first resize. */
    @Test
    void resize_growsAndShrinksOnline_andSurvivesRestarts() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, MANY, FEW)) {
            cluster.nodeCount = FEW;
            for (int i = 0; i < FEW; i++) {
                cluster.start(i);
            }
            try (ContinuousWriter writer = new ContinuousWriter(cluster)) {
                writer.awaitMore();
                cluster.stop(2); // misses the resize
                CheckingSubscriber follower = new CheckingSubscriber(cluster.node(1));
                Objects.requireNonNull(cluster.node(1).cluster()).resize(MANY);
                restart(cluster, 0);
                cluster.start(2);
                cluster.nodeCount = MANY;
                cluster.start(3);
                startWithOtherLayout(cluster, 4);
                awaitPlaced(cluster, MANY, MANY, FEW);

                Objects.requireNonNull(cluster.node(4).cluster()).resize(FEW);
                awaitPlaced(cluster, MANY, FEW, FEW);
                cluster.stop(3);
                cluster.stop(4);
                follower.awaitAll(writer);
                restart(cluster, 1);
                awaitPlaced(cluster, FEW, FEW, FEW);
                assertThat(statusOf(cluster.node(1)).nodes().get(1).wantedNodes()).isEqualTo(FEW);
                writer.awaitMore();
                writer.end();
                new CheckingSubscriber(cluster.node(1)).awaitAll(writer);
            }
        }
    }

    /** Starts a node with another partition count; checks that it is rejected until it adapts. */
    private static void startWithOtherLayout(TestCluster cluster, int index) throws Exception {
        StoreOptions common = cluster.store;
        cluster.store = StoreOptions.defaults().withPartitioning(32, 2);
        LocalNode node = cluster.start(index);
        TestCluster.await(
                "both say why they do not work together",
                () ->
                        rejectionReason(cluster.node(0), index)
                                        .contains("but its partition.count is 32")
                                && rejectionReason(node, 0)
                                        .contains("but its partition.count is 8"));
        CountDownLatch restart = new CountDownLatch(1);
        node.onLayoutMismatch(_ -> true, restart::countDown);
        restart.await();
        cluster.stop(index);
        cluster.store = common;
        cluster.start(index);
    }

    private static String rejectionReason(LocalNode node, int other) {
        List<ClusterStatus.Member> nodes = statusOf(node).nodes();
        return other < nodes.size() ? nodes.get(other).rejection() : "";
    }

    @Test
    void resize_invalidCountOrUnformedCluster_throwsWithReason() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, FEW)) {
            cluster.start(0);
            LocalNode node = cluster.node(0);
            assertThatIOException()
                    .isThrownBy(() -> Objects.requireNonNull(node.cluster()).resize(4))
                    .withMessage(
                            "the cluster has not formed yet: start all of its nodes before you"
                                    + " resize it");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Objects.requireNonNull(node.cluster()).resize(1))
                    .withMessage("the node count N must be between 2 and 1024, but got 1");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Objects.requireNonNull(node.cluster()).resize(2))
                    .withMessage(
                            "the node count N must not be less than replication.factor, which is 3"
                                    + " here");
        }
    }

    @Test
    void replacedNode_inGrownCluster_receivesItsPartitionsAgain() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 4, 3)) {
            cluster.nodeCount = 3;
            for (int i = 0; i < 3; i++) {
                cluster.start(i);
            }
            try (ContinuousWriter writer = new ContinuousWriter(cluster)) {
                writer.awaitMore();
                cluster.nodeCount = 4;
                cluster.start(3);
                restart(cluster, 2, 1, 0);
                awaitPlaced(cluster, 4, 4, 3);
                for (int replaced : new int[] {1, 3}) {
                    cluster.stop(replaced);
                    cluster.wipe(replaced);
                    cluster.start(replaced);
                    awaitPlaced(cluster, 4, 4, 3);
                    LocalNode node = cluster.node(replaced);
                    TestCluster.await("it has its copies", () -> hasCopies(node));
                }
                writer.awaitMore();
                writer.end();
                new CheckingSubscriber(cluster.node(1)).awaitAll(writer);
            }
        }
    }

    private static boolean hasCopies(LocalNode node) {
        ClusterStatus status = statusOf(node);
        return status.partitions().stream()
                .filter(partition -> partition.wanted().contains(status.nodeIndex()))
                .allMatch(partition ->
                        partition.voters().contains(status.nodeIndex())
                                && partition.lastIndex() > 0
                                && partition.lastIndex() >= partition.committedIndex());
    }

    @Test
    void replicationFactor_canBeRaisedAndLoweredByRollingRestart() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, MANY, 3)) {
            cluster.startAll();
            try (ContinuousWriter writer = new ContinuousWriter(cluster)) {
                writer.awaitMore();
                cluster.copies = 5;
                restart(cluster, 0, 1, 2, 3, 4);
                awaitPlaced(cluster, MANY, MANY, 5);
                cluster.copies = 3;
                restart(cluster, 4, 3, 2, 1, 0);
                awaitPlaced(cluster, MANY, MANY, 3);
                writer.awaitMore();
                writer.end();
                new CheckingSubscriber(cluster.node(2)).awaitAll(writer);
            }
        }
    }

    /** Appends continuously, retries failed appends, and records the acknowledged positions. */
    private static final class ContinuousWriter implements AutoCloseable {
        private static final int STREAMS = 20;

        /** Ids of the stored events, by partition and sequence. */
        final Map<String, EventId> events = new ConcurrentHashMap<>();

        private final TestCluster cluster;
        private final long[] versions = new long[STREAMS];
        private final Thread thread = Thread.ofPlatform().name("writer").unstarted(this::write);
        private volatile boolean isOver;
        private volatile @Nullable Throwable failure;

        ContinuousWriter(TestCluster cluster) {
            this.cluster = cluster;
            thread.start();
        }

        private void write() {
            try {
                for (int i = 0; !isOver; i++) {
                    append(i % STREAMS, i);
                    Thread.sleep(1);
                }
            } catch (Throwable e) {
                failure = e;
            }
        }

        private void append(int stream, int number) throws Exception {
            StreamId streamId = StreamId.of("order-" + stream);
            EventId id =
                    EventId.generate(
                            System.currentTimeMillis(),
                            streamId.defaultPartitionKey().hash(),
                            ThreadLocalRandom.current());
            ExpectedVersion expected =
                    versions[stream] == 0
                            ? new ExpectedVersion.Empty()
                            : new ExpectedVersion.Exactly(versions[stream] - 1);
            for (int attempt = 0; attempt < 200; attempt++) {
                AppendResult result =
                        TestCluster.append(
                                cluster.up(number + attempt), "order-" + stream, expected, id);
                if (result instanceof AppendResult.Appended appended) {
                    AppendedEvent event = appended.events().getFirst();
                    assertThat(event.streamVersion()).isEqualTo(versions[stream]++);
                    assertThat(event.id()).isEqualTo(id);
                    EventId other =
                            events.put(
                                    appended.partitionId()
                                            + "/"
                                            + appended.firstPartitionSequence(),
                                    id);
                    assertThat(other).isNull();
                    return;
                }
                assertThat(((AppendResult.Refused) result).failure())
                        .isNotInstanceOf(Failure.WrongExpectedVersion.class)
                        .isNotInstanceOf(Failure.EventIdConflict.class);
                Thread.sleep(20);
            }
            throw new AssertionError("no node accepts an append: " + cluster.describe());
        }

        void awaitMore() throws InterruptedException {
            int before = events.size();
            TestCluster.await(
                    "appends go on: " + failure,
                    () -> failure != null || events.size() >= before + 100);
            assertThat(failure).isNull();
        }

        /** Stops appending, and waits for the last acknowledgement. */
        void end() throws InterruptedException {
            isOver = true;
            thread.join();
            assertThat(failure).isNull();
        }

        @Override
        public void close() {
            isOver = true;
        }
    }

    /** Subscribes to all partitions from the start, and checks that sequences have no gaps. */
    private final class CheckingSubscriber implements Subscriber {
        private final Map<String, EventId> events = new ConcurrentHashMap<>();
        private final Map<Integer, Long> ends = new ConcurrentHashMap<>();
        private final Queue<String> problems = new ConcurrentLinkedQueue<>();

        CheckingSubscriber(LocalNode node) throws InterruptedException {
            TestCluster.await(
                    "the node knows all partitions",
                    () ->
                            IntStream.range(0, node.partitioning().partitionCount())
                                    .allMatch(id -> node.failureOf(id) == null));
            subscriptions
                    .of(node)
                    .open(
                            new Command.SubscribePartitions(
                                    new Command.PartitionSet.All(),
                                    Map.of(),
                                    new Command.Start.At(0),
                                    Long.MAX_VALUE,
                                    SubscriptionOptions.NONE),
                            EventFilter.ALL,
                            GapSettings.NONE,
                            subscriptions.of(node).stalenessGuard(),
                            this)
                    .start();
        }

        /** Waits until all written events have arrived once, in order, at the right positions. */
        void awaitAll(ContinuousWriter writer) throws InterruptedException {
            Map<String, EventId> expected = Map.copyOf(writer.events);
            TestCluster.await(
                    "all have come: " + problems,
                    () -> !problems.isEmpty() || events.keySet().containsAll(expected.keySet()));
            assertThat(problems).isEmpty();
            assertThat(events).containsAllEntriesOf(expected);
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            long next = ends.merge(event.partitionId(), 1L, Long::sum) - 1;
            if (event.partitionSequence() != next) {
                problems.add(
                        "%d instead of %d in partition %d"
                                .formatted(event.partitionSequence(), next, event.partitionId()));
            }
            events.put(
                    event.partitionId() + "/" + event.partitionSequence(),
                    new EventId(
                            event.eventIdMostSignificantBits(),
                            event.eventIdLeastSignificantBits()));
            return true;
        }

        @Override
        public void onCaughtUp(Positions positions) {}

        @Override
        public void onHeartbeat(Positions positions) {}

        @Override
        public void onFailure(Failure failure) {
            problems.add(failure.toString());
        }

        @Override
        public void flush() {}
    }
}
