package io.sierra.storage.deadline;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.deadline.DeadlineClock.Reading;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.read.EventReader;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a bucket's deadlines (scheduled events), and fires the due ones in small batches between
 * the appends of clients. A deadline leaves its in-memory table only when the committed log shows
 * that it is finished, so a change of leader loses none. The scheduler of an embedded store is
 * never started, and does nothing.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class DeadlineScheduler {
    /** Maximum number of deadlines that a round fires in one partition, and in the bucket. */
    private static final int PARTITION_BATCH = 32;

    private static final int BUCKET_BATCH = 256;

    /** Limit per millisecond since the last round, while clients append to the bucket. */
    private static final int PACED_PER_MILLI = 8;

    /** Minimum time between rounds without a backlog, so that deadlines share a sync. */
    private static final long ROUND_MILLIS = 20;

    /** Time between rounds while due deadlines wait for leadership or for a trusted clock. */
    private static final long WAITING_MILLIS = 250;

    private static final long IDLE_MILLIS = 1_000;

    /** The bucket's log, as a round sees it. */
    public interface Leadership {
        /** Returns the term in which this node leads the partition, or 0. */
        long term(int partitionId);

        /** Fires the deadline of a record. Returns true if the log then shows it as finished. */
        boolean fire(int partitionId, long sequence, Reading now);

        /** Returns the end of the partition's log, including uncommitted events. */
        long nextSequence(int partitionId);

        /** Returns true if an uncommitted tombstone of the partition erases records. */
        boolean hasUncommittedDeadlineErasure(int partitionId);
    }

    private List<PartitionDeadlines> partitions = List.of();
    private int bucketCount = 1;
    private @Nullable DeadlineClock clock;
    private boolean isEnabled;
    private Supplier<RestoreState> restoreState = () -> RestoreState.INITIAL;
    private long lastRoundNanos;
    private long delayMillis;
    private long lastAppendNanos;

    /** True if the last round found deadlines that are due, or will be in a moment. */
    private boolean isFiring;

    /** How many more deadlines the current round may fire, and when a backlog may continue. */
    private int budget;

    private long backlogDelayMillis;
    private int firstPartition;
    private long fired;

    /** The heap of the tables in the last round, and the listener for changes of that size. */
    private long tableBytes;

    private LongConsumer onGrowth = _ -> {};

    @Published private volatile DeadlineStatus status = DeadlineStatus.NONE;

    /** Starts the scheduler. Call before the bucket thread starts. */
    void start(
            List<PartitionDeadlines> owned,
            int buckets,
            DeadlineClock source,
            boolean fires,
            Supplier<RestoreState> restore,
            LongConsumer growth) {
        onGrowth = growth;
        partitions = owned;
        bucketCount = buckets;
        clock = source;
        isEnabled = fires;
        restoreState = restore;
        lastRoundNanos = System.nanoTime();
        lastAppendNanos = lastRoundNanos;
    }

    DeadlineStatus status() {
        return status;
    }

    /** Saves the tables. Call after the bucket thread has ended. */
    void save() {
        partitions.forEach(PartitionDeadlines::save);
    }

    private PartitionDeadlines partition(int partitionId) {
        return partitions.get(partitionId / bucketCount);
    }

    /** Must be called for each entry as it is committed, followed by {@link #afterCommit}. */
    public void onCommitted(int partitionId, UncommittedEntry entry) {
        if (clock != null) {
            partition(partitionId).onCommitted(entry);
        }
    }

    /** Must be called after the watermark of a partition has advanced. */
    public void afterCommit(int partitionId) {
        if (clock != null && partition(partitionId).catchUp()) {
            delayMillis = Math.min(delayMillis, ROUND_MILLIS);
        }
    }

    /** Discards the table of a partition whose log was removed. */
    public void removePartition(int partitionId) {
        if (clock != null) {
            partition(partitionId).forget();
        }
    }

    /** Returns false if the settings or a seal keep all deadlines from firing. */
    public boolean isEnabled() {
        return isEnabled && !restoreState.get().isSealed();
    }

    /** Returns false if no committed deadline of the partition can fire. */
    public boolean mayFire(int partitionId) {
        if (!isEnabled()) {
            return false;
        }
        DeadlineTable table = partition(partitionId).table;
        return table == null || table.unreadable != null || table.pending() > 0;
    }

    /** Returns a time before which the stream has no committed deadline. Requires a start. */
    public long earliestDueMillis(int partitionId, StreamId stream) {
        DeadlineTable table = partition(partitionId).table;
        if (table == null || table.unreadable != null) {
            return 0;
        }
        long key = DeadlineTableLoader.keyOf(stream, partitionId);
        return Math.min(table.horizon, table.get(key).dueMillis());
    }

    /** Reads the clock. Requires a start. */
    public Reading now() {
        return Objects.requireNonNull(clock).read(/* startsDuration= */ false);
    }

    /** Reads the clock before a deadline is set, so that an earlier jump does not delay it. */
    public DeadlineClock.Verdict checkClockBeforeScheduling(boolean isDuration) {
        return clock == null ? DeadlineClock.Verdict.ALONE : clock.read(isDuration).verdict();
    }

    /** See {@link DeadlineClock#correctionMillis}. Requires a start. */
    public OptionalLong clockCorrectionMillis(long durationMillis) {
        return Objects.requireNonNull(clock).correctionMillis(durationMillis);
    }

    /** Returns the reader of committed events, or null before the start. */
    public @Nullable EventReader reader() {
        return partitions.isEmpty() ? null : partitions.getFirst().loader.reader;
    }

    /** Returns true if a deadline is due. Requires a start. */
    public boolean isDue(int partitionId, PendingDeadline deadline, Reading now) {
        if (deadline.setMillis() < restoreState.get().deadlinePauseCutoffMillis()) {
            return false;
        }
        long due = Objects.requireNonNull(clock).safeDueMillis(deadline);
        DeadlineTable table = partition(partitionId).table;
        long key = DeadlineTableLoader.keyOf(deadline.streamId(), partitionId);
        if (due > now.safeMillis()
                && table != null
                && table.get(key).sequence() == deadline.sequence()) {
            table.put(key, due, deadline.sequence()); // a jump was reverted or confirmed
        }
        return due <= now.safeMillis() && deadline.dueMillis() <= now.wallMillis();
    }

    public void onFired() {
        fired++;
    }

    /** Returns the time until a round is due even without appends; 0 or less if that is now. */
    public long nanosUntilNextRound(long nowNanos) {
        return clock == null
                ? Long.MAX_VALUE
                : lastRoundNanos + TimeUnit.MILLISECONDS.toNanos(delayMillis) - nowNanos;
    }

    /**
     * Returns true if {@link #fireDueDeadlines} should run now. While deadlines keep falling due,
     * small rounds join the batches of clients, which then need not wait for an additional sync.
     */
    public boolean isRoundDue(long nowNanos, boolean hasAppends) {
        if (hasAppends) {
            lastAppendNanos = nowNanos;
        }
        return nanosUntilNextRound(nowNanos) <= 0
                || (hasAppends && isFiring && millisSince(lastRoundNanos, nowNanos) >= 1);
    }

    private static long millisSince(long thenNanos, long nowNanos) {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos - thenNanos);
    }

    /** Fires a batch of due deadlines. Returns true if events may be waiting to be committed. */
    public boolean fireDueDeadlines(long nowNanos, TimeSlice slice, Leadership log) {
        slice.restart();
        boolean hasClients = millisSince(lastAppendNanos, nowNanos) < ROUND_MILLIS;
        long paced = TimeUnit.NANOSECONDS.toMillis(PACED_PER_MILLI * (nowNanos - lastRoundNanos));
        budget = hasClients ? Math.clamp(paced, 1, BUCKET_BATCH) : BUCKET_BATCH;
        backlogDelayMillis = hasClients ? ROUND_MILLIS : 1;
        lastRoundNanos = nowNanos;
        delayMillis = IDLE_MILLIS;

        isFiring = false;
        Reading now = now();
        long pending = 0;
        long bytes = 0;
        long oldest = DeadlineTable.NEVER;
        boolean hasBatch = false;
        firstPartition = (firstPartition + 1) % partitions.size();
        for (int i = 0; i < partitions.size(); i++) {
            PartitionDeadlines partition = partitions.get((firstPartition + i) % partitions.size());
            partition.onHold(restoreState.get().deadlinePauseCutoffMillis());
            partition.maintain(nowNanos, log);
            DeadlineTable table = partition.table;
            if (table == null) {
                wakeWithin(ROUND_MILLIS);
                continue;
            }
            bytes += (long) table.size() * DeadlineTable.BYTES_PER_ENTRY;
            long term = table.pending() == 0 ? 0 : log.term(partition.id);
            settle(partition, table, term);
            long earliest = table.earliest();
            if (term != 0) {
                pending += table.pending();
                oldest = Math.min(oldest, earliest);
            }
            if (earliest > now.safeMillis()) {
                awaitNext(partition, Math.min(earliest, table.horizon), now);
            } else if (term == 0 || !isEnabled() || nowNanos - partition.resumeNanos < 0) {
                wakeWithin(WAITING_MILLIS);
            } else {
                partition.batchTerm = term;
                fire(partition, table, log, now, slice);
            }
            hasBatch |= !partition.batch.isEmpty();
        }
        long lag = now.safeMillis() < 0 ? 0 : now.wallMillis() - now.safeMillis();
        status = new DeadlineStatus(pending, Math.max(0, now.wallMillis() - oldest), fired, lag);
        onGrowth.accept(bytes - tableBytes);
        tableBytes = bytes;
        return hasBatch;
    }

    /** Waits for the next deadline of a table that has no due entry. */
    private void awaitNext(PartitionDeadlines partition, long dueMillis, Reading now) {
        if (dueMillis <= now.safeMillis()) {
            partition.rebuild(); // a dropped deadline is due
            wakeWithin(1);
        } else if (dueMillis != DeadlineTable.NEVER) {
            long wait = now.safeMillis() < 0 ? WAITING_MILLIS : dueMillis - now.safeMillis();
            isFiring |= wait < ROUND_MILLIS;
            wakeWithin(Math.max(wait, ROUND_MILLIS));
        }
    }

    /** Ends the last batch if the log on which its results were based is committed or void. */
    private static void settle(PartitionDeadlines partition, DeadlineTable table, long term) {
        if (term != partition.batchTerm) {
            partition.batch.clear();
        } else if (table.end >= partition.batchEnd) {
            partition.batch.forEach(entry -> table.remove(entry.key(), entry.sequence() + 1));
            partition.batch.clear();
        }
    }

    private void fire(
            PartitionDeadlines partition,
            DeadlineTable table,
            Leadership log,
            Reading now,
            TimeSlice slice) {
        int limit = Math.min(budget, PARTITION_BATCH);
        if (partition.batch.isEmpty() && limit > 0 && slice.hasTimeLeft()) {
            for (DeadlineTable.Entry entry :
                    table.due(now.safeMillis(), limit, partition.failedRounds)) {
                budget--;
                if (log.fire(partition.id, entry.sequence(), now)) {
                    partition.batch.add(entry);
                }
                if (!slice.hasTimeLeft()) {
                    break;
                }
            }
            partition.batchEnd = log.nextSequence(partition.id);
            partition.failedRounds = partition.batch.isEmpty() ? partition.failedRounds + 1 : 0;
            if (partition.batch.isEmpty()) {
                partition.resumeNanos =
                        lastRoundNanos + TimeUnit.MILLISECONDS.toNanos(WAITING_MILLIS);
            }
        }
        isFiring = true;
        wakeWithin(partition.batch.size() == PARTITION_BATCH ? backlogDelayMillis : ROUND_MILLIS);
    }

    private void wakeWithin(long millis) {
        delayMillis = Math.min(delayMillis, millis);
    }
}
