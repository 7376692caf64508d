package io.sierra.server.testing;

import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.io.Device;
import io.sierra.storage.resources.ReplicaCopyProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory node with one writer thread per bucket. Events become visible before they are
 * acknowledged. Tests can block its appends and reads, or make them fail.
 */
public final class FakeNode extends AbstractMemoryNode {
    /** Close this gate to block appends after they have been accepted. */
    public final ThreadGate appendGate = new ThreadGate();

    /** Close this gate to block reads after they have started. */
    public final ThreadGate readGate = new ThreadGate();

    private final ReadBarriers barriers =
            new FakeReadBarriers((receiver, id) -> readIndex(id, receiver));
    private final FakeCluster cluster = new FakeCluster(barriers);
    private final FakeStoreStatus storeStatus = new FakeStoreStatus(this::summary, this::failureOf);
    private final Partitioning partitioning;
    private final List<FakePartition> partitions;
    private final List<BlockingQueue<AppendRequest>> mailboxes;
    private final List<Thread> bucketThreads;
    private final FakeReader reader;
    private final CommitPublisher commits;
    private final Map<Integer, Failure> failedPartitions = new ConcurrentHashMap<>();
    private volatile @Nullable Failure rejection;
    private volatile boolean closed;
    private volatile boolean isInCluster;
    private volatile String bucketState = "writable";
    private volatile String stall = "";
    public volatile String hang = "";
    private volatile @Nullable Failure appendFailure;

    /** Simulates the leaders' read index replies; null if local reads are always current. */
    private volatile @Nullable ObjIntConsumer<ReadIndexCallback> leaders;

    /** Whether the node has heard no majority for too long; needs {@link #follow}. */
    public volatile boolean isIsolated;

    /** Set before a server starts, to let it keep small files. */
    public volatile @Nullable Device directory;

    /** Incomplete for a node that has just started; needs {@link #follow}. */
    public volatile CompletableFuture<Void> firstContact = CompletableFuture.completedFuture(null);

    private final LeaderConnectivity connectivity =
            new LeaderConnectivity() {
                @Override
                public int firstUnreachablePartition(int[] partitionIds) {
                    return COMPLETE;
                }

                @Override
                public boolean isIsolated() {
                    return isIsolated;
                }

                @Override
                public CompletableFuture<Void> initialConnectivity() {
                    return firstContact;
                }

                @Override
                public Duration isolationTimeout() {
                    return ALONE.isolationTimeout();
                }
            };

    /** Creates a node with 32 partitions in 4 buckets. */
    public FakeNode() {
        this(new Partitioning(32, 4));
    }

    public FakeNode(Partitioning partitioning) {
        this.partitioning = partitioning;
        this.partitions =
                IntStream.range(0, partitioning.partitionCount())
                        .mapToObj(FakePartition::new)
                        .toList();
        this.reader = new FakeReader(partitioning, partitions, readGate);
        this.commits =
                new CommitPublisher(
                        this::failureOf,
                        () -> CommitPublisher.NO_VERSION,
                        () -> connectivity,
                        WatchListener.NONE);
        this.mailboxes = new ArrayList<>();
        for (int bucket = 0; bucket < partitioning.bucketCount(); bucket++) {
            mailboxes.add(new LinkedBlockingQueue<>());
        }
        this.bucketThreads =
                mailboxes.stream()
                        .map(m -> Thread.ofPlatform().daemon().name("bucket").start(() -> serve(m)))
                        .toList();
    }

    /** Makes this a cluster node, and returns its cluster. */
    public FakeCluster join() {
        isInCluster = true;
        return cluster;
    }

    public void join(ClusterStatus status) {
        join().status = status;
    }

    @Override
    public @Nullable Cluster cluster() {
        return isInCluster ? cluster : null;
    }

    @Override
    public StoreStatus storeStatus() {
        return storeStatus;
    }

    public void reportCopy(ReplicaCopyProgress.Reading reading) {
        storeStatus.replicaCopyProgress = reading;
    }

    public void reportClone(CloneProgress progress) {
        join().cloneProgress = progress;
    }

    public void reportScrub(ScrubStatus status) {
        storeStatus.scrubStatus = status;
    }

    /** Makes the node report that it receives no new events, for the given reason. */
    public void stallFor(String reason) {
        stall = reason;
    }

    /** Makes the node act as a follower, which gets read indexes from {@code newLeaders}. */
    public void follow(ObjIntConsumer<ReadIndexCallback> newLeaders) {
        leaders = newLeaders;
        isInCluster = true;
    }

    @Override
    public CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds) {
        CompletableFuture<@Nullable Failure> barrier = new CompletableFuture<>();
        barriers.start(partitionIds, barrier::complete);
        return barrier;
    }

    @Override
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        ObjIntConsumer<ReadIndexCallback> asked = leaders;
        if (asked == null) {
            super.readIndex(partitionId, receiver);
        } else {
            asked.accept(receiver, partitionId);
        }
    }

    /** Rejects appends with the given failure, or accepts them again if it is null. */
    public void rejectAppendsWith(@Nullable Failure failure) {
        rejection = failure;
    }

    /** Fails accepted appends with the given failure, or stores them again if it is null. */
    public void failAppendsWith(@Nullable Failure failure) {
        appendFailure = failure;
    }

    public void guaranteeReplicas(int replicas) {
        join().guaranteedReplicaCount = replicas;
    }

    @Override
    public @Nullable Device directory() {
        return directory;
    }

    public void failDisk() {
        bucketState = "failed";
    }

    /** Makes reads fail with the given message, or succeed again if it is null. */
    public void failReadsWith(@Nullable String problem) {
        reader.failWith(problem);
    }

    /** Takes a partition offline for reads and subscriptions. */
    public void failPartition(int partitionId) {
        failPartition(partitionId, new Failure.PartitionFailed(partitionId, "a test"));
    }

    /** Makes reads of and subscriptions to a partition fail with the given failure. */
    public void failPartition(int partitionId, Failure failure) {
        failedPartitions.put(partitionId, failure);
        commits.publishBatchCommitted(partitioning.bucketOf(partitionId));
    }

    @Override
    public Partitioning partitioning() {
        return partitioning;
    }

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        Failure failure = closed ? new Failure.ShuttingDown() : rejection;
        if (failure != null) {
            return failure;
        }
        mailboxes.get(partitioning.bucketOf(partitionOf(request))).add(request);
        return null;
    }

    @Override
    public @Nullable Failure failureOf(int partitionId) {
        return partitioning.hasPartition(partitionId)
                ? failedPartitions.get(partitionId)
                : new Failure.NoSuchPartition(partitionId, partitioning.partitionCount());
    }

    @Override
    public NodeReader reader() {
        return NodeReader.standalone(reader);
    }

    @Override
    public CommitPublisher commits() {
        return commits;
    }

    private NodeStatus summary() {
        List<NodeStatus.BucketStatus> buckets =
                IntStream.range(0, partitioning.bucketCount())
                        .mapToObj(b ->
                                new NodeStatus.BucketStatus(
                                        b,
                                        bucketState,
                                        "",
                                        "clean",
                                        1,
                                        4096,
                                        7,
                                        4096,
                                        mailboxes.get(b).size()))
                        .toList();
        return new NodeStatus(
                "memory",
                "always",
                12,
                buckets,
                partitions.stream().map(FakePartition::watermark).toList(),
                new NodeStatus.Mappings(3, 100, 4096, 0),
                new NodeStatus.IndexRebuild("off", 0, 0, 0),
                new NodeStatus.Indexes(0, 0, 0, "", /* areMergesLate= */ false));
    }

    @Override
    public NodeAvailability availability() {
        return new NodeAvailability() {
            @Override
            public String describeClusterThreadHang() {
                return hang;
            }

            @Override
            public String stallReason() {
                return stall;
            }
        };
    }

    @Override
    public void close() {
        closed = true;
        appendGate.open();
        readGate.open();
        bucketThreads.forEach(Thread::interrupt);
    }

    private int partitionOf(AppendRequest request) {
        return partitioning.partitionOf(request.partitionKey());
    }

    private void serve(BlockingQueue<AppendRequest> mailbox) {
        List<AppendRequest> batch = new ArrayList<>();
        try {
            while (!closed) {
                batch.add(mailbox.take());
                appendGate.pass();
                mailbox.drainTo(batch);
                complete(batch);
                batch.clear();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void complete(List<AppendRequest> batch) {
        Set<AppendSink> sinks = new HashSet<>();
        for (AppendRequest request : batch) {
            FakePartition partition = partitions.get(partitionOf(request));
            Failure failure = appendFailure;
            request.sink()
                    .onCompleted(
                            request,
                            failure == null ? partition.append(request) : new Refused(failure));
            sinks.add(request.sink());
        }
        sinks.forEach(AppendSink::flush);
        for (AppendRequest request : batch) {
            commits.publishBatchCommitted(partitioning.bucketOf(partitionOf(request)));
        }
    }
}
