package io.sierra.consumers.streamgroups;

import io.sierra.consumers.subscription.LongPoll;
import io.sierra.consumers.subscription.LongPollListener;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The consumers on this node that are blocked on one stream, in FIFO order, and the long poll that
 * wakes them. Not thread-safe.
 */
final class BlockedConsumerQueue {
    private final SubscriptionManager subscriptions;
    private final ConsumerClock clock;
    private final StreamGroupMemoryBudget memory;
    private final Runnable wake;
    private final List<BlockedConsumer> waiters = new ArrayList<>();
    private @Nullable NewEventListener watch;

    /** The number of waiters after the finished ones were last removed. */
    private int keptWaiters;

    /** True while this queue counts against the limit on streams with blocked consumers. */
    private boolean isAdmitted;

    /** The time until which only a new event can release a waiter. */
    private long quietUntilMillis;

    /** Creates a queue that calls {@code wake}, from any thread, when entries may be available. */
    BlockedConsumerQueue(
            SubscriptionManager subscriptions,
            StreamGroupMemoryBudget memory,
            Runnable wake,
            ConsumerClock clock) {
        this.clock = clock;
        this.memory = memory;
        this.subscriptions = subscriptions;
        this.wake = wake;
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    void removeFinished() {
        waiters.removeIf(waiter -> waiter.ticket().isDone());
        keptWaiters = waiters.size();
    }

    /** Returns for how long the waiters certainly do not need the groups; at most 0 if they do. */
    long quietMillis(long nowMillis) {
        NewEventListener current = watch;
        if (waiters.isEmpty()) {
            return Long.MAX_VALUE;
        }
        return current == null || current.end.isDone() ? 0 : quietUntilMillis - nowMillis;
    }

    void add(BlockedConsumer waiter) {
        quietUntilMillis = 0;
        waiters.add(waiter);
    }

    /**
     * Adds a waiter for which the stream's thread has nothing to do before the next event or tick.
     * Returns false for any other waiter. {@code readyMillis}, the time from which the waiter can
     * get an entry, may be out of date: the poll is still active, so it will report every later
     * event.
     */
    boolean tryAdd(BlockedConsumer waiter, long readyMillis) {
        NewEventListener current = watch;
        if (current == null
                || current.end.isDone()
                || readyMillis <= clock.millis() + GroupCallBatcher.TICK_MILLIS) {
            return false;
        }
        if (waiters.size() > 2 * keptWaiters) {
            removeFinished();
        }
        quietUntilMillis = Math.min(quietUntilMillis, readyMillis);
        waiters.add(waiter);
        return true;
    }

    /** Releases consumers from the head of the queue, as many as there are entries for. */
    void serve(CallBatch round, Consumer<GroupCall> next) {
        quietUntilMillis = 0;
        waiters.removeIf(waiter -> {
            boolean isGroupDeleted = round.groups().group(waiter.take().group()) == null;
            if ((isGroupDeleted || round.hasEntryFor(waiter.take()))
                    && waiter.ticket().complete(true)) {
                next.accept(waiter.call());
            }
            return waiter.ticket().isDone();
        });
        keptWaiters = waiters.size();
    }

    /** Returns the time until a blocked consumer can claim a pending entry. */
    long millisUntilDue(CallBatch round) {
        quietUntilMillis =
                waiters.stream()
                        .mapToLong(waiter -> round.dueMillis(waiter.take()))
                        .min()
                        .orElse(Long.MAX_VALUE);
        return quietUntilMillis - round.nowMillis();
    }

    /** Ensures that the next event in the stream or in its request log wakes this queue. */
    void watch(GroupStreamView stream) {
        NewEventListener last = watch;
        if (last != null && !last.end.isDone()) {
            return;
        }
        watch = null;
        isAdmitted = isAdmitted || memory.tryBlock();
        if (!isAdmitted) {
            fail(memory.tooManyBlocked());
            return;
        }
        Command.ReadStreams next =
                new Command.ReadStreams(
                        List.of(
                                new Command.StreamStart(
                                        stream.id(),
                                        stream.key(),
                                        new Command.Start.At(stream.nextVersion())),
                                new Command.StreamStart(
                                        stream.logId(),
                                        stream.key(),
                                        new Command.Start.At(stream.logEnd()))),
                        /* count= */ 1,
                        /* blockMillis= */ 0);
        Failure failure = last == null ? null : last.end.join();
        failure = failure == null ? subscriptions.validate(next) : failure;
        if (failure != null) {
            fail(ErrorReplies.of(failure));
        } else {
            watch = new NewEventListener(next);
        }
    }

    void stopWatching() {
        if (isAdmitted) {
            isAdmitted = false;
            memory.onUnblocked();
        }
        NewEventListener last = watch;
        watch = null;
        if (last != null) {
            var _ = last.poll.cancel();
        }
    }

    void fail(String error) {
        for (BlockedConsumer waiter : waiters) {
            if (waiter.ticket().complete(true)) {
                waiter.call().fail(error);
            }
        }
        waiters.clear();
        stopWatching();
    }

    private final class NewEventListener implements LongPollListener {
        private final CompletableFuture<@Nullable Failure> end = new CompletableFuture<>();
        private final LongPoll poll;

        NewEventListener(Command.ReadStreams next) {
            // Each blocked consumer has passed its own barrier, and watches for a cut-off.
            poll = subscriptions.open(next, StalenessGuard.NONE, this);
            poll.start();
        }

        @Override
        public boolean onEvent(int index, EventView event) {
            return true;
        }

        @Override
        public void onComplete(IntToLongFunction next) {
            end.complete(null);
            wake.run();
        }

        @Override
        public void onFailure(Failure failure) {
            end.complete(failure);
            wake.run();
        }

        @Override
        public void onCancelled() {}
    }
}
