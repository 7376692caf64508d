package io.sierra.backup.restore;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.targets.ObjectStoreDevice;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.resources.HeapBudgetPlan;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/**
 * The threads of a restore. Workers change only files: the thread that submits a task also handles
 * its result, so the state of the restore needs no locks.
 */
public final class RestoreWorkers implements AutoCloseable {
    /** Enough to hide the latency of an object store. */
    private static final int MIN_REMOTE_DOWNLOADS = 8;

    /** The heap that allows one more thread of each kind. */
    private static final long HEAP_BYTES_PER_THREAD = 64L << 20;

    /** The indexes that are being built share this fraction of the heap. */
    private static final int INDEX_HEAP_DIVISOR = 3;

    private final long heapBytes = HeapBudgetPlan.CURRENT.heapBytes();
    private final int downloadThreads;

    /** One more than the processors, because these threads also wait for syncs. */
    private final int indexThreads = threadsUpTo(Runtime.getRuntime().availableProcessors() + 1);

    private final ExecutorService downloads;
    private final ExecutorService indexers = pool("sierra-restore-index-", indexThreads);
    private final BlockingQueue<IoRunnable> completions = new LinkedBlockingQueue<>();
    private int unfinished;

    interface Task<T> {
        T run() throws IOException;
    }

    /** Copies few local files at a time, so that each is still cached when its indexing starts. */
    public RestoreWorkers(BackupTarget source) {
        boolean isRemote = source.device() instanceof ObjectStoreDevice;
        downloadThreads =
                isRemote ? Math.max(indexThreads, threadsUpTo(MIN_REMOTE_DOWNLOADS)) : indexThreads;
        downloads = pool("sierra-restore-copy-", downloadThreads);
    }

    private int threadsUpTo(int limit) {
        return Math.clamp(heapBytes / HEAP_BYTES_PER_THREAD, 1, limit);
    }

    private static ExecutorService pool(String name, int threads) {
        return Executors.newFixedThreadPool(
                threads, Thread.ofPlatform().daemon().name(name, 0).factory());
    }

    long indexHeapBytes() {
        return heapBytes / INDEX_HEAP_DIVISOR / indexThreads;
    }

    /** Submits a task that waits for files or for the network. */
    <T> void download(Task<T> task, Consumer<T> onResult) {
        submit(downloads, task, onResult);
    }

    /** Submits a task that needs a processor, and heap for an index. */
    <T> void compute(Task<T> task, Consumer<T> onResult) {
        submit(indexers, task, onResult);
    }

    private <T> void submit(Executor pool, Task<T> task, Consumer<T> onResult) {
        unfinished++;
        pool.execute(() -> {
            IoRunnable completion = run(task, onResult);
            completions.add(() -> {
                unfinished--;
                completion.run();
            });
        });
    }

    /** Lets a task run an action on the submitting thread, before the task's result is handled. */
    void post(Runnable action) {
        completions.add(action::run);
    }

    private <T> IoRunnable run(Task<T> task, Consumer<T> onResult) {
        try {
            requireOpen();
            T result = task.run();
            return () -> onResult.accept(result);
        } catch (IOException | RuntimeException | Error e) {
            return () -> {
                throw e;
            };
        }
    }

    boolean isIdle() {
        return unfinished == 0;
    }

    /** Returns true if further downloads would only run ahead of the indexing. */
    boolean isSaturated() {
        return unfinished >= downloadThreads + indexThreads;
    }

    /** Waits for any task, and handles its result or throws its failure. */
    void awaitOne() throws IOException {
        try {
            int before = unfinished;
            while (unfinished == before) {
                completions.take().run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the restore was interrupted", e);
        }
    }

    void awaitAll() throws IOException {
        while (!isIdle()) {
            awaitOne();
        }
    }

    boolean isClosed() {
        return downloads.isShutdown();
    }

    /** Ends the calling task if the restore has failed. */
    void requireOpen() {
        if (isClosed()) {
            throw new CancellationException();
        }
    }

    /** Cancels all tasks, and waits until no worker changes files. */
    @Override
    public void close() {
        downloads.close();
        indexers.close();
    }
}
