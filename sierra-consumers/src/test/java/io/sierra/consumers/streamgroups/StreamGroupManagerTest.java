package io.sierra.consumers.streamgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.TestCluster;
import io.sierra.consumers.streamgroups.GroupRequest.AddConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.Create;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory and the work that the groups of many streams cost. */
@Timeout(60)
final class StreamGroupManagerTest {
    private static final StreamId JOBS = StreamId.of("jobs");
    private static final Create CREATE =
            new Create("g", new GroupDeliveryPosition(1, new TrackedEntry(0, 0), 1));

    private final FakeNode node = new FakeNode();
    private final StateMemoryBudget budget = new StateMemoryBudget(32 << 20);
    private final SubscriptionManager subscriptions = SubscriptionManager.start(node, 1);
    private final StreamGroupManager groups =
            new StreamGroupManager(
                    node, subscriptions, /* maxDeliveries= */ 0, budget, ConsumerClock.SYSTEM);

    /** A call that stores its request, if it has one. */
    private record Call(@Nullable GroupRequest request, CompletableFuture<String> reply)
            implements GroupCall {
        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) {
            return request;
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) {
            return reply.complete("OK");
        }

        @Override
        public void reply(CallBatch round) {
            reply.complete("OK");
        }

        @Override
        public void fail(String error) {
            reply.complete(error);
        }
    }

    @AfterEach
    void close() throws InterruptedException {
        node.readGate.open();
        groups.close();
        subscriptions.close();
        node.close();
        // On a busy machine, thousands of streams outlast the shutdown's timeout.
        TestCluster.await("all memory is released", () -> budget.usedBytes() == 0);
    }

    private CompletableFuture<String> submit(StreamId stream, @Nullable GroupRequest request) {
        if (request instanceof Create) {
            NewEvent event =
                    new NewEvent(
                            stream,
                            new byte[] {'E'},
                            /* id= */ null,
                            ExpectedVersion.any(),
                            NewEvent.NOW,
                            /* payload= */ new byte[0],
                            /* metadata= */ new byte[0]);
            var _ =
                    BlockingAppend.append(
                            node, new Command.Append(stream.defaultPartitionKey(), event));
        }
        Call call = new Call(request, new CompletableFuture<>());
        groups.submit(stream, call);
        return call.reply();
    }

    private List<StreamId> submitToEach(int first, int count, @Nullable GroupRequest request) {
        List<StreamId> streams =
                IntStream.range(first, first + count).mapToObj(i -> StreamId.of("s" + i)).toList();
        List<CompletableFuture<String>> replies =
                streams.stream().map(stream -> submit(stream, request)).toList();
        assertThat(replies).map(CompletableFuture::join).containsOnly("OK");
        return streams;
    }

    @Test
    void everNewStreams_stayWithinTheBudget() {
        for (int first = 0; first < 2500; first += 100) { // about 1,400 fit
            var _ = submitToEach(first, 100, CREATE);
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(budget.limitBytes());
        }

        boolean hasGroup = groups.query(StreamId.of("s0"), stored -> stored.group("g") != null);
        assertThat(hasGroup).isTrue();
    }

    @Test
    void callsQueuedForTooManyStreams_areRejected() {
        node.readGate.close();
        for (int i = 0; i < budget.limitBytes() / GroupHeapEstimator.STREAM_BYTES; i++) {
            assertThat(submit(StreamId.of("s" + i), /* request= */ null)).isNotDone();
        }

        assertThat(submit(JOBS, /* request= */ null).join())
                .startsWith("OOM not enough memory for the consumer groups of another stream");
    }

    @Test
    void otherState_evictsIdleGroups() throws InterruptedException {
        var _ = submitToEach(0, 10, CREATE);

        TestCluster.await("they are evicted", () -> budget.tryReserve(budget.limitBytes()));

        budget.release(budget.limitBytes());
    }

    @Test
    void groups_evictOtherCaches() {
        AtomicLong cachedBytes = new AtomicLong(budget.limitBytes());
        budget.forceReserve(cachedBytes.get());
        budget.addCache(_ -> budget.release(cachedBytes.getAndSet(0)));

        assertThat(submit(JOBS, CREATE).join()).isEqualTo("OK");
    }

    @Test
    void fullDisk_changesNothing_andLeaksNoMemory() throws IOException, InterruptedException {
        assertThat(submit(JOBS, CREATE).join()).isEqualTo("OK");
        node.rejectAppendsWith(new Failure.DiskFull(/* usableBytes= */ 0));

        assertThat(submit(JOBS, new AddConsumer("g", "a")).join()).containsIgnoringCase("disk");

        long bytes = GroupHeapEstimator.STREAM_BYTES + GroupHeapEstimator.ofGroup("g");
        TestCluster.await("the reservation ends", () -> budget.usedBytes() == bytes);
        node.rejectAppendsWith(null);
        assertThat(submit(JOBS, new AddConsumer("g", "a")).join()).isEqualTo("OK");
        assertThat(groups.destroyAll(JOBS)).isTrue();
    }

    /** A thread would block on the closed gate as soon as it read anything. */
    @Test
    void readOfManyEmptyStreams_needsNeitherTheirThreadsNorStorage() throws InterruptedException {
        List<StreamId> streams = submitToEach(0, 1000, CREATE);
        var _ = submitToEach(0, 1000, new AddConsumer("g", "a"));
        Take take =
                new Take(
                        "g",
                        "a",
                        new DeliveryLimit(1, 1),
                        GroupRequest.NONE,
                        /* needsNoAck= */ false);
        TestCluster.await(
                "all are idle",
                () -> groups.findStreamsWithoutEntries(streams, take).cardinality() == 1000);
        node.readGate.close();

        TestCluster.await(
                "all are empty",
                () -> groups.findStreamsWithoutEntries(streams, take).cardinality() == 1000);

        assertThat(node.readGate.waiting()).isZero();
    }
}
