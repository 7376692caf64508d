package io.sierra.storage;

import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.ManualExecutor;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/** Background work that goes on only when it is told to, in the caller's thread. */
final class SteppedBackground implements BackgroundExecutors {
    private final ManualExecutor allocation = new ManualExecutor();
    private final ManualExecutor sealing = new ManualExecutor();
    private final ManualExecutor merging = new ManualExecutor();
    private final ManualExecutor rebuilding = new ManualExecutor();
    private final ManualExecutor listing = new ManualExecutor();
    private final IndexOptions indexes;
    private final long startNanos = System.nanoTime();
    private boolean isAllocating = true;

    SteppedBackground(int fanOut) {
        this.indexes =
                new IndexOptions(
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
    public Executor allocation() {
        return isAllocating ? allocation : _ -> {};
    }

    /** Prepares no room ahead in a store that is opened from now on. */
    void neverAllocate() {
        isAllocating = false;
    }

    @Override
    public IndexOptions indexes() {
        return indexes;
    }

    /** Goes on with missing indexes, bucket by bucket; false if there is nothing to be done. */
    boolean stepRebuilding() {
        return rebuilding.runOne();
    }

    /** Writes the next index that waits in memory; false if there is nothing to be done. */
    boolean stepSealing() {
        return sealing.runOne();
    }

    /** Runs one piece of waiting work, any; false if there is none. */
    boolean step(RandomGenerator random) {
        List<ManualExecutor> waiting = waiting();
        return !waiting.isEmpty() && waiting.get(random.nextInt(waiting.size())).runOne();
    }

    /** Runs up to {@code limit} pieces of work; false if there was more than that. */
    boolean settle(int limit) {
        for (int done = 0; done < limit; done++) {
            List<ManualExecutor> waiting = waiting();
            if (waiting.isEmpty()) {
                return true;
            }
            waiting.getFirst().runOne();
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
    public List<Thread> threadsFor(List<BucketAgent> agents) {
        return List.of();
    }

    /** Carries out what the agent was given, at a time at which nothing else is due. */
    @Override
    public void runInline(BucketAgent agent) {
        do {
            agent.doWork(startNanos);
        } while (agent.waitsForArchive());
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
