package io.sierra.cluster.agent;

import io.sierra.cluster.AppendRequest;
import io.sierra.cluster.internal.LegacyAppendAdapter;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.SyncPolicy;
import io.sierra.storage.agent.BucketAgent.Options;
import io.sierra.storage.bucket.Bucket;
import java.time.InstantSource;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * @deprecated Use {@link io.sierra.storage.agent.BucketAgent}.
 */
@Deprecated
public final class BucketAgent implements Runnable {
    private final io.sierra.storage.agent.BucketAgent agent;

    /** Creates an agent that reports errors to its thread's uncaught exception handler. */
    public BucketAgent(
            Partitioning partitioning,
            List<Bucket> buckets,
            SyncPolicy syncPolicy,
            long syncIntervalNanos,
            InstantSource clock,
            IntConsumer onBatch) {
        agent =
                new io.sierra.storage.agent.BucketAgent(
                        partitioning,
                        buckets,
                        new Options(syncPolicy, syncIntervalNanos, /* isEmbedded= */ false),
                        clock,
                        onBatch,
                        BucketAgent::report);
    }

    public @Nullable Failure offer(AppendRequest request) {
        return agent.offer(LegacyAppendAdapter.toCurrent(request));
    }

    public int queued() {
        return agent.queued();
    }

    public void close() {
        agent.close();
    }

    @Override
    public void run() {
        agent.run();
    }

    private static void report(Throwable error) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, error);
    }
}
