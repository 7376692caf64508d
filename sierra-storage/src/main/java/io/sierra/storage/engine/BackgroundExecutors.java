package io.sierra.storage.engine;

import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.concurrent.Threads;
import io.sierra.storage.index.IndexExecutors;
import io.sierra.storage.index.IndexOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The executors and threads on which a store does its background work. */
public interface BackgroundExecutors extends AutoCloseable {

    /** Returns the executor that preallocates disk space ahead of the writers. */
    Executor preallocationExecutor();

    /** Returns the index options, including the executors that write and merge indexes. */
    IndexOptions indexOptions();

    /**
     * Runs the tasks in parallel and waits for them. An interrupt of the caller is not propagated,
     * because it would close the files that a task is using.
     */
    void runAll(List<? extends Runnable> tasks);

    /** Returns an unstarted thread for each agent. A thread ends when its agent is closed. */
    List<Thread> newThreadsFor(List<BucketAgent> agents);

    /** Runs an agent's queued work on the calling thread, if the agent has no thread of its own. */
    default void runInline(BucketAgent agent) {}

    /** Starts a task's thread, unless a test runs the task's steps itself. */
    default void start(PeriodicTask task) {}

    /** Stops accepting work and waits for running tasks. */
    @Override
    void close();

    /** Returns the production implementation, which uses dedicated threads. */
    static BackgroundExecutors withDedicatedThreads() {
        return new BackgroundExecutors() {
            private final IndexExecutors maintenance = new IndexExecutors();
            private final ExecutorService allocation =
                    Executors.newSingleThreadExecutor(
                            Thread.ofPlatform().daemon().name("sierra-allocator").factory());

            @Override
            public Executor preallocationExecutor() {
                return allocation;
            }

            @Override
            public IndexOptions indexOptions() {
                return IndexOptions.of(maintenance);
            }

            @Override
            public void runAll(List<? extends Runnable> tasks) {
                int processors = Runtime.getRuntime().availableProcessors();
                int count = Math.min(processors, tasks.size());
                Queue<Runnable> waiting = new ConcurrentLinkedQueue<>(tasks);
                List<Thread> threads = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    threads.add(
                            Thread.ofPlatform()
                                    .name("sierra-open-" + i)
                                    .start(() -> {
                                        for (Runnable task; (task = waiting.poll()) != null; ) {
                                            task.run();
                                        }
                                    }));
                }
                Threads.join(threads);
            }

            @Override
            public List<Thread> newThreadsFor(List<BucketAgent> agents) {
                return agents.stream()
                        .map(agent ->
                                Thread.ofPlatform().daemon().name("sierra-bucket").unstarted(agent))
                        .toList();
            }

            @Override
            public void start(PeriodicTask task) {
                task.start();
            }

            @Override
            public void close() {
                allocation.shutdown();
                maintenance.close();
            }
        };
    }
}
