package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.cluster.subscription.LongPoll;
import io.sierra.cluster.subscription.PollListener;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The blocked workers of a stream on this node, and the watch that wakes them. Used by one thread.
 */
final class Line {
    private final Node node;
    private final Runnable wake;
    private final List<Waiter> waiters = new ArrayList<>();
    private @Nullable Watch watch;

    /**
     * An empty line.
     *
     * @param wake called by any thread when there may be something for the workers
     */
    Line(Node node, Runnable wake) {
        this.node = node;
        this.wake = wake;
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    void add(Waiter waiter) {
        waiters.add(waiter);
    }

    /** Lets the first workers go, as many as there are entries for. */
    void serve(Round round, Consumer<GroupCall> next) {
        waiters.removeIf(waiter -> {
            boolean isOver = round.groups().group(waiter.take().group()) == null;
            if ((isOver || round.hasEntryFor(waiter.take())) && waiter.ticket().complete(true)) {
                next.accept(waiter.call());
            }
            return waiter.ticket().isDone();
        });
    }

    /** Time until a worker can claim an entry. */
    long millisUntilDue(Round round) {
        long due =
                waiters.stream()
                        .mapToLong(waiter -> round.dueMillis(waiter.take()))
                        .min()
                        .orElse(Long.MAX_VALUE);
        return due - round.nowMillis();
    }

    /** Sees to it that the next event of the stream or of its log wakes the line. */
    void watch(StoredStream stream) {
        Watch last = watch;
        if (last != null && !last.end.isDone()) {
            return;
        }
        watch = null;
        Command.ReadStreams next =
                new Command.ReadStreams(
                        List.of(
                                new Command.StreamStart(
                                        stream.id(),
                                        stream.key(),
                                        new Command.Start.At(stream.end())),
                                new Command.StreamStart(
                                        stream.logId(),
                                        stream.key(),
                                        new Command.Start.At(stream.logEnd()))),
                        /* count= */ 1,
                        /* blockMillis= */ 0);
        Failure failure = last == null ? null : last.end.join();
        failure = failure == null ? node.subscriptions().problemWith(next) : failure;
        if (failure != null) {
            fail(ErrorReplies.of(failure));
        } else {
            watch = new Watch(next);
        }
    }

    /** Ends the watch, which nobody needs. */
    void rest() {
        Watch last = watch;
        watch = null;
        if (last != null) {
            var _ = last.poll.cancel();
        }
    }

    /** Ends every wait with an error. */
    void fail(String error) {
        for (Waiter waiter : waiters) {
            if (waiter.ticket().complete(true)) {
                waiter.call().fail(error);
            }
        }
        waiters.clear();
        rest();
    }

    private final class Watch implements PollListener {
        private final CompletableFuture<@Nullable Failure> end = new CompletableFuture<>();
        private final LongPoll poll;

        Watch(Command.ReadStreams next) {
            poll = node.subscriptions().open(next, this);
            poll.start();
        }

        @Override
        public boolean onEvent(int index, EventView event) {
            return true;
        }

        @Override
        public void onEnd(IntToLongFunction next) {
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
