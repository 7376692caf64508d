package io.sierra.storage.bucket;

import io.sierra.storage.Features;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Confirmed orders of a bucket, to erase events or to let them expire, from their confirmation
 * until readers need not follow them any more. Tells the {@link Eraser} which of them are due. May
 * be used from any thread.
 *
 * <p>A batch takes all orders to erase, also those that are not due: each segment is written once
 * for all. An expiry waits for the whole delay, since the ids of its events are forgotten
 * afterwards. Expiries begin one batch for each delay at most, unless they are many or the disk is
 * full.
 */
final class WaitingOrders {
    /** Orders that may wait: they take memory. */
    private static final int MAX_WAITING = 100_000;

    /** Number of orders from which expiries are refused: rules must not crowd out erasures. */
    private static final int MAX_WAITING_TO_EXPIRE = MAX_WAITING / 10 * 9;

    /**
     * Time for which readers follow an order that is carried out: one may still have the old file.
     */
    private static final long FAREWELL_MILLIS = 60_000;

    /** Pause before orders are tried again that damage holds up. */
    private static final long RETRY_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /**
     * Number of due expiries that begin a batch at any time. A replica that catches up gets all
     * orders that were ever given, and no limit refuses them.
     */
    private static final int MANY_EXPIRIES = 10_000;

    /**
     * Orders that a start takes without a look: those of a batch that a crash has ended are among
     * the first.
     */
    private static final int MAX_UNLOOKED = 1_000;

    /** Time that a batch may always take before it is late, however short the delay. */
    private static final long MIN_BATCH_MILLIS = 60_000;

    private static final int NUMBER_BITS = 48;

    /** Added to the number of a tombstone that is applied before it is in the local log. */
    static final long AHEAD_OF_LOG = 1L << (NUMBER_BITS - 1);

    /**
     * Orders that readers follow: the confirmed ones, and after a start all erasures in the logs.
     */
    private final Erasures hidden;

    private final Erasures confirmed;
    private final long delayMillis;

    /** Orders that are not carried out, by partition and number. */
    private final Map<Long, Waiting> waiting = new LinkedHashMap<>();

    /** Those of them that damage holds up, with the reason. */
    private final Map<Long, String> held = new HashMap<>();

    /** Orders that the next batch chooses from: they are durable. */
    private List<Waiting> durable = List.of();

    /** Orders that are carried out, oldest first. */
    private final Queue<Done> done = new ArrayDeque<>();

    /** Time of the last of these, by partition and number. */
    private final Map<Long, Long> doneMillis = new HashMap<>();

    private boolean isInBatch;

    private long retryMillis = Long.MIN_VALUE;
    private long lastExpiryMillis;

    private record Waiting(Erasure order, long dueMillis) {}

    private record Done(Erasure order, long millis) {}

    WaitingOrders(Erasures hidden, Erasures confirmed, long delayMillis) {
        this.hidden = hidden;
        this.confirmed = confirmed;
        this.delayMillis = delayMillis;
    }

    /**
     * Takes an order that is confirmed: readers follow it from now on. One that was carried out
     * counts again: if the partition was elsewhere meanwhile, the events may have come after that.
     */
    synchronized void add(Erasure order, long nowMillis) {
        hidden.add(order);
        confirmed.add(order);
        // The clock that has dated it may have been years ahead.
        long sinceMillis = Math.min(TimeUnit.NANOSECONDS.toMillis(order.timeNanos()), nowMillis);
        waiting.putIfAbsent(keyOf(order), new Waiting(order, sinceMillis + delayMillis));
    }

    private static long keyOf(Erasure order) {
        return (long) order.partitionId() << NUMBER_BITS | order.number();
    }

    /** Whether readers follow no confirmed order. */
    boolean isEmpty() {
        return confirmed.isEmpty();
    }

    /** Whether a start should look into the files before it takes a further one. */
    boolean areMany() {
        return confirmed.count() >= MAX_UNLOOKED;
    }

    boolean hasExpiries() {
        return confirmed.hasExpiries();
    }

    /**
     * Whether the server should give no orders by itself: the last fifth is for those of clients.
     */
    boolean isCrowded() {
        return confirmed.count() >= MAX_WAITING_TO_EXPIRE / 5 * 4;
    }

    /** Whether more orders can wait, of those that need this feature. */
    boolean hasRoom(String feature) {
        return confirmed.count()
                < (feature.equals(Features.EXPIRED) ? MAX_WAITING_TO_EXPIRE : MAX_WAITING);
    }

    /**
     * Whether a batch is in progress, or should begin.
     *
     * @param intervalMillis time between two batches of expiries; at least the delay
     * @param isUrgent whether all tombstones are due, because their disk space is needed
     */
    synchronized boolean hasDue(long nowMillis, long intervalMillis, boolean isUrgent) {
        if (isInBatch) {
            return true;
        }
        int expiriesNeeded =
                isUrgent || Math.abs(nowMillis - lastExpiryMillis) >= intervalMillis
                        ? 1
                        : MANY_EXPIRIES;
        for (Waiting next : waiting.values()) {
            if ((isUrgent || next.dueMillis <= nowMillis)
                    && (nowMillis >= retryMillis || !held.containsKey(keyOf(next.order)))
                    && (next.order.expiry() == null || --expiriesNeeded == 0)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether events expire faster than they go: the batch under way has taken a whole delay, and
     * further expiries have become due meanwhile.
     */
    synchronized boolean isLate(long nowMillis) {
        return isInBatch
                && nowMillis - lastExpiryMillis > Math.max(delayMillis, MIN_BATCH_MILLIS)
                && waiting.values().stream()
                        .anyMatch(next ->
                                next.order.expiry() != null
                                        && lastExpiryMillis < next.dueMillis
                                        && next.dueMillis <= nowMillis);
    }

    /** Notes that all of them are durable, and may be part of the next batch. */
    synchronized void onDurable() {
        if (!isInBatch) {
            durable = List.copyOf(waiting.values());
        }
    }

    /** Orders for a batch that begins now; none unless {@link #onDurable} was called for it. */
    synchronized List<Erasure> nextBatch(long nowMillis, boolean isUrgent) {
        durable =
                durable.stream()
                        .filter(next ->
                                isUrgent
                                        || next.order.expiry() == null
                                        || next.dueMillis <= nowMillis)
                        .toList();
        return durable.stream().map(Waiting::order).toList();
    }

    synchronized void onBegin(boolean hasExpiries, long nowMillis) {
        isInBatch = true;
        durable = List.of();
        if (hasExpiries) {
            lastExpiryMillis = nowMillis;
        }
    }

    /**
     * Number of the last order of each partition before which none waits once these are carried
     * out. {@link EraseNotes} have no more: a start repeats those behind it.
     */
    Map<Integer, Long> lastNumbersAfter(List<Erasure> carriedOut) {
        Set<Long> ended = carriedOut.stream().map(WaitingOrders::keyOf).collect(Collectors.toSet());
        Set<Integer> stopped = new HashSet<>();
        Map<Integer, Long> numbers = new HashMap<>();
        for (Erasure order : all()) {
            if (order.number() >= AHEAD_OF_LOG) {
                continue;
            }
            if (!ended.contains(keyOf(order))) {
                stopped.add(order.partitionId());
            } else if (!stopped.contains(order.partitionId())) {
                numbers.merge(order.partitionId(), order.number(), Math::max);
            }
        }
        return numbers;
    }

    /** Those that are not carried out, in the order of their confirmation. */
    synchronized List<Erasure> all() {
        return waiting.values().stream().map(Waiting::order).toList();
    }

    /**
     * Ends a batch.
     *
     * @param heldUp its other orders, with the reason
     */
    synchronized void onEnd(List<Erasure> carriedOut, Map<Erasure, String> heldUp, long nowMillis) {
        isInBatch = false;
        retryMillis = nowMillis + RETRY_MILLIS;
        held.clear();
        heldUp.forEach((order, reason) -> held.put(keyOf(order), reason));
        for (Erasure order : carriedOut) {
            waiting.remove(keyOf(order));
            done.add(new Done(order, nowMillis));
            doneMillis.put(keyOf(order), nowMillis);
        }
    }

    /** Reason why damage holds up one of these; null if it does not. */
    synchronized @Nullable String obstacleOf(List<Erasure> orders) {
        String reason = null;
        for (int i = 0; i < orders.size() && reason == null && !held.isEmpty(); i++) {
            reason = held.get(keyOf(orders.get(i)));
        }
        return reason;
    }

    /** Whether {@link #forgetDone} has work. */
    synchronized boolean isFarewellDue(long nowMillis) {
        Done oldest = done.peek();
        return oldest != null && nowMillis - oldest.millis > FAREWELL_MILLIS;
    }

    /**
     * Takes the lock for one order at a time: the bucket's thread needs it, too. For one thread.
     */
    void forgetDone(long nowMillis) {
        while (isFarewellDue(nowMillis)) {
            synchronized (this) {
                Done oldest = done.remove();
                long key = keyOf(oldest.order);
                // Not if it has come again.
                if (doneMillis.remove(key, oldest.millis) && !waiting.containsKey(key)) {
                    hidden.remove(oldest.order);
                    confirmed.remove(oldest.order);
                }
            }
        }
    }
}
