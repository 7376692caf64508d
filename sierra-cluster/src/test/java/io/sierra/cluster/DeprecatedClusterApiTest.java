package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.agent.AnsweredSinks;
import io.sierra.cluster.agent.BucketAgent;
import io.sierra.cluster.agent.Mailbox;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.membership.Resize;
import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Times;
import io.sierra.cluster.remote.LeftCopies;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.Halt;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.ReplicaContext;
import io.sierra.cluster.replica.ReplicaLimits;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.routing.Visibility;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.cluster.subscription.PollListener;
import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.SyncPolicy;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the forwarders for API of release 0.1.0. */
@SuppressWarnings("deprecation")
@Timeout(60)
final class DeprecatedClusterApiTest {
    private static final StreamId STREAM = StreamId.of("s");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Hello.Layout LAYOUT = new Hello.Layout(1, 1 << 20);
    private static final ClusterSize.Wanted WANTED = new ClusterSize.Wanted(3, 3);

    @TempDir Path directory;

    private final Sink sink = new Sink();
    private final AppendRequest request = new AppendRequest(append(), sink) {};

    @Test
    void appendRouter_routesDeprecatedRequestTypeToLocalLeader() throws Exception {
        Visibility visible =
                new Visibility() {
                    @Override
                    public long confirmedEnd(int partitionId) {
                        return Long.MAX_VALUE;
                    }

                    @Override
                    public void whenVisible(int partitionId, long endSequence, Runnable then) {
                        then.run();
                    }
                };
        try (LocalNode node = openNode()) {
            AppendRouter router =
                    new AppendRouter(
                            node.partitioning(),
                            0,
                            _ -> 0,
                            node::offer,
                            (_, _) -> false,
                            visible,
                            Duration.ofMinutes(1),
                            System::nanoTime,
                            InstantSource.system(),
                            Random::new);

            assertThat(router.offer(request)).isNull();
            assertAnswered();
        }
    }

    @Test
    void node_acceptsDeprecatedRequestType() throws Exception {
        try (LocalNode node = openNode()) {
            assertThat(node.offer(request)).isNull();

            assertAnswered();
            assertThat(node.reader().watermark(0)).isEqualTo(1);
        }
    }

    @Test
    void nodeWithOnlyDeprecatedOfferMethod_acceptsCurrentRequestType() throws IOException {
        try (LocalNode node = openNode()) {
            assertThat(BlockingAppend.to(new OldNode(node), append()))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    void deprecatedBucketAgent_storesAppendAndReportsResult() throws Exception {
        try (EventStore store = EventStore.openReplica(FileDevice.open(directory), OPTIONS)) {
            BucketAgent agent =
                    new BucketAgent(
                            store.partitioning(),
                            store.buckets(),
                            SyncPolicy.ALWAYS,
                            0,
                            InstantSource.system(),
                            _ -> {});
            assertThat(agent.offer(request)).isNull();
            assertThat(agent.queued()).isEqualTo(1);

            agent.close();
            agent.run();

            assertAnswered();
            assertThat(agent.offer(request)).isInstanceOf(Failure.ShuttingDown.class);
        }
    }

    @Test
    void mailbox_returnsTheOfferedRequest() {
        Mailbox mailbox = new Mailbox(1);
        List<AppendRequest> drained = new ArrayList<>();

        assertThat(mailbox.offer(request)).isTrue();
        assertThat(mailbox.offer(request)).isFalse();
        assertThat(mailbox.drain(drained::add, 10)).isEqualTo(1);
        assertThat(drained).containsExactly(request);
        assertThat(mailbox.isEmpty()).isTrue();
    }

    @Test
    void deprecatedAnsweredSinksClass_flushesEachSinkOnce() {
        AnsweredSinks sinks = new AnsweredSinks();
        AppendResult refused = new AppendResult.Refused(new Failure.ShuttingDown());

        sinks.answer(request, refused);
        sinks.answer(request, refused);
        sinks.flush();

        assertThat(sink.flushed).containsExactly(List.of(request, request));
    }

    @Test
    void deprecatedReplicasMethods_stillBootstrapAppendAndPause() throws Exception {
        try (EventStore store = EventStore.openReplica(FileDevice.open(directory), OPTIONS)) {
            PartitionTable table = new PartitionTable(1);
            ReplicaContext context =
                    new ReplicaContext(
                            new Member(0, 1),
                            (_, _) -> {},
                            table,
                            _ -> {},
                            InstantSource.system(),
                            new Random(1),
                            new ReplicaLimits(1 << 20, 1 << 20, 1 << 20),
                            CopyLimits.NONE,
                            Times.DEFAULT);
            Replicas replicas = new Replicas(store.partitioning(), store.buckets(), 1, context);
            CompletableFuture<Void> elected = new CompletableFuture<>();
            table.onLeaderChanged(_ -> elected.complete(null));
            Thread thread = Thread.ofPlatform().start(replicas.agents().getFirst());
            try {
                replicas.found(1);
                elected.get();
                assertThat(replicas.offer(request)).isNull();
                assertAnswered();

                CompletableFuture<List<Halt.Led>> led = new CompletableFuture<>();
                Halt halt =
                        new Halt(
                                System.nanoTime() + TimeUnit.MINUTES.toNanos(1),
                                led::complete,
                                () -> {});
                replicas.halt(halt);
                assertThat(led.get()).containsExactly(new Halt.Led(0, 1));
                halt.end();
            } finally {
                replicas.agents().getFirst().close();
                thread.join();
            }
        }
    }

    @Test
    void survivor_leaveCluster_deletesClusterIdentity() throws IOException {
        try (EventStore store = EventStore.open(directory, OPTIONS)) {
            assertThat(store.append(event())).isInstanceOf(AppendResult.Appended.class);
        }
        try (Device device = FileDevice.open(directory)) {
            new Identity(2, 5, CLUSTER, false).write(device);
        }

        try (Survivor survivor = Survivor.open(directory)) {
            assertThat(survivor.nodeIndex()).isEqualTo(2);
            assertThat(survivor.partitions()).singleElement().matches(Survivor.Partition::isHere);
            assertThat(survivor.damagedPartitions()).isEmpty();
            survivor.leaveCluster();
        }

        assertThat(directory.resolve(Identity.PATH)).doesNotExist();
    }

    @Test
    void membership_rejectsFeaturesThatAMemberDoesNotSupport() {
        Membership membership =
                new Membership(
                        new Identity(0, 5, CLUSTER, false),
                        LAYOUT,
                        ClusterSize.NONE,
                        Resize.NONE,
                        WANTED,
                        false);
        membership.onFeatures(Set.of());
        assertThat(membership.refusalOfErasures()).isNull();
        Hello hello =
                new Hello(
                        7,
                        CLUSTER,
                        false,
                        LAYOUT,
                        WANTED,
                        ClusterSize.NONE,
                        Resize.NONE,
                        0,
                        Hello.Room.UNKNOWN,
                        "a",
                        "b",
                        "0.1.0",
                        Protocol.OWN);

        assertThat(membership.onHello(1, 7, hello)).isNull();

        assertThat(membership.refusalOfErasures())
                .isEqualTo(
                        new Failure.InvalidArgument(
                                "events cannot be erased until node 1, which has version 0.1.0, is"
                                        + " upgraded"));
        assertThat(membership.refusalOfLongIds()).isNotNull();
        assertThat(hello.life()).isEqualTo(7);
        assertThat(membership.identity().life()).isEqualTo(5);
        assertThat(new Member(1, 9).life()).isEqualTo(9);
    }

    @Test
    void pollListener_overridingDeprecatedOnEnd_isNotified() throws Exception {
        try (EventStore store = EventStore.open(directory, OPTIONS);
                Subscriptions subscriptions =
                        new Subscriptions(
                                store.partitioning(), store.reader(), store::failureOf, 1)) {
            assertThat(store.append(event())).isInstanceOf(AppendResult.Appended.class);
            Command.StreamStart start =
                    new Command.StreamStart(
                            STREAM, store.partitionKeyOf(STREAM), new Command.Start.At(0));
            OldPollListener listener = new OldPollListener();

            subscriptions
                    .open(
                            new Command.ReadStreams(List.of(start), 10, Command.Poll.NO_WAIT),
                            EventFilter.ALL,
                            listener)
                    .start();

            assertThat(listener.result.get()).isEqualTo(1);
        }
    }

    @Test
    void deprecatedLeftCopiesClass_withoutRemoteReplicas_sendsNoRequests() throws IOException {
        try (EventStore store = EventStore.open(directory, OPTIONS)) {
            assertThat(store.append(event())).isInstanceOf(AppendResult.Appended.class);
            List<byte[]> sent = new ArrayList<>();
            RemotePartitions remote =
                    new RemotePartitions(
                            new Member(0, 1),
                            store.partitioning(),
                            new PartitionTable(1),
                            store.reader(),
                            store::failureOf,
                            (_, message) -> sent.add(message),
                            Duration.ofSeconds(1));

            new LeftCopies(store, remote).followErasures();
            remote.close();

            assertThat(sent).isEmpty();
        }
    }

    @Test
    void deprecatedMessageTypeChecks_stillClassifyMessages() {
        assertThat(RemotePartitions.isForThis(MessageKinds.READ)).isTrue();
        assertThat(RemotePartitions.isForThis(MessageKinds.ACK)).isFalse();
        assertThat(Replicas.isForReplicas(MessageKinds.ACK)).isTrue();
        assertThat(Replicas.isForReplicas(MessageKinds.READ)).isFalse();
    }

    @Test
    void shorterConstructors_useTheFormerDefaults() {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        List<String> peers = List.of("localhost:1");
        Duration timeout = Duration.ofSeconds(1);

        assertThat(new ClusterOptions(0, 3, 3, address, peers, false, null, "c", "v", timeout))
                .isEqualTo(
                        new ClusterOptions(
                                0,
                                3,
                                3,
                                address,
                                peers,
                                false,
                                null,
                                16_000_000,
                                "c",
                                "",
                                "v",
                                timeout));
        assertThat(new ClusterStatus(0, 3, 3, List.of(), List.of(), List.of()).conflicts())
                .isEmpty();
        assertThat(new ClusterStatus.Member(1, true, 2, "a", "c", "v", 3, 4, 5, 6, 7, 8L, "r", 9L))
                .isEqualTo(
                        new ClusterStatus.Member(
                                1, true, 2, "a", "c", "", "v", 3, 4, 5, 6, 7, 8L, "r", 9L));
    }

    private LocalNode openNode() throws IOException {
        return LocalNode.open(
                new NodeOptions(
                        directory, OPTIONS, SyncPolicy.ALWAYS, Duration.ofSeconds(1), 1, 1));
    }

    private void assertAnswered() throws InterruptedException {
        assertThat(sink.flushed.take()).containsExactly(request);
        assertThat(sink.results).singleElement().isInstanceOf(AppendResult.Appended.class);
    }

    private static Command.Write append() {
        return new Command.Append(STREAM.defaultPartitionKey(), event());
    }

    private static NewEvent event() {
        return new NewEvent(
                STREAM,
                new byte[] {'E'},
                null,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                new byte[0],
                new byte[0]);
    }

    private static final class Sink implements AppendSink {
        final BlockingQueue<List<AppendRequest>> flushed = new LinkedBlockingQueue<>();
        final List<AppendResult> results = new ArrayList<>();
        private final List<AppendRequest> batch = new ArrayList<>();

        @Override
        public void completed(AppendRequest request, AppendResult result) {
            batch.add(request);
            results.add(result);
        }

        @Override
        public void flush() {
            flushed.add(List.copyOf(batch));
            batch.clear();
        }
    }

    private static final class OldPollListener implements PollListener {
        final CompletableFuture<Integer> result = new CompletableFuture<>();
        private int events;

        @Override
        public boolean onEvent(int index, EventView event) {
            events++;
            return true;
        }

        @Override
        public void onEnd() {
            result.complete(events);
        }

        @Override
        public void onFailure(Failure failure) {
            result.completeExceptionally(new AssertionError(failure));
        }

        @Override
        public void onCancelled() {
            result.cancel(false);
        }
    }

    private record OldNode(LocalNode node) implements Node {
        @Override
        public @Nullable Failure offer(AppendRequest request) {
            return node.offer(request);
        }

        @Override
        public Partitioning partitioning() {
            return node.partitioning();
        }

        @Override
        public @Nullable Failure failureOf(int partitionId) {
            return node.failureOf(partitionId);
        }

        @Override
        public EventReader reader() {
            return node.reader();
        }

        @Override
        public Subscriptions subscriptions() {
            return node.subscriptions();
        }

        @Override
        public NodeStatus status() {
            return node.status();
        }

        @Override
        public void close() {
            node.close();
        }
    }
}
