package io.sierra.server.connection;

import io.sierra.storage.read.LongRead;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out reads that have to ask other nodes. Each read has a thread of its own, so that a slow
 * node delays no other read.
 */
final class DistantReads {
    private static final Logger LOG = LoggerFactory.getLogger(DistantReads.class);

    private final ReadExecutor executor;
    private final MemoryBudget memory;
    private final Semaphore places;

    /**
     * Reads with this executor, which may wait.
     *
     * @param max reads at a time; further ones are refused
     */
    DistantReads(int max, ReadExecutor executor, MemoryBudget memory) {
        this.executor = executor;
        this.memory = memory;
        this.places = new Semaphore(max);
    }

    /** Carries a read out, or refuses it; its connection is told in either case. */
    void submit(PendingRead read) {
        if (places.tryAcquire()) {
            Thread.ofVirtual()
                    .name("sierra-distant-read")
                    .start(() ->
                            LongRead.run(read.connection()::hasClientLeft, () -> execute(read)));
        } else {
            ReaderPool.refuse(read);
        }
    }

    private void execute(PendingRead read) {
        try {
            memory.awaitRoom();
            var _ = executor.execute(read); // asks other nodes where it has to
            CompletionQueue completions = read.connection().completions();
            completions.completed(read);
            completions.flush();
        } catch (RuntimeException | Error e) {
            LOG.error("{} has no reply", read.command().name(), e);
        } finally {
            places.release();
        }
    }
}
