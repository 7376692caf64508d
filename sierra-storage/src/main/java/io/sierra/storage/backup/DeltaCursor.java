package io.sierra.storage.backup;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the entries of a log in order, and prefetches to hide the latency of an object store. */
final class DeltaCursor implements AutoCloseable {
    private static final int MAX_PREFETCHED = 16;

    private final DeltaLog log;
    private final ExecutorService readers = Executors.newCachedThreadPool();
    private final Deque<Future<DeltaLog.Stored>> prefetched = new ArrayDeque<>();
    private int window;
    private long next;

    DeltaCursor(DeltaLog log, long first) {
        this.log = log;
        this.next = first;
    }

    /**
     * Returns the next entry, or null at the end of the log.
     *
     * @throws DamagedTargetException at a gap or a corrupt entry, which the next call skips
     */
    DeltaLog.@Nullable Stored next() throws IOException {
        window = Math.min(window + 1, MAX_PREFETCHED);
        while (prefetched.size() < window) {
            long number = next + prefetched.size();
            prefetched.add(readers.submit(() -> log.read(number)));
        }
        long number = next++;
        try {
            return IoFutures.await(prefetched.remove());
        } catch (DamagedTargetException _) {
            prefetched.clear();
            window = 0;
            List<Long> remaining = log.numbersAfter(number - 1);
            if (remaining.isEmpty()) {
                return null;
            }
            if (!log.exists(number)) {
                next = Math.max(next, remaining.getFirst());
            }
            return log.read(number); // a writer may have created the entry since the first read
        }
    }

    /** Replays the chain's intact entries before a number, and reports the other entries. */
    void salvageChain(long end, BackupSink sink, Consumer<String> problems) throws IOException {
        while (next < end) {
            try {
                DeltaLog.Stored entry = next();
                if (entry == null || !entry.delta().continuesChain()) {
                    return;
                }
                var _ = log.replay(entry, sink);
            } catch (DamagedTargetException e) {
                problems.accept(String.valueOf(e.getMessage()));
            }
        }
    }

    @Override
    public void close() {
        readers.close();
    }
}
