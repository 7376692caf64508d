package io.sierra.storage.agent;

import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Distributes the buckets of a standalone store evenly over several {@link BucketAgent}s. */
public final class BucketAgents {
    private final Partitioning partitioning;
    private final List<BucketAgent> agents;

    /**
     * Creates the agents, each of which needs a thread.
     *
     * @param buckets all buckets of the store
     * @param count number of agents; must divide the number of buckets
     */
    public BucketAgents(
            Partitioning partitioning,
            List<Bucket> buckets,
            int count,
            BucketAgent.Options options,
            InstantSource clock,
            IntConsumer onBatch,
            Consumer<Throwable> onError) {
        this.partitioning = partitioning;
        List<BucketAgent> all = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            List<Bucket> owned = new ArrayList<>();
            for (int id = number; id < buckets.size(); id += count) {
                owned.add(buckets.get(id));
            }
            all.add(new BucketAgent(partitioning, owned, options, clock, onBatch, onError));
        }
        this.agents = List.copyOf(all);
    }

    /** Returns the largest agent count up to {@code limit} that divides the bucket count. */
    public static int balancedThreadCount(int buckets, int limit) {
        int count = Math.min(limit, buckets);
        while (buckets % count != 0) {
            count--;
        }
        return count;
    }

    /**
     * Returns the best agent count for a number of processors. More agents would sync smaller
     * batches more often, and take processors from the callers.
     */
    public static int defaultThreadCount(int processors) {
        return Math.max(1, processors / 2);
    }

    public List<BucketAgent> all() {
        return agents;
    }

    public BucketAgent agentFor(int bucketId) {
        return agents.get(bucketId % agents.size());
    }

    /** Queues an append with its bucket's agent, see {@link BucketAgent#offer}. */
    public @Nullable Failure offer(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        return agentFor(partitioning.bucketOf(partitionId)).offer(request);
    }

    /** Closes all agents, see {@link BucketAgent#close}. */
    public void close() {
        agents.forEach(BucketAgent::close);
    }
}
