package io.sierra.storage.testing;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Background executors that run appends on the calling thread, so that a test can mix {@link
 * EventStore#append} with direct calls to a bucket.
 */
public final class InlineWriteExecutors implements BackgroundExecutors {
    private final BackgroundExecutors threads = BackgroundExecutors.withDedicatedThreads();
    private final long startNanos = System.nanoTime();
    private Runnable handOver = () -> {};

    private InlineWriteExecutors() {}

    public static EventStore open(Device device, StoreOptions options) throws IOException {
        InlineWriteExecutors background = new InlineWriteExecutors();
        EventStore store = TestStores.open(device, options, background);
        background.handOver =
                () -> {
                    for (int id = 0; id < store.partitioning().partitionCount(); id++) {
                        store.engine()
                                .buckets()
                                .get(store.partitioning().bucketOf(id))
                                .watermark(id)
                                .releaseOwnership();
                    }
                };
        return store;
    }

    @Override
    public List<Thread> newThreadsFor(List<BucketAgent> agents) {
        return List.of();
    }

    @Override
    public synchronized void runInline(BucketAgent agent) {
        handOver.run();
        agent.doWork(startNanos);
        handOver.run();
    }

    @Override
    public Executor preallocationExecutor() {
        return threads.preallocationExecutor();
    }

    @Override
    public IndexOptions indexOptions() {
        return threads.indexOptions();
    }

    @Override
    public void runAll(List<? extends Runnable> tasks) {
        threads.runAll(tasks);
    }

    @Override
    public void close() {
        threads.close();
    }
}
