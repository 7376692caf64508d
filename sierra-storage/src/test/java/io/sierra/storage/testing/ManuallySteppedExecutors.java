package io.sierra.storage.testing;

import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.ManualExecutor;
import io.sierra.storage.index.TestIndexOptions;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/** Background executors that run tasks only when a test steps them, on the test's thread. */
public final class ManuallySteppedExecutors implements BackgroundExecutors {
    private final ManualExecutor allocation = new ManualExecutor();
    private final ManualExecutor sealing = new ManualExecutor();
    private final ManualExecutor merging = new ManualExecutor();
    private final ManualExecutor rebuilding = new ManualExecutor();
    private final ManualExecutor listing = new ManualExecutor();
    private final IndexOptions indexes;
    private final long startNanos = System.nanoTime();
    private boolean isAllocating = true;

    public ManuallySteppedExecutors(int fanOut) {
        this.indexes =
                TestIndexOptions.of(
                        sealing,
                        merging,
                        rebuilding,
                        listing,
                        fanOut,
                        /* quietMillis= */ 1,
                        /* firstRetryMillis= */ 0,
                        /* lastRetryMillis= */ 0);
    }

    @Override
    public Executor preallocationExecutor() {
        return isAllocating ? allocation : _ -> {};
    }

    /** Disables preallocation for stores that are opened from now on. */
    public void neverAllocate() {
        isAllocating = false;
    }

    @Override
    public IndexOptions indexOptions() {
        return indexes;
    }

    /** Runs one index rebuild or compaction step. Returns false if none is queued. */
    public boolean stepRebuilding() {
        return rebuilding.runOne();
    }

    /** Writes the next pending index. Returns false if none is queued. */
    public boolean stepSealing() {
        return sealing.runOne();
    }

    /** Runs one randomly chosen task. Returns false if none is queued. */
    public boolean step(RandomGenerator random) {
        List<ManualExecutor> waiting = waiting();
        return !waiting.isEmpty() && waiting.get(random.nextInt(waiting.size())).runOne();
    }

    /** Runs up to {@code limit} tasks. Returns true if that emptied all queues. */
    public boolean settle(int limit) {
        for (int done = 0; done < limit; done++) {
            List<ManualExecutor> waiting = waiting();
            if (waiting.isEmpty()) {
                return true;
            }
            // Delays are ignored, so a task that retries until another executor has caught up
            // would starve that executor under a fixed priority.
            waiting.get(done < limit / 2 ? 0 : done % waiting.size()).runOne();
        }
        return false;
    }

    private List<ManualExecutor> waiting() {
        return List.of(allocation, sealing, merging, rebuilding, listing).stream()
                .filter(executor -> !executor.isIdle())
                .toList();
    }

    @Override
    public void runAll(List<? extends Runnable> tasks) {
        tasks.forEach(Runnable::run);
    }

    @Override
    public List<Thread> newThreadsFor(List<BucketAgent> agents) {
        return List.of();
    }

    /** Runs the agent's queued work at a fixed time, so that no timer fires. */
    @Override
    public void runInline(BucketAgent agent) {
        do {
            agent.doWork(startNanos);
        } while (agent.isWaitingForColdStorage());
    }

    @Override
    public void close() {
        allocation.clear();
        sealing.clear();
        merging.clear();
        rebuilding.clear();
        listing.clear();
    }
}
