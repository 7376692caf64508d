package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.sierra.cluster.Node;
import io.sierra.storage.io.PagePreloader;
import io.sierra.storage.read.ReaderPoolGuard;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that execute reads, which may block on the disk. A full queue rejects reads.
 *
 * <p>A thread takes a batch of reads, prefetches their data, and executes them in sequence, because
 * waking another thread costs more than several cached reads. If reads hit the disk, {@link
 * ReadBatchSizer} shrinks the batches, so that all threads wait for the disk in parallel. A result
 * is delayed by at most 50 microseconds, which is less than a disk access.
 */
final class ReaderPool implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderPool.class);

    static final String FULL = "MAILBOXFULL the read queue is full; nothing was done, try again";

    /** Maximum time for which results are delayed while the rest of their batch executes. */
    private static final long MAX_HELD_NANOS = 50_000;

    private final ReadRequestExecutor executor;
    private final SlowReadExecutor slowReads;
    private final MemoryBudget memory;
    private final ReadRequestQueue<PendingRead> queue;

    ReaderPool(
            Node node, FrontEndOptions options, ByteBufAllocator allocator, MemoryBudget memory) {
        this.executor =
                new ReadRequestExecutor(
                        node, node.reader().localOnly(), options, allocator, memory);
        this.slowReads =
                new SlowReadExecutor(
                        options.reads().queueLength(),
                        new ReadRequestExecutor(node, node.reader(), options, allocator, memory),
                        memory);
        this.memory = memory;
        this.queue =
                new ReadRequestQueue<>(options.reads().queueLength(), options.reads().threads());
        // Use Netty's thread class, because only those threads get a buffer pool cache.
        var factory = new DefaultThreadFactory("sierra-reader", true);
        for (int i = 0; i < options.reads().threads(); i++) {
            factory.newThread(() -> ReaderPoolGuard.runWithoutColdStorage(this::run)).start();
        }
    }

    /** Returns true if {@link #answer} can execute a read. */
    boolean isUnneededFor(PendingRead read) {
        return executor.needsNoReader(read);
    }

    /**
     * Executes a read on the calling thread. Only for reads with {@link
     * ClientReadRequest#needsOnlyWatermark}.
     */
    void answer(PendingRead read) {
        var _ = executor.execute(read);
    }

    /** Executes a read on the calling thread if its data is cached, and returns true if so. */
    boolean answerFromCache(PendingRead read) {
        return memory.hasRoom() && executor.executeFromCache(read);
    }

    /** Executes or rejects the reads, and notifies their connections in either case. */
    void submit(List<PendingRead> reads) {
        for (int i = queue.offer(reads); i < reads.size(); i++) {
            PendingRead read = reads.get(i);
            reject(read);
        }
    }

    static void reject(PendingRead read) {
        read.fail(FULL);
        CompletionQueue completions = read.connection().completions();
        completions.enqueue(read);
        completions.flush();
    }

    int queued() {
        return queue.size();
    }

    /** Stops the threads after the submitted reads, without waiting or interrupting. */
    @Override
    public void close() {
        queue.close();
        slowReads.close();
    }

    private void run() {
        List<PendingRead> batch = new ArrayList<>(ReadBatchSizer.MAX_BATCH);
        ReadRequestExecutor.Prefetcher prefetcher = executor.prefetcher();
        ReadBatchSizer sizer = new ReadBatchSizer();
        while (true) {
            queue.take(sizer.minBatch(), ReadBatchSizer.MAX_BATCH, batch);
            if (batch.isEmpty()) {
                return;
            }
            if (sizer.begin(batch.size())
                    || (batch.size() > 1 && PagePreloader.supportsConcurrentReads())) {
                long start = System.nanoTime();
                prefetcher.prefetch(batch);
                sizer.onFetched(batch.size(), System.nanoTime() - start);
            }
            execute(batch);
            batch.clear();
        }
    }

    private void execute(List<PendingRead> batch) {
        long heldSince = System.nanoTime();
        int firstHeld = 0;
        for (int i = 0; i < batch.size(); i++) {
            if (!memory.hasRoom()) {
                flush(batch, firstHeld, i);
                firstHeld = i;
                memory.awaitCapacity();
            }
            execute(batch.get(i));
            if (System.nanoTime() - heldSince >= MAX_HELD_NANOS) {
                flush(batch, firstHeld, i + 1);
                firstHeld = i + 1;
                heldSince = System.nanoTime();
            }
        }
        flush(batch, firstHeld, batch.size());
    }

    /** Executes a read. A bug or OutOfMemoryError must not affect the thread or other reads. */
    private void execute(PendingRead read) {
        try {
            switch (executor.execute(read)) {
                case DONE -> read.connection().completions().enqueue(read);
                case NEEDS_OWN_THREAD -> slowReads.submit(read);
                case NEEDS_COLD_STORAGE -> slowReads.submitToArchive(read);
            }
        } catch (RuntimeException | Error e) {
            LOG.error("cannot send the reply to {}", read.command().name(), e);
        }
    }

    /** Wakes the event loops of the given range of reads. */
    private static void flush(List<PendingRead> batch, int from, int to) {
        for (int i = from; i < to; i++) {
            batch.get(i).connection().completions().flush();
        }
    }
}
