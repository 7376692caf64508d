package io.sierra.server.connection;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.sierra.storage.read.ColdReadPool;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ReaderPoolGuard;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes reads that are long, go to other nodes, or need cold storage. Each read gets a virtual
 * thread, so that a slow node delays no other read. Cold storage reads share a separate pool.
 */
final class SlowReadExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(SlowReadExecutor.class);

    private final ReadRequestExecutor executor;
    private final MemoryBudget memory;
    private final Semaphore permits;
    private final ColdReadPool archiveThreads;

    /** Creates an executor that rejects reads beyond {@code max} concurrent reads. */
    SlowReadExecutor(int max, ReadRequestExecutor executor, MemoryBudget memory) {
        this.executor = executor;
        this.memory = memory;
        this.permits = new Semaphore(max);
        this.archiveThreads =
                new ColdReadPool(new DefaultThreadFactory("sierra-archive-reader", true), max);
    }

    /** Executes or rejects a read, and notifies its connection in either case. */
    void submit(PendingRead read) {
        if (permits.tryAcquire()) {
            Thread.ofVirtual()
                    .name("sierra-distant-read")
                    .start(() -> {
                        try {
                            ReaderPoolGuard.runWithoutColdStorage(() -> executeAsLongRead(read));
                        } finally {
                            permits.release();
                        }
                    });
        } else {
            ReaderPool.reject(read);
        }
    }

    void submitToArchive(PendingRead read) {
        archiveThreads.submit(() -> executeAsLongRead(read), () -> ReaderPool.reject(read));
    }

    private void executeAsLongRead(PendingRead read) {
        ReadCancellation.run(read.connection()::hasClientLeft, () -> execute(read));
    }

    private void execute(PendingRead read) {
        try {
            memory.awaitCapacity();
            if (executor.execute(read) == ReadRequestExecutor.Outcome.NEEDS_COLD_STORAGE) {
                submitToArchive(read);
                return;
            }
            CompletionQueue completions = read.connection().completions();
            completions.enqueue(read);
            completions.flush();
        } catch (RuntimeException | Error e) {
            LOG.error("cannot send the reply to {}", read.command().name(), e);
        }
    }

    /** Stops the threads after the submitted reads, without waiting for them. */
    void close() {
        archiveThreads.shutdown();
    }
}
