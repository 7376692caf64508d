package io.sierra.storage.deadline;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListNotReadyException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one partition's in-memory table of pending deadlines (scheduled events) up to date with the
 * committed log, on every replica.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class PartitionDeadlines {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionDeadlines.class);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    final int id;
    final DeadlineTableLoader loader;
    private final ExecutorService background;

    /** Null while the table is loading. */
    @Nullable DeadlineTable table;

    /** Deadlines that are finished once the log of {@link #batchTerm} commits {@link #batchEnd}. */
    final List<DeadlineTable.Entry> batch = new ArrayList<>();

    long batchTerm;
    long batchEnd;

    /** Number of consecutive rounds in which no due deadline could fire. */
    long failedRounds;

    /** When firing may resume after a failure. */
    long resumeNanos = System.nanoTime();

    private @Nullable Future<DeadlineTable> loading;
    private @Nullable Future<?> saving;
    private boolean mayUseFile = true;
    private long heldBeforeMillis;
    private boolean hasLoggedFailure;
    private long nextAttemptNanos = resumeNanos;
    private long savedEnd;

    PartitionDeadlines(int id, DeadlineTableLoader loader, ExecutorService background) {
        this.id = id;
        this.loader = loader;
        this.background = background;
    }

    /** Applies an entry that only cancels deadlines. {@link #catchUp} applies all others. */
    void onCommitted(UncommittedEntry entry) {
        DeadlineTable known = table;
        if (known == null
                || known.end != entry.firstSequence()
                || entry.hasDeadlineRecord()
                || entry.erasure() != null) {
            return;
        }
        if (known.size() > 0) {
            entry.forEachStreamKey(key -> known.remove(key, Long.MAX_VALUE));
        }
        known.end = entry.endSequence();
    }

    /** Reads the committed events that the table lacks. Returns true if there were any. */
    boolean catchUp() {
        DeadlineTable known = table;
        if (known == null || known.end >= loader.watermark(id)) {
            return false;
        }
        try {
            loader.replay(known, id);
        } catch (IOException e) {
            table = null;
            logFailure(e);
        }
        return true;
    }

    /** Reloads the table if the hold of the restored deadlines has begun or ended. */
    void onHold(long beforeMillis) {
        if (heldBeforeMillis != beforeMillis) {
            heldBeforeMillis = beforeMillis;
            table = null;
            loading = null;
            savedEnd = 0;
        }
    }

    void forget() {
        rebuild();
        loading = null;
        savedEnd = 0;
        batch.clear();
    }

    /** Discards the table, so that it is rebuilt with the deadlines that it has dropped. */
    void rebuild() {
        table = null;
        mayUseFile = false;
    }

    /**
     * Starts or completes background loading and saving. A table that lacks unreadable records
     * stays in use until a reload replaces it, and is never saved.
     */
    void maintain(long nowNanos, DeadlineScheduler.Leadership log) {
        DeadlineTable known = table;
        Future<DeadlineTable> load = loading;
        ListedStream unreadable = known == null ? null : known.unreadable;
        if (known != null && unreadable == null) {
            if (known.size() > 0
                    && known.end - savedEnd >= DeadlineTableLoader.REPLAY_EVENTS + known.size()
                    && nowNanos - nextAttemptNanos >= 0
                    && (saving == null || saving.isDone())) {
                nextAttemptNanos = nowNanos + SAVE_NANOS;
                saving = background.submit(saver(known));
            }
        } else if (load == null && loader.watermark(id) == 0) {
            table = loader.emptyTable(heldBeforeMillis);
        } else if (load == null && log.hasUncommittedDeadlineErasure(id)) {
            // Startup hides these records, but they reappear if a leader replaces the tombstone.
            nextAttemptNanos = nowNanos;
        } else if (load == null && nowNanos - nextAttemptNanos >= 0) {
            boolean usesFile = mayUseFile;
            long heldBefore = heldBeforeMillis;
            loading =
                    background.submit(() ->
                            unreadable == null
                                    ? loader.load(id, usesFile, heldBefore)
                                    : loader.reload(id, unreadable, heldBefore));
        } else if (load != null && load.isDone()) {
            loading = null;
            nextAttemptNanos = nowNanos;
            if (load.state() == Future.State.SUCCESS) {
                table = load.resultNow();
                nextAttemptNanos += table.unreadable == null ? 0 : RETRY_NANOS;
                var _ = catchUp();
            } else {
                nextAttemptNanos += RETRY_NANOS;
                logFailure(load.exceptionNow());
            }
        }
    }

    private void logFailure(Throwable failure) {
        if (!hasLoggedFailure && !(failure instanceof StreamListNotReadyException)) {
            hasLoggedFailure = true;
            LOG.warn(
                    "partition {}: cannot load the deadlines, will retry: {}",
                    id,
                    failure.toString());
        }
    }

    private Runnable saver(DeadlineTable known) {
        long end = known.end;
        ByteBuffer encoded = known.encode();
        long heldBefore = known.heldBeforeMillis;
        savedEnd = end;
        return () -> loader.save(id, end, encoded, heldBefore);
    }

    /** Saves the table on the calling thread. */
    void save() {
        DeadlineTable known = table;
        if (known != null && known.unreadable == null && known.end > savedEnd) {
            saver(known).run();
        }
    }
}
