package io.sierra.backup;

import io.sierra.backup.targets.BackupId;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Follows the chain of deltas (incremental changes) that continues one full backup, the base, in a
 * continuous backup. It replays the deltas in order, and tracks the last delta and checkpoint
 * reached.
 */
public final class DeltaChain {
    private final DeltaLog log;
    private DeltaHeader last;
    private DeltaHeader checkpoint;
    private long unfoldedBytes;
    private long firstUnfoldedMillis;
    private long firstCheckpointMillis = Long.MAX_VALUE;
    private boolean isFenced;

    /** Starts at a base, and passes the base's checkpoint to the sink. */
    public DeltaChain(DeltaLog log, String baseId, BackupEventSink sink) throws IOException {
        DeltaLog.Stored entry = log.read(BackupId.deltaNumberOf(baseId));
        entry.delta().requireBase(baseId);
        var _ = log.replay(entry, sink);
        this.log = log;
        this.last = entry.delta();
        this.checkpoint = last;
    }

    /** Starts at the entry of a base, without reading the entry's records. */
    DeltaChain(DeltaLog log, DeltaHeader base) {
        this.log = log;
        this.last = base;
        this.checkpoint = base;
    }

    /** Replays the deltas up to a time, inclusive. */
    public void replay(long untilMillis, BackupEventSink sink, LongConsumer bytesRead)
            throws IOException {
        try (DeltaCursor cursor = new DeltaCursor(log, last.number() + 1)) {
            while (last.millis() < untilMillis) {
                DeltaLog.Stored entry = cursor.next();
                if (entry == null || entry.delta().millis() > untilMillis) {
                    return;
                }
                if (entry.delta().continuesChain()) {
                    log.requireSuccessor(last, entry.delta());
                    long bytes = log.replay(entry, sink);
                    advance(entry.delta(), bytes);
                    bytesRead.accept(bytes);
                } else {
                    isFenced = true; // deltas after the fence would reveal a missing base
                }
            }
        }
    }

    public void advance(DeltaHeader next, long bytes) {
        last = next;
        if (next.kind() == DeltaHeader.Kind.CHECKPOINT) {
            checkpoint = next;
            firstCheckpointMillis = Math.min(firstCheckpointMillis, next.millis());
            unfoldedBytes = 0;
        } else {
            firstUnfoldedMillis = unfoldedBytes == 0 ? next.millis() : firstUnfoldedMillis;
            unfoldedBytes += bytes;
        }
    }

    /** Returns true if the deltas since the last checkpoint have reached a size, or a day's age. */
    public boolean needsCheckpoint(long maxBytes, long nowMillis) {
        return unfoldedBytes >= maxBytes
                || (unfoldedBytes > 0
                        && nowMillis - firstUnfoldedMillis >= TimeUnit.DAYS.toMillis(1));
    }

    public DeltaHeader lastDelta() {
        return last;
    }

    public DeltaHeader lastCheckpoint() {
        return checkpoint;
    }

    /** Returns when the first fold after the base became due, or {@link Long#MAX_VALUE}. */
    public long firstCheckpointMillis() {
        return firstCheckpointMillis;
    }

    public boolean isFenced() {
        return isFenced;
    }
}
