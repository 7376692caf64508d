package io.sierra.backup;

import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.IoFutures;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of a continuous backup's {@link DeltaLog} in order, and prefetches to hide the
 * latency of an object store.
 */
public final class DeltaCursor implements AutoCloseable {
    private static final int MAX_PREFETCHED = 16;

    private final DeltaLog log;
    private final ExecutorService readers = Executors.newCachedThreadPool();
    private final Deque<Future<DeltaLog.Stored>> prefetched = new ArrayDeque<>();
    private int window;
    private long next;
    private long untilMillis = Long.MAX_VALUE;

    public DeltaCursor(DeltaLog log, long first) {
        this.log = log;
        this.next = first;
    }

    /**
     * Returns the next entry, or null at the end of the log.
     *
     * @throws CorruptBackupTargetException at a gap or a corrupt entry, which the next call skips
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
        } catch (CorruptBackupTargetException _) {
            prefetched.clear();
            window = 0;
            long following = log.firstNumberAfter(number - 1);
            if (following < 0) {
                return null;
            }
            if (!log.exists(number)) {
                next = Math.max(next, following);
            }
            return log.read(number); // a writer may have created the entry since the first read
        }
    }

    /** Makes {@link #replayIntactDeltas} stop after a time. */
    DeltaCursor until(long millis) {
        untilMillis = millis;
        return this;
    }

    /** Replays the chain's intact entries before a number, and reports the other entries. */
    public void replayIntactDeltas(long end, BackupEventSink sink, Consumer<String> problems)
            throws IOException {
        boolean isFenced = false;
        while (next < end) {
            try {
                DeltaLog.Stored entry = next();
                if (entry == null || entry.delta().millis() > untilMillis) {
                    return;
                }
                DeltaHeader delta = entry.delta();
                // A backup that is interrupted after its first entry gets a new fence.
                if (delta.continuesChain()
                        ? isFenced
                        : delta.kind() == DeltaHeader.Kind.START && end == Long.MAX_VALUE) {
                    problems.accept(
                            "%s belongs to a base whose manifest was lost or never completed, so the recovery points from %s %s cannot be restored"
                                    .formatted(
                                            log.describe(delta.number()),
                                            Instant.ofEpochMilli(delta.millis()),
                                            end == Long.MAX_VALUE ? "on" : "until the next base"));
                    return;
                }
                isFenced |= !delta.continuesChain();
                if (!isFenced) {
                    var _ = log.replay(entry, sink);
                }
            } catch (CorruptBackupTargetException e) {
                problems.accept(String.valueOf(e.getMessage()));
            }
        }
    }

    @Override
    public void close() {
        readers.close();
    }
}
