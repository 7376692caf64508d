package io.sierra.storage.compaction;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.resources.TombstoneHeapBudget;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a bucket's committed tombstones until readers no longer need them, and tells the {@link
 * SegmentCompactor} which tombstones are due. Thread-safe.
 *
 * <p>A batch includes all erasures, even those not yet due, so that each segment is rewritten only
 * once. An expiry waits for the whole delay, because compaction ends the deduplication of its event
 * ids. Expiries start at most one batch per delay, unless they are many or the disk is full.
 *
 * <p>A batch takes only tombstones from the heap. While the heap is full, new tombstones queue up
 * in {@link TombstoneOverflowQueue}, and applied tombstones spend their grace period there.
 */
public final class PendingTombstones {
    /** Maximum number of one bucket's tombstones in the heap, however large the heap is. */
    private static final int MAX_PENDING = 100_000;

    /** Allowed regardless of the budget, so that a stuck bucket cannot block all others. */
    private static final int MIN_PENDING = 100;

    /** The share of the limits for expiries, which leaves space for erasures. */
    private static final int EXPIRY_PERCENT = 90;

    /** The share of the limits for retention, which leaves space for the trims of clients. */
    private static final int RETENTION_PERCENT = 72;

    /** The share for a policy that deletes streams in bulk, and would otherwise starve the rest. */
    private static final int BULK_PERCENT = EXPIRY_PERCENT / 2;

    /** Approximate heap usage of a tombstone for one stream, excluding the stream id. */
    private static final int TOMBSTONE_BYTES = 600;

    /** Approximate heap usage of a stream that a prefix tombstone exempts, excluding its id. */
    private static final int EXEMPTION_BYTES = 150;

    /** How long an applied tombstone stays in effect, for readers that still use the old file. */
    static final long READER_GRACE_MILLIS = 60_000;

    /** Delay before tombstones that corruption has blocked are retried. */
    private static final long RETRY_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /**
     * This many due expiries start a batch regardless of the interval. A replica that catches up
     * receives every tombstone ever written, without any limit.
     */
    private static final int MANY_EXPIRIES = 10_000;

    /**
     * A bucket may use this part of an equal share of the budget even if other buckets have used up
     * the budget, so that its batches stay worthwhile.
     */
    private static final int GUARANTEED_SHARE_DIVISOR = 4;

    /** Minimum duration after which a compaction batch counts as late. */
    private static final long MIN_BATCH_MILLIS = 60_000;

    private static final int NUMBER_BITS = 48;

    /** Added to the number of a tombstone that is applied before it is in the local log. */
    public static final long AHEAD_OF_LOG = 1L << (NUMBER_BITS - 1);

    /** What readers apply: committed tombstones, and uncommitted erasures found at startup. */
    private final TombstoneSet hidden;

    private final TombstoneSet confirmed;
    private final TombstoneOverflowQueue excess;
    private final long delayMillis;
    private final TombstoneHeapBudget budget;
    private final int bucketId;

    /** Approximate heap usage of the tombstones in {@link #confirmed}. */
    private long heldBytes;

    /** Tombstones that compaction has not applied, keyed by partition and number. */
    private final Map<Long, PendingTombstone> waiting = new LinkedHashMap<>();

    /** The reason for each pending tombstone that corruption blocks. */
    private final Map<Long, String> blockReasons = new HashMap<>();

    /** Pending tombstones that are known to be durable. The next batch is chosen from this list. */
    private List<PendingTombstone> durable = List.of();

    /** Applied tombstones that are still in effect for readers, oldest first. */
    private final Queue<AppliedEntry> done = new ArrayDeque<>();

    /** When each tombstone in {@link #done} was last applied, keyed by partition and number. */
    private final Map<Long, Long> doneMillis = new HashMap<>();

    /** By partition, the exclusive end of the numbers applied, or proven applied, since startup. */
    private final Map<Integer, Long> appliedEnds = new ConcurrentHashMap<>();

    /** By partition, the number of tombstones in the local log. */
    private final Map<Integer, Long> logEnds = new HashMap<>();

    private boolean isInBatch;

    /** No batch starts while this returns false. */
    private BooleanSupplier mayStart = () -> true;

    /** True from the selection of a batch until its end. */
    private boolean isSelected;

    private long retryMillis = Long.MIN_VALUE;
    private long lastExpiryMillis;

    /** True if tombstones have come from {@link #excess} since the last batch began. */
    private boolean hasLoadedExcess;

    private record AppliedEntry(Tombstone tombstone, long millis) {}

    /** Creates an empty tracker, which adds {@code excess} to both sets. */
    PendingTombstones(
            TombstoneSet hidden,
            TombstoneSet confirmed,
            TombstoneOverflowQueue excess,
            long delayMillis,
            TombstoneHeapBudget budget,
            int bucketId) {
        this.budget = budget;
        this.bucketId = bucketId;
        this.hidden = hidden;
        this.confirmed = confirmed;
        this.excess = excess;
        this.delayMillis = delayMillis;
        hidden.setOverflow(excess);
        confirmed.setOverflow(excess);
        budget.setUsage(bucketId, 0); // a reopened bucket starts afresh
    }

    /**
     * Adds a committed tombstone, which hides its events immediately. An applied tombstone becomes
     * pending again, because its events may have arrived later if the partition was moved.
     *
     * @param sequence see {@link PendingTombstone#sequence}
     */
    synchronized void add(Tombstone tombstone, long sequence, long nowMillis) {
        // The tombstone's timestamp may come from a clock that was years ahead.
        long sinceMillis =
                Math.min(TimeUnit.NANOSECONDS.toMillis(tombstone.timeNanos()), nowMillis);
        PendingTombstone pending =
                new PendingTombstone(tombstone, sequence, sinceMillis + delayMillis);
        if (sequence != PendingTombstone.NO_SEQUENCE) {
            onInLog(tombstone.partitionId(), tombstone.number() + 1);
        }
        if (!hasSpilledTombstones() && hasRoomInHeap()) {
            addToHeap(pending);
        } else {
            excess.add(pending, nowMillis);
            hidden.onAddedToOverflow(tombstone);
            confirmed.onAddedToOverflow(tombstone);
        }
    }

    /** Records that a partition's local log has this many tombstones. */
    synchronized void onInLog(int partitionId, long count) {
        logEnds.put(partitionId, count);
    }

    private void addToHeap(PendingTombstone pending) {
        Tombstone tombstone = pending.tombstone();
        if (pending.sequence() != PendingTombstone.NO_SEQUENCE) {
            hidden.recordPosition(tombstone, pending.sequence());
        }
        hidden.add(tombstone);
        if (confirmed.add(tombstone)) {
            hold(bytesOf(tombstone));
        }
        waiting.putIfAbsent(keyOf(tombstone), pending);
    }

    private boolean hasRoomInHeap() {
        return confirmed.inMemoryCount() < MAX_PENDING
                && (heldBytes <= budget.bytesPerBucket() / GUARANTEED_SHARE_DIVISOR
                        || !budget.hasReachedPercent(100));
    }

    /** Returns true if tombstones wait on disk for room in the heap. */
    public boolean hasSpilledTombstones() {
        return excess.queued() > 0;
    }

    public TombstoneOverflowQueue overflowQueue() {
        return excess;
    }

    /** Records that the files hold nothing that a tombstone covers. */
    void noteApplied(Tombstone tombstone) {
        if (tombstone.number() < AHEAD_OF_LOG) {
            appliedEnds.merge(tombstone.partitionId(), tombstone.number() + 1, Math::max);
        }
    }

    private void hold(long moreBytes) {
        heldBytes += moreBytes;
        budget.setUsage(bucketId, heldBytes);
    }

    private static long bytesOf(Tombstone tombstone) {
        long bytes = (long) TOMBSTONE_BYTES + tombstone.streamId().lengthBytes();
        return switch (tombstone.expiry()) {
            case null -> bytes;
            case Expiry.Trim trim -> trim.snapshotsEnd() == 0 ? bytes : 2 * bytes;
            case Expiry.Prefix prefix ->
                    bytes
                            + prefix.prefix().length()
                            + prefix.except().stream()
                                    .mapToLong(name -> EXEMPTION_BYTES + name.length())
                                    .sum();
        };
    }

    private static long keyOf(Tombstone tombstone) {
        return (long) tombstone.partitionId() << NUMBER_BITS | tombstone.number();
    }

    /** Returns true if no committed tombstone is in effect for readers. */
    public boolean isEmpty() {
        return confirmed.isEmpty();
    }

    boolean hasExpiries() {
        return confirmed.hasExpiryTombstones();
    }

    boolean shouldPauseRetention() {
        return hasReached(RETENTION_PERCENT);
    }

    /** Returns true while the tombstones use less than half of the limit for expiries. */
    public boolean hasRoomForBulkDeletion() {
        return !hasReached(BULK_PERCENT);
    }

    /** Returns true if another tombstone that needs this feature stays within its limit. */
    public boolean isBelowLimit(String feature) {
        return !hasReached(feature.equals(FormatFeatures.EXPIRED) ? EXPIRY_PERCENT : 100);
    }

    /** Returns true if this percentage of the bucket's limit or of the store's budget is used. */
    private boolean hasReached(int percent) {
        int count = confirmed.inMemoryCount() + excess.queued();
        return count >= MAX_PENDING / 100 * percent
                || (count >= MIN_PENDING / 100 * percent && budget.hasReachedPercent(percent));
    }

    /**
     * Returns true if a batch is in progress or should start.
     *
     * @param intervalMillis time between two batches of expiries; at least the delay
     * @param isUrgent true if all tombstones are due, because their disk space is needed
     */
    synchronized boolean hasDue(long nowMillis, long intervalMillis, boolean isUrgent) {
        if (isInBatch) {
            return true;
        }
        int expiriesNeeded =
                isUrgent || Math.abs(nowMillis - lastExpiryMillis) >= intervalMillis
                        ? 1
                        : manyExpiries();
        for (PendingTombstone next : waiting.values()) {
            if ((isUrgent || next.dueMillis() <= nowMillis)
                    && (nowMillis >= retryMillis
                            || !blockReasons.containsKey(keyOf(next.tombstone())))
                    && (next.tombstone().expiry() == null || --expiriesNeeded == 0)) {
                return true;
            }
        }
        return false;
    }

    /** A heap that is too small for all tombstones needs a batch once half of it is due. */
    private int manyExpiries() {
        return isCatchingUp() ? Math.clamp(waiting.size() / 2, 1, MANY_EXPIRIES) : MANY_EXPIRIES;
    }

    /** Returns true if the next batch is part of working off tombstones that exceeded the heap. */
    synchronized boolean isCatchingUp() {
        return hasLoadedExcess || hasSpilledTombstones();
    }

    /**
     * Returns true if compaction is falling behind: the current batch has taken a whole delay, and
     * further expiries have become due meanwhile.
     */
    synchronized boolean isLate(long nowMillis) {
        return isInBatch
                && nowMillis - lastExpiryMillis > Math.max(delayMillis, MIN_BATCH_MILLIS)
                && waiting.values().stream()
                        .anyMatch(next ->
                                next.tombstone().expiry() != null
                                        && lastExpiryMillis < next.dueMillis()
                                        && next.dueMillis() <= nowMillis);
    }

    /** Marks all pending tombstones as durable, and so as eligible for the next batch. */
    synchronized void onDurable() {
        if (!isInBatch) {
            durable = List.copyOf(waiting.values());
        }
    }

    /** Selects the next batch. The batch is empty unless {@link #onDurable} was called first. */
    synchronized List<Tombstone> nextBatch(long nowMillis, boolean isUrgent) {
        isSelected = false;
        if (!mayStart.getAsBoolean()) {
            return List.of();
        }
        durable =
                durable.stream()
                        .filter(next ->
                                isUrgent
                                        || next.tombstone().expiry() == null
                                        || next.dueMillis() <= nowMillis)
                        .toList();
        isSelected = !durable.isEmpty();
        return durable.stream().map(PendingTombstone::tombstone).toList();
    }

    /** Starts no batch until the condition holds. Returns false while a batch is still running. */
    public synchronized boolean pauseUntil(BooleanSupplier condition) {
        mayStart = condition;
        return !isSelected;
    }

    synchronized boolean isInBatch() {
        return isInBatch;
    }

    synchronized void onBegin(boolean hasExpiries, long nowMillis) {
        isInBatch = true;
        hasLoadedExcess = false;
        durable = List.of();
        if (hasExpiries) {
            lastExpiryMillis = nowMillis;
        }
    }

    /**
     * Returns, by partition, the number below which all tombstones are applied once the given
     * tombstones are. {@link CompactionCheckpoint} stores only that number, so startup loads later
     * tombstones.
     */
    synchronized Map<Integer, Long> appliedEndsAfter(List<Tombstone> carriedOut) {
        Map<Integer, Long> ends = new HashMap<>(appliedEnds);
        Set<Long> ended = new HashSet<>();
        for (Tombstone tombstone : carriedOut) {
            ended.add(keyOf(tombstone));
            if (tombstone.number() < AHEAD_OF_LOG) {
                ends.merge(tombstone.partitionId(), tombstone.number() + 1, Math::max);
            }
        }
        for (PendingTombstone pending : waiting.values()) {
            Tombstone tombstone = pending.tombstone();
            if (!ended.contains(keyOf(tombstone))) {
                ends.computeIfPresent(
                        tombstone.partitionId(), (_, end) -> Math.min(end, tombstone.number()));
            }
        }
        ends.replaceAll((id, end) -> Math.min(end, excess.firstQueuedNumber(id)));
        // Startup distrusts a number beyond the log, which a former replica's tombstones have.
        ends.replaceAll((id, end) -> Math.min(end, logEnds.getOrDefault(id, 0L)));
        return ends;
    }

    /** Returns a lower bound for the numbers of a partition's pending tombstones. */
    public synchronized long firstPendingTombstoneNumber(int partitionId) {
        return all().stream()
                .filter(tombstone -> tombstone.partitionId() == partitionId)
                .mapToLong(Tombstone::number)
                .reduce(excess.firstQueuedNumber(partitionId), Math::min);
    }

    /** Returns the time of the oldest pending tombstone, or {@link Long#MAX_VALUE}. */
    public synchronized long oldestTimestampNanos() {
        return all().stream()
                .mapToLong(Tombstone::timeNanos)
                .reduce(excess.oldestQueuedNanos(), Math::min);
    }

    /** Returns the number after the partition's highest tombstone applied since startup, or 0. */
    public long appliedTombstonesEnd(int partitionId) {
        return appliedEnds.getOrDefault(partitionId, 0L);
    }

    /** Returns the committed tombstones that are in effect. */
    public TombstoneSet committedTombstones() {
        return confirmed;
    }

    /** Returns the pending tombstones in the heap, in commit order. */
    synchronized List<Tombstone> all() {
        return waiting.values().stream().map(PendingTombstone::tombstone).toList();
    }

    /** Ends a batch, given its applied tombstones, and its blocked tombstones with the reasons. */
    synchronized void onEnd(
            List<Tombstone> carriedOut, Map<Tombstone, String> blocked, long nowMillis) {
        isInBatch = false;
        isSelected = false;
        retryMillis = nowMillis + RETRY_MILLIS;
        blockReasons.clear();
        blocked.forEach((tombstone, reason) -> blockReasons.put(keyOf(tombstone), reason));
        for (Tombstone tombstone : carriedOut) {
            noteApplied(tombstone);
            waiting.remove(keyOf(tombstone));
            done.add(new AppliedEntry(tombstone, nowMillis));
            doneMillis.put(keyOf(tombstone), nowMillis);
        }
    }

    /** Returns why corruption blocks one of the given tombstones, or null if none is blocked. */
    synchronized @Nullable String blockReasonOf(List<Tombstone> tombstones) {
        String reason = null;
        for (int i = 0; i < tombstones.size() && reason == null && !blockReasons.isEmpty(); i++) {
            reason = blockReasons.get(keyOf(tombstones.get(i)));
        }
        return reason;
    }

    /** Returns why the excess cannot advance, if corruption blocks every tombstone in the heap. */
    synchronized @Nullable String blockReasonOfExcess() {
        return blockReasons.size() < waiting.size()
                ? null
                : blockReasons.values().stream().findFirst().orElse(null);
    }

    synchronized boolean needsRebalancing(long nowMillis) {
        return canRemoveApplied(nowMillis) || canLoadExcess() || excess.hasObsoleteFile(nowMillis);
    }

    /**
     * Removes applied tombstones from the heap, and fills the room from the excess. Locks per
     * tombstone, so that the bucket thread is not blocked. Must not be called concurrently.
     */
    void rebalance(long nowMillis) {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = tryToRemoveApplied(nowMillis) || tryToLoadExcess(nowMillis);
        }
        if (excess.hasObsoleteFile(nowMillis)) {
            excess.deleteObsoleteFiles(nowMillis);
        }
    }

    private boolean canRemoveApplied(long nowMillis) {
        AppliedEntry oldest = done.peek();
        return oldest != null && (hasSpilledTombstones() || isReaderGraceOver(oldest, nowMillis));
    }

    private static boolean isReaderGraceOver(AppliedEntry entry, long nowMillis) {
        return nowMillis - entry.millis > READER_GRACE_MILLIS;
    }

    private synchronized boolean tryToRemoveApplied(long nowMillis) {
        if (!canRemoveApplied(nowMillis)) {
            return false;
        }
        AppliedEntry oldest = done.element();
        Tombstone tombstone = oldest.tombstone;
        if (!isReaderGraceOver(oldest, nowMillis)) {
            excess.add(PendingTombstone.applied(tombstone), nowMillis);
        }
        done.remove();
        long key = keyOf(tombstone);
        // Keep the tombstone if it has been added again.
        if (doneMillis.remove(key, oldest.millis) && !waiting.containsKey(key)) {
            hidden.remove(tombstone);
            confirmed.remove(tombstone);
            hold(-bytesOf(tombstone));
        }
        return true;
    }

    /** Not during a batch, whose end would take a tombstone that was added again for applied. */
    private boolean canLoadExcess() {
        return !isSelected && hasSpilledTombstones() && hasRoomInHeap();
    }

    private synchronized boolean tryToLoadExcess(long nowMillis) {
        if (!canLoadExcess()) {
            return false;
        }
        addToHeap(excess.take(nowMillis));
        hasLoadedExcess = true;
        return true;
    }

    /** Passes on the tombstones that came from another replica's log. Empties the excess. */
    synchronized void drainAheadOfLog(Consumer<Tombstone> receiver, long nowMillis) {
        Consumer<Tombstone> ifAhead =
                tombstone -> {
                    if (tombstone.number() >= AHEAD_OF_LOG) {
                        receiver.accept(tombstone);
                    }
                };
        all().forEach(ifAhead);
        while (hasSpilledTombstones()) {
            ifAhead.accept(excess.take(nowMillis).tombstone());
        }
    }
}
