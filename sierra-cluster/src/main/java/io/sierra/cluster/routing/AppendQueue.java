package io.sierra.cluster.routing;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The pending appends of this node's clients for one partition, in arrival order. The queue decides
 * when and where to send each append; callers do the sending outside the lock.
 *
 * <p>Attempts form numbered series, each aimed at one node. A series sends one append at a time
 * until that node has validated one, because a node that is about to lead could reject the first
 * and accept the second. A retry starts a new series at the oldest unanswered append. This
 * preserves the order, and event ids prevent duplicates.
 */
final class AppendQueue {
    /** Maximum pending appends, which bounds failover time. The front end bounds their memory. */
    static final int CAPACITY = 65_536;

    /** Time without a response after which appends are resent to the current leader. */
    static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Each megabyte of an append extends that time, because it is sent twice and written. */
    private static final long TIMEOUT_NANOS_PER_MEGABYTE = TimeUnit.MILLISECONDS.toNanos(200);

    /** Spaces the retries of a large append, each of which takes the link's time. */
    private static final long RETRY_NANOS_PER_MEGABYTE = TimeUnit.MILLISECONDS.toNanos(10);

    private final int partitionId;
    private final int bucketId;
    private final int ownNode;
    private final LeaderLookup leaders;
    private final LongSupplier nanoClock;
    private final AppendRingBuffer appends = new AppendRingBuffer();

    /** Index of the node to which appends are currently being sent. */
    private int leader = LeaderLookup.NONE;

    private OrderedAppendSeries series;
    private long nextStep;

    /** Number of the first append not yet attempted in the current series. */
    private long nextNumber;

    /** Whether the leader has validated an append of this series, which allows pipelining. */
    private boolean isLeaderProven;

    /**
     * Number of the last large append forwarded in this series, which later ones would overtake.
     */
    private long lastStreamedNumber = -1;

    /** Whether attempts are suspended until the next tick or leader change. */
    private boolean isBackingOff;

    /** Whether a thread is sending attempts; a second thread could reorder them. */
    private boolean busy;

    private boolean closed;

    @Published private volatile boolean needsTicks;

    /** Creates a queue; a random {@code firstSeries} keeps stale responses from matching. */
    AppendQueue(
            int partitionId,
            int bucketId,
            int ownNode,
            LeaderLookup leaders,
            LongSupplier nanoClock,
            long firstSeries) {
        this.partitionId = partitionId;
        this.bucketId = bucketId;
        this.ownNode = ownNode;
        this.leaders = leaders;
        this.nanoClock = nanoClock;
        this.series = new OrderedAppendSeries(firstSeries);
    }

    synchronized @Nullable Failure add(PendingClientAppend append) {
        if (closed) {
            return new Failure.ShuttingDown();
        }
        if (appends.span() == CAPACITY) {
            return new Failure.MailboxFull(bucketId);
        }
        appends.add(append);
        needTicks();
        return null;
    }

    private void needTicks() {
        if (!needsTicks) {
            needsTicks = true;
        }
    }

    /** Returns true if {@link #onTick} has work to do; most queues are empty. Thread-safe. */
    boolean needsTicks() {
        return needsTicks;
    }

    /**
     * Returns the next attempt to send, or null. The caller then has exclusive use of the queue's
     * attempts, and must call {@link #nextAfterLast} until that returns null.
     */
    synchronized @Nullable AppendAttempt next() {
        return busy ? null : nextAfterLast();
    }

    /** Returns the next attempt, or null, to the thread that sent the previous attempt. */
    synchronized @Nullable AppendAttempt nextAfterLast() {
        int newLeader = leaders.leaderOf(partitionId);
        if (newLeader != leader) {
            leader = newLeader;
            isBackingOff = false;
            beginSeries();
        }
        boolean maySend =
                (isLeaderProven && appends.first() > lastStreamedNumber)
                        || appends.first() >= nextNumber;
        PendingClientAppend append =
                leader == LeaderLookup.NONE || isBackingOff || !maySend
                        ? null
                        : appends.from(nextNumber);
        busy = append != null;
        return append == null ? null : attempt(append);
    }

    private AppendAttempt attempt(PendingClientAppend append) {
        AppendAttempt attempt =
                new AppendAttempt(append, leader, series, nextStep, nanoClock.getAsLong());
        nextStep++;
        nextNumber = append.number() + 1;
        append.onAttempt(attempt);
        if (leader != ownNode && append.streamed() != null) {
            lastStreamedNumber = append.number();
        }
        return attempt;
    }

    private void backOff() {
        isBackingOff = true;
        needTicks();
        beginSeries();
    }

    private void beginSeries() {
        series = new OrderedAppendSeries(series.seriesId() + 1);
        nextStep = 0;
        nextNumber = appends.first();
        lastStreamedNumber = -1;
        isLeaderProven = false;
    }

    /** Lets other threads send attempts again after the sending thread has thrown. */
    synchronized void onSendFailed() {
        busy = false;
    }

    /** Records an attempt's result. Returns the append if its reply is now due; otherwise null. */
    synchronized @Nullable PendingClientAppend onResult(
            long seriesOfAttempt, long number, RetryDecision decision) {
        PendingClientAppend append = appends.get(number);
        AppendAttempt last = append == null ? null : append.lastAttempt();
        if (append == null || last == null || last.seriesId() != seriesOfAttempt) {
            return null; // stale or duplicate response
        }
        boolean isCurrent = seriesOfAttempt == series.seriesId();
        if (append.isSettledBy(decision)) {
            appends.remove(append);
            isLeaderProven |= isCurrent && decision == RetryDecision.DECIDED;
            return append;
        }
        if (isCurrent) {
            backOff();
        }
        return null;
    }

    /**
     * Records that an attempt has stored its events, and returns like {@link #onResult}. This also
     * settles a large append that has been resent since, for whose copy the leader may lack memory.
     */
    synchronized @Nullable PendingClientAppend onStored(long seriesOfAttempt, long number) {
        PendingClientAppend append = appends.get(number);
        if (append != null
                && append.streamed() != null
                && append.hasEarlierAttemptIn(seriesOfAttempt)) {
            appends.remove(append);
            return append;
        }
        return onResult(seriesOfAttempt, number, RetryDecision.DECIDED);
    }

    /** Resumes attempts, one at a time until the leader has validated an append. */
    synchronized void onLeaderChanged() {
        isBackingOff = false;
        isLeaderProven = false;
    }

    /** Backs off and starts a new series if the disconnected node is the leader. */
    synchronized void onGone(int node) {
        if (node == leader) {
            backOff();
        }
    }

    /** Schedules retries, and removes and returns the appends that have timed out. */
    synchronized List<PendingClientAppend> onTick(long nowNanos) {
        PendingClientAppend oldest = appends.oldest();
        isBackingOff = isBackingOff && oldest != null && isTooSoonToRetry(oldest, nowNanos);
        if (oldest == null) {
            needsTicks = false;
            return List.of();
        }
        if (isOverdue(oldest, nowNanos)) {
            beginSeries();
        }
        return removeWhile(append -> append.isExpired(nowNanos));
    }

    private static boolean isTooSoonToRetry(PendingClientAppend append, long nowNanos) {
        AppendAttempt last = append.lastAttempt();
        return last != null
                && append.megabytes() > 0
                && nowNanos - last.startNanos() < append.megabytes() * RETRY_NANOS_PER_MEGABYTE;
    }

    /** Returns true if a remote leader's response is overdue. Local attempts are never lost. */
    private boolean isOverdue(PendingClientAppend append, long nowNanos) {
        AppendAttempt last = append.lastAttempt();
        return leader != ownNode
                && last != null
                && last.seriesId() == series.seriesId()
                && nowNanos - last.startNanos()
                        >= RESPONSE_TIMEOUT_NANOS + append.megabytes() * TIMEOUT_NANOS_PER_MEGABYTE;
    }

    /** Rejects further appends, and returns the appends that are still unanswered. */
    synchronized List<PendingClientAppend> close() {
        closed = true;
        return removeWhile(_ -> true);
    }

    private List<PendingClientAppend> removeWhile(Predicate<PendingClientAppend> condition) {
        List<PendingClientAppend> removed = new ArrayList<>();
        PendingClientAppend oldest = appends.oldest();
        while (oldest != null && condition.test(oldest)) {
            appends.remove(oldest);
            removed.add(oldest);
            oldest = appends.oldest();
        }
        return removed;
    }
}
