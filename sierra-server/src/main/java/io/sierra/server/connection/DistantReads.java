package io.sierra.server.connection;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.SharedThreads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out reads that have to ask other nodes, or to read the archive. Each read has a thread of
 * its own, so that a slow node delays no other read; those of the archive wait only for each other.
 */
final class DistantReads {
    private static final Logger LOG = LoggerFactory.getLogger(DistantReads.class);

    private final ReadExecutor executor;
    private final MemoryBudget memory;
    private final Semaphore places;
    private final ExecutorService archiveThreads;

    /**
     * Reads with this executor, which may wait.
     *
     * @param max reads at a time; further ones are refused
     */
    DistantReads(int max, ReadExecutor executor, MemoryBudget memory) {
        this.executor = executor;
        this.memory = memory;
        this.places = new Semaphore(max);
        this.archiveThreads =
                SharedThreads.newArchiveThreads(
                        new DefaultThreadFactory("sierra-archive-reader", true), max);
    }

    /** Carries a read out, or refuses it; its connection is told in either case. */
    void submit(PendingRead read) {
        if (places.tryAcquire()) {
            Thread.ofVirtual()
                    .name("sierra-distant-read")
                    .start(() -> {
                        try {
                            SharedThreads.run(() -> executeAsLongRead(read));
                        } finally {
                            places.release();
                        }
                    });
        } else {
            ReaderPool.refuse(read);
        }
    }

    /** The same for a read that needs the archive. */
    void submitToArchive(PendingRead read) {
        try {
            archiveThreads.execute(() -> executeAsLongRead(read));
        } catch (RejectedExecutionException _) {
            ReaderPool.refuse(read);
        }
    }

    private void executeAsLongRead(PendingRead read) {
        LongRead.run(read.connection()::hasClientLeft, () -> execute(read));
    }

    private void execute(PendingRead read) {
        try {
            memory.awaitRoom();
            if (executor.execute(read) == ReadExecutor.Outcome.IN_ARCHIVE) {
                submitToArchive(read);
                return;
            }
            CompletionQueue completions = read.connection().completions();
            completions.completed(read);
            completions.flush();
        } catch (RuntimeException | Error e) {
            LOG.error("cannot send the reply to {}", read.command().name(), e);
        }
    }

    /** Ends the threads after what has been submitted; waits for none. */
    void close() {
        archiveThreads.shutdown();
    }
}
