package io.sierra.storage;

import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.concurrent.Threads;
import io.sierra.storage.index.IndexMaintenance;
import io.sierra.storage.index.IndexOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Executors of a store's work beside its callers' threads. */
interface Background extends AutoCloseable {

    /** Allocates room ahead of the writers. */
    Executor allocation();

    /** Options of the indexes, with the executors that write and merge them. */
    IndexOptions indexes();

    /**
     * Runs all tasks, several at a time, and returns when they are done. Interrupts of the caller
     * do not reach them: they would close the files that a task works on.
     */
    void runAll(List<? extends Runnable> tasks);

    /** Threads for agents, not yet started. They end when the agents are closed. */
    List<Thread> threadsFor(List<BucketAgent> agents);

    /** Lets an agent without a thread of its own go on with what it was given. */
    default void goOn(BucketAgent agent) {}

    /** Starts no more work and waits for the work under way. */
    @Override
    void close();

    /** Threads of its own, as a server wants them. */
    static Background threads() {
        return new Background() {
            private final IndexMaintenance maintenance = new IndexMaintenance();
            private final ExecutorService allocation =
                    Executors.newSingleThreadExecutor(
                            Thread.ofPlatform().daemon().name("sierra-allocator").factory());

            @Override
            public Executor allocation() {
                return allocation;
            }

            @Override
            public IndexOptions indexes() {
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
            public List<Thread> threadsFor(List<BucketAgent> agents) {
                return agents.stream()
                        .map(agent ->
                                Thread.ofPlatform().daemon().name("sierra-bucket").unstarted(agent))
                        .toList();
            }

            @Override
            public void close() {
                allocation.shutdown();
                maintenance.close();
            }
        };
    }
}
