package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.sierra.cluster.Node;
import io.sierra.storage.read.SharedThreads;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Threads that may wait for the disk, with a queue that refuses reads when it is full.
 *
 * <p>A thread takes several reads at once, fetches the memory of all of them together and carries
 * them out one after the other: to wake another thread would take longer than some reads that wait
 * for nothing. If they turn out to wait for the disk, it takes fewer for a while ({@link
 * BatchPace}), so that they wait on all threads. A result is held back for 50 microseconds at most,
 * which is less than a wait for the disk.
 */
final class ReaderPool implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderPool.class);

    private static final String FULL =
            "MAILBOXFULL the read queue is full; nothing was done, try again";

    /** Longest time that results are held back while there are more reads in the batch. */
    private static final long MAX_HELD_NANOS = 50_000;

    private final ReadExecutor executor;
    private final DistantReads distant;
    private final MemoryBudget memory;
    private final ReadQueue<PendingRead> queue;

    /** Starts the threads for the reads of a node. */
    ReaderPool(
            Node node, FrontEndOptions options, ByteBufAllocator allocator, MemoryBudget memory) {
        this.executor = new ReadExecutor(node, node.reader().nearby(), options, allocator, memory);
        this.distant =
                new DistantReads(
                        options.readerQueueLength(),
                        new ReadExecutor(node, node.reader(), options, allocator, memory),
                        memory);
        this.memory = memory;
        this.queue = new ReadQueue<>(options.readerQueueLength(), options.readerThreads());
        // Netty's threads: others get no cache of the buffer pool.
        var factory = new DefaultThreadFactory("sierra-reader", true);
        for (int i = 0; i < options.readerThreads(); i++) {
            factory.newThread(() -> SharedThreads.run(this::run)).start();
        }
    }

    /** Answers a read at once, on the thread of the caller: one that {@link Read#needsNoReader}. */
    void answer(PendingRead read) {
        var _ = executor.execute(read);
    }

    /** Carries reads out, or refuses them; their connections are told in either case. */
    void submit(List<PendingRead> reads) {
        for (int i = queue.offer(reads); i < reads.size(); i++) {
            PendingRead read = reads.get(i);
            refuse(read);
        }
    }

    /** Refuses a read, since there is nobody to carry it out. */
    static void refuse(PendingRead read) {
        read.fail(FULL);
        CompletionQueue completions = read.connection().completions();
        completions.completed(read);
        completions.flush();
    }

    /** Number of reads that wait for a thread. */
    int queued() {
        return queue.size();
    }

    /** Ends the threads after what has been submitted; does not wait, and interrupts no read. */
    @Override
    public void close() {
        queue.close();
        distant.close();
    }

    private void run() {
        List<PendingRead> batch = new ArrayList<>(BatchPace.MAX_BATCH);
        ReadExecutor.Prefetcher prefetcher = executor.prefetcher();
        BatchPace pace = new BatchPace();
        while (true) {
            queue.take(pace.minBatch(), BatchPace.MAX_BATCH, batch);
            if (batch.isEmpty()) {
                return;
            }
            if (pace.begin(batch.size())) {
                long start = System.nanoTime();
                prefetcher.prefetch(batch);
                pace.onFetched(batch.size(), System.nanoTime() - start);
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
                memory.awaitRoom();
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

    /** Keeps a defect or a lack of memory from ending the other reads and this thread. */
    private void execute(PendingRead read) {
        try {
            switch (executor.execute(read)) {
                case DONE -> read.connection().completions().completed(read);
                case ELSEWHERE -> distant.submit(read);
                case IN_ARCHIVE -> distant.submitToArchive(read);
            }
        } catch (RuntimeException | Error e) {
            LOG.error("cannot send the reply to {}", read.command().name(), e);
        }
    }

    /** Wakes the event loops of these reads, each once. */
    private static void flush(List<PendingRead> batch, int from, int to) {
        for (int i = from; i < to; i++) {
            batch.get(i).connection().completions().flush();
        }
    }
}
