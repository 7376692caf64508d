package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.agent.SyncPolicy;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Bounds the syncs, messages and allocations of a batch that touches every partition. The test
 * thread runs all bucket threads' loops with a stopped clock, so the counts do not depend on
 * timing.
 */
final class AppendCostTest {
    private static final int PARTITIONS = 32;
    private static final int BATCH = 2 * PARTITIONS;
    private static final int BATCHES = 20;
    private static final List<Member> MEMBERS =
            List.of(new Member(0, 10), new Member(1, 11), new Member(2, 12));

    @TempDir Path directory;

    private final List<StoreEngine> stores = new ArrayList<>();
    private final List<ReplicaManager> nodes = new ArrayList<>();
    private long now;
    private int messages;
    private int appended;

    /** Totals of all nodes. */
    private record Cost(double syncsPerBatch, double messagesPerBatch, long bytesPerAppend) {}

    private final AppendSink sink =
            new AppendSink() {
                @Override
                public void onCompleted(AppendRequest request, AppendResult result) {
                    appended += result instanceof AppendResult.Appended ? 1 : 0;
                }

                @Override
                public void flush() {}
            };

    @AfterEach
    void close() throws IOException {
        for (StoreEngine store : stores) {
            store.close();
        }
    }

    @Test
    void batchOnOneNode_takesOneSync() throws IOException {
        StoreEngine store =
                StoreEngine.open(
                        FileDevice.open(directory),
                        TestOptions.smallSegments(PARTITIONS, 1).withSegmentSizeBytes(4 << 20),
                        InstantSource.system());
        stores.add(store);
        BucketAgent agent =
                new BucketAgent(
                        store.partitioning(),
                        store.buckets(),
                        new BucketAgent.Options(SyncPolicy.ALWAYS, 0, /* isEmbedded= */ false),
                        InstantSource.system(),
                        _ -> {},
                        e -> {
                            throw new AssertionError(e);
                        });
        now = System.nanoTime();

        Cost cost = measure(agent::offer, () -> agent.doWork(now));

        assertThat(cost.syncsPerBatch).isEqualTo(1);
        assertThat(cost.bytesPerAppend).isLessThan(1_500);
    }

    @Test
    void batchOnThreeNodes_takesOneSyncPerNode_andThreeMessagesPerFollower() throws IOException {
        formCluster();

        Cost cost = measure(nodes.getFirst()::offer, this::runUntilIdle);

        assertThat(cost.syncsPerBatch).isEqualTo(3);
        assertThat(cost.messagesPerBatch).as("entries, ACK and commit notice").isEqualTo(2 * 3);
        assertThat(cost.bytesPerAppend).isLessThan(8_000);
    }

    private void formCluster() throws IOException {
        for (Member member : MEMBERS) {
            StoreEngine store =
                    StoreEngine.openReplica(
                            FileDevice.open(directory.resolve("node" + member.node())),
                            TestOptions.smallSegments(PARTITIONS, 1).withSegmentSizeBytes(4 << 20),
                            InstantSource.system());
            stores.add(store);
            PeerMessageSender links =
                    (to, bytes) -> {
                        messages++;
                        nodes.get(to).onMessages(member.node(), ByteBuffer.wrap(bytes));
                        return true;
                    };
            ReplicaContext context =
                    new ReplicaContext(
                            member,
                            links,
                            new ReplicaStateTable(PARTITIONS),
                            _ -> {},
                            _ -> {},
                            InstantSource.system(),
                            new Random(member.node()),
                            new ReplicaMemoryLimits(1 << 20, 1 << 20, 1 << 20),
                            LogCopyThrottle.NONE,
                            ReplicationTimeouts.DEFAULT);
            nodes.add(
                    new ReplicaManager(
                            store.partitioning(),
                            store.buckets(),
                            /* threads= */ 1,
                            context,
                            () -> now));
        }
        nodes.getFirst().bootstrap(MEMBERS.size());
        nodes.getFirst()
                .setTargetVoters(
                        IntStream.range(0, PARTITIONS)
                                .boxed()
                                .collect(Collectors.toMap(id -> id, _ -> MEMBERS)));
        for (int tick = 0; tick < 100; tick++) {
            now += TimeUnit.MILLISECONDS.toNanos(100);
            runUntilIdle();
        }
    }

    private void runUntilIdle() {
        for (int work = 1; work > 0; ) {
            work = 0;
            for (ReplicaManager node : nodes) {
                work += node.agents().getFirst().doWork(now);
            }
        }
    }

    private Cost measure(Consumer<AppendRequest> offer, Runnable run) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        batch().forEach(offer); // loads classes, and allocates the caches
        run.run();
        long syncsBefore = syncs();
        long bytes = 0;
        messages = 0;
        appended = 0;
        for (int i = 0; i < BATCHES; i++) {
            batch().forEach(offer);
            long before = threads.getCurrentThreadAllocatedBytes();
            run.run();
            bytes += threads.getCurrentThreadAllocatedBytes() - before;
        }
        assertThat(appended).isEqualTo(BATCHES * BATCH);
        return new Cost(
                (double) (syncs() - syncsBefore) / BATCHES,
                (double) messages / BATCHES,
                bytes / appended);
    }

    private long syncs() {
        return stores.stream().mapToLong(store -> store.bucket(0).status().syncs()).sum();
    }

    private List<AppendRequest> batch() {
        List<AppendRequest> requests = new ArrayList<>();
        for (int n = 0; requests.size() < BATCH; n++) {
            StreamId stream = StreamId.of("order-" + n);
            PartitionKey key = stream.defaultPartitionKey();
            if (stores.getFirst().partitioning().partitionOf(key) == requests.size() % PARTITIONS) {
                NewEvent event =
                        new NewEvent(
                                stream,
                                new byte[] {'E'},
                                null,
                                ExpectedVersion.any(),
                                NewEvent.NOW,
                                new byte[128],
                                new byte[0]);
                requests.add(new AppendRequest(key, List.of(event), List.of(), sink) {});
            }
        }
        return requests;
    }
}
