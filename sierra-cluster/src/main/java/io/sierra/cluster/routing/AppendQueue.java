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
 * Appends of one partition that clients of this node wait for, in order of arrival. The queue
 * decides when and where each is tried; callers make the attempts, without the lock.
 *
 * <p>Attempts come in series, each at one node. They go there one by one until the node has judged
 * one, because a node that is about to lead may refuse the first and take the second. When an
 * append has to be tried again the series ends, and the next one begins with the oldest append
 * without an answer. This keeps their order; none is stored twice because each has its event ids.
 */
final class AppendQueue {
    /**
     * Maximum number of waiting appends. It bounds the time that a new leader needs for them; the
     * front end bounds their memory.
     */
    static final int CAPACITY = 65_536;

    /** Time without an answer after which the leader is asked again, or its successor. */
    static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int partitionId;
    private final int bucketId;
    private final int ownNode;
    private final Leaders leaders;
    private final LongSupplier nanoClock;
    private final NumberedAppends appends = new NumberedAppends();

    /** Node that this series goes to. */
    private int leader = Leaders.NONE;

    private long series;
    private long nextStep;

    /** Number from which on appends have not been tried in this series. */
    private long nextNumber;

    /** Whether the leader has judged an append of this series. */
    private boolean leads;

    /** Whether the leader is left alone until it is another one, or some time has passed. */
    private boolean resting;

    /** Whether a thread makes attempts; a second one might overtake it. */
    private boolean busy;

    private boolean closed;

    /** Whether {@link #onTick} has something to do. */
    @Published private volatile boolean needsTicks;

    /**
     * Creates an empty queue.
     *
     * @param firstSeries random, so that no answer to an earlier process of this node fits
     */
    AppendQueue(
            int partitionId,
            int bucketId,
            int ownNode,
            Leaders leaders,
            LongSupplier nanoClock,
            long firstSeries) {
        this.partitionId = partitionId;
        this.bucketId = bucketId;
        this.ownNode = ownNode;
        this.leaders = leaders;
        this.nanoClock = nanoClock;
        this.series = firstSeries;
    }

    synchronized @Nullable Failure add(ClientAppend append) {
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

    /** Whether it needs {@link #onTick}; most queues are empty. Any thread. */
    boolean needsTicks() {
        return needsTicks;
    }

    /**
     * Next attempt to make now, if any. The caller makes it and then calls {@link #nextAfterLast};
     * until then no other thread gets one.
     */
    synchronized @Nullable Attempt next() {
        return busy ? null : nextAfterLast();
    }

    /** Next attempt for the thread that has made the last one. */
    synchronized @Nullable Attempt nextAfterLast() {
        int newLeader = leaders.leaderOf(partitionId);
        if (newLeader != leader) {
            leader = newLeader;
            resting = false;
            beginSeries();
        }
        boolean mayGo = leads || appends.first() >= nextNumber;
        ClientAppend append =
                leader == Leaders.NONE || resting || !mayGo ? null : appends.from(nextNumber);
        busy = append != null;
        return append == null ? null : attempt(append);
    }

    private Attempt attempt(ClientAppend append) {
        Attempt attempt = new Attempt(append, leader, series, nextStep, nanoClock.getAsLong());
        nextStep++;
        nextNumber = append.number() + 1;
        append.onAttempt(attempt);
        return attempt;
    }

    private void rest() {
        resting = true;
        needTicks();
        beginSeries();
    }

    private void beginSeries() {
        series++;
        nextStep = 0;
        nextNumber = appends.first();
        leads = false;
    }

    /** Notes that the thread of the last attempt has failed to make it. */
    synchronized void onBroken() {
        busy = false;
    }

    /**
     * Takes the result of an attempt.
     *
     * @return the append if its client has to be told; null if it was told before, or if there will
     *     be another attempt
     */
    synchronized @Nullable ClientAppend onResult(
            long seriesOfAttempt, long number, Verdict verdict) {
        ClientAppend append = appends.get(number);
        Attempt last = append == null ? null : append.lastAttempt();
        if (append == null || last == null || last.series() != seriesOfAttempt) {
            return null; // too late, or for the second time
        }
        boolean isCurrent = seriesOfAttempt == series;
        if (append.isSettledBy(verdict)) {
            appends.remove(append);
            leads |= isCurrent && verdict == Verdict.JUDGED;
            return append;
        }
        if (isCurrent) {
            rest();
        }
        return null;
    }

    /** Allows attempts again; the same leader has to judge one append first. */
    synchronized void onLeaderChanged() {
        resting = false;
        leads = false;
    }

    /** Notes that a node answers no more. */
    synchronized void onGone(int node) {
        if (node == leader) {
            rest();
        }
    }

    /** Handles the passing of time; returns the appends whose clients wait no longer. */
    synchronized List<ClientAppend> onTick(long nowNanos) {
        resting = false;
        ClientAppend oldest = appends.oldest();
        if (oldest == null) {
            needsTicks = false;
            return List.of();
        }
        if (isSilent(oldest, nowNanos)) {
            beginSeries();
        }
        return removeWhile(append -> append.isExpired(nowNanos));
    }

    /** Whether an answer is overdue. This node itself never forgets an attempt. */
    private boolean isSilent(ClientAppend append, long nowNanos) {
        Attempt last = append.lastAttempt();
        return leader != ownNode
                && last != null
                && last.series() == series
                && nowNanos - last.startNanos() >= SILENCE_NANOS;
    }

    /** Takes no more appends, and returns those that have no answer. */
    synchronized List<ClientAppend> close() {
        closed = true;
        return removeWhile(_ -> true);
    }

    private List<ClientAppend> removeWhile(Predicate<ClientAppend> condition) {
        List<ClientAppend> removed = new ArrayList<>();
        ClientAppend oldest = appends.oldest();
        while (oldest != null && condition.test(oldest)) {
            appends.remove(oldest);
            removed.add(oldest);
            oldest = appends.oldest();
        }
        return removed;
    }
}
