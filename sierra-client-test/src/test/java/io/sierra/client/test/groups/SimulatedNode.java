package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.testing.AbstractMemoryNode;
import io.sierra.server.testing.FakeCluster;
import io.sierra.server.testing.FakeStoreStatus;
import io.sierra.storage.agent.AppendRequest;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Replaces storage and replication. Appends take time, compete, and become visible late. */
final class SimulatedNode extends AbstractMemoryNode {
    private final SharedLog log;
    private final int maxLatencyMillis;
    private final Supplier<@Nullable ClusterStatus> cluster;
    private final ReplicaReader reader;
    private final CommitPublisher commits = new CommitPublisher(this::failureOf);
    private long replicatedSize;

    SimulatedNode(SharedLog log, int maxLatencyMillis, Supplier<@Nullable ClusterStatus> cluster) {
        this.log = log;
        this.maxLatencyMillis = maxLatencyMillis;
        this.cluster = cluster;
        this.reader = new ReplicaReader(log);
        Scheduler.process().start(this::replicate);
    }

    private void replicate() {
        while (true) {
            Scheduler.await(() -> log.size() > replicatedSize);
            awaitNetwork();
            replicatedSize = log.size();
            long[] ends = log.ends();
            for (int id = 0; id < ends.length; id++) {
                reader.advance(id, ends[id]);
            }
            commits.publishBatchCommitted(/* bucketId= */ 0);
        }
    }

    private void awaitNetwork() {
        Scheduler.sleep(Choices.between(0, maxLatencyMillis));
    }

    /** Blocks, which makes no difference, because a group waits for each of its appends. */
    @Override
    public @Nullable Failure offer(AppendRequest request) {
        int partitionId = log.partitioning.partitionOf(request.partitionKey());
        awaitNetwork();
        if (Scheduler.process().storageFails()) {
            return new Failure.NoLeader(partitionId);
        }
        AppendResult result;
        if (Scheduler.process().storageFails()) {
            Scheduler.process().start(() -> commitLate(request));
            result = new AppendResult.Refused(new Failure.OutcomeUnknown(partitionId));
        } else {
            result = log.append(request.partitionKey(), request.events());
        }
        awaitNetwork();
        request.sink().onCompleted(request, result);
        request.sink().flush();
        return null;
    }

    private void commitLate(AppendRequest request) {
        Scheduler.sleep(Choices.between(0, 3 * maxLatencyMillis));
        var _ = log.append(request.partitionKey(), request.events());
    }

    @Override
    public @Nullable Failure awaitLatestEnd(int partitionId) {
        long end = log.partition(partitionId).size();
        awaitNetwork();
        reader.advance(partitionId, end);
        return null;
    }

    @Override
    public Partitioning partitioning() {
        return log.partitioning;
    }

    @Override
    public @Nullable Failure failureOf(int partitionId) {
        return null;
    }

    @Override
    public NodeReader reader() {
        return NodeReader.standalone(reader);
    }

    @Override
    public CommitPublisher commits() {
        return commits;
    }

    @Override
    public @Nullable FakeCluster cluster() {
        ClusterStatus status = cluster.get();
        return status == null ? null : FakeCluster.of(status);
    }

    @Override
    public StoreStatus storeStatus() {
        return new FakeStoreStatus(
                () -> {
                    throw new UnsupportedOperationException(
                            "groups do not read the summary of the store");
                },
                this::failureOf);
    }

    @Override
    public void close() {}
}
