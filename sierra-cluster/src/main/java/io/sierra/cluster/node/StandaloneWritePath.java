package io.sierra.cluster.node;

import io.sierra.cluster.NodeOptions;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.agent.BucketAgents;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.FailFastThreadGroup;
import io.sierra.storage.deadline.DeadlineClock;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreState;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The write path of a standalone node, which leads every partition and is its own quorum. */
public final class StandaloneWritePath implements WritePath {
    private static final Logger LOG = LoggerFactory.getLogger(StandaloneWritePath.class);

    private final StoreEngine store;
    private final List<Bucket> buckets;
    private final BucketAgents agents;
    private final DeadlineService deadlines;
    private final FailFastThreadGroup threads;

    /** Runs {@link #endReplicaWait} at most once, and is awaited before the store closes. */
    private final AtomicReference<@Nullable Thread> replicaWaitEnder = new AtomicReference<>();

    /**
     * Starts the writer threads of a store.
     *
     * @param onBatch receives a bucket id whenever new events in that bucket become readable
     */
    public StandaloneWritePath(
            NodeOptions options,
            StoreEngine store,
            Device device,
            IntConsumer onBatch,
            DeadlineOptions deadlineOptions) {
        this.store = store;
        this.buckets = store.buckets();
        this.agents =
                new BucketAgents(
                        store.partitioning(),
                        buckets,
                        options.writerThreads(),
                        new BucketAgent.Options(
                                options.syncPolicy(),
                                options.syncInterval().toNanos(),
                                /* isEmbedded= */ false),
                        deadlineOptions.clock(),
                        onBatch,
                        FailFastThreadGroup::logAndHalt);
        this.deadlines =
                new DeadlineService(
                        buckets.stream().map(Bucket::deadlineScheduler).toList(),
                        store.partitioning(),
                        store.reader(),
                        device,
                        store.restoreState()::state,
                        deadlineOptions,
                        DeadlineClock.Peers.NONE,
                        store.readCacheBudget());
        this.threads = new FailFastThreadGroup("sierra-bucket", agents.all());
    }

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        if (store.restoreState().state().awaitsReplicas() && replicaWaitEnder.get() == null) {
            Thread ender = Thread.ofVirtual().unstarted(this::endReplicaWait);
            if (replicaWaitEnder.compareAndSet(null, ender)) {
                ender.start();
            }
        }
        int partitionId = store.partitioning().partitionOf(request.partitionKey());
        return switch (buckets.get(store.partitioning().bucketOf(partitionId)).state()) {
            case Bucket.Open _ -> agents.offer(request);
            case Bucket.Loading loading -> loading.failureOf(partitionId);
            case Bucket.Failed failed -> failed.failureOf(partitionId);
        };
    }

    /**
     * A restored store that has served appends as a single server grows into a cluster like any
     * other store. A start that only inspects the store keeps the wait for replicas.
     */
    private void endReplicaWait() {
        try {
            store.restoreState().update(RestoreState::withReplicaWaitEnded);
        } catch (IOException e) {
            LOG.debug("cannot save the state of the restore", e); // the next start tries again
        }
    }

    @Override
    public int queuedAppendCount(int bucketId) {
        return agents.agentFor(bucketId).queuedAppendCount();
    }

    @Override
    public DeadlineService deadlineService() {
        return deadlines;
    }

    @Override
    public void close() {
        agents.close();
        threads.join();
        deadlines.close();
        Thread ender = replicaWaitEnder.get();
        if (ender != null) {
            try {
                ender.join();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
