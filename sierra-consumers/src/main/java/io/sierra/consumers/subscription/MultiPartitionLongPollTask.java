package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs a blocking read ({@link MultiPartitionLongPoll}) again after each commit, until the read has
 * a result or is cancelled. While waiting, the task holds no thread.
 */
final class MultiPartitionLongPollTask extends CoalescingTask implements LongPollHandle {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private enum State {
        MAY_WAIT,
        MUST_NOT_WAIT,
        /** Completed or cancelled, whichever happened first. */
        ENDED
    }

    private final MultiPartitionLongPoll read;
    private final SubscriptionContext owner;
    private final StalenessGuard guard;
    private final StoreCommitNotifier commits;
    private final AtomicReference<State> state;
    private final Runnable resume = this::signal;

    private @Nullable Future<?> retryTimer;
    private boolean isWatching;
    private boolean isClosed;

    MultiPartitionLongPollTask(
            MultiPartitionLongPoll read,
            boolean mayWait,
            StalenessGuard guard,
            SubscriptionContext owner,
            StoreCommitNotifier commits,
            Executor executor) {
        super(executor, owner.archiveThreads());
        this.read = read;
        this.guard = guard;
        this.owner = owner;
        this.commits = commits;
        this.state = new AtomicReference<>(mayWait ? State.MAY_WAIT : State.MUST_NOT_WAIT);
    }

    @Override
    public void start() {
        signal();
    }

    @Override
    public void endWait() {
        state.compareAndSet(State.MAY_WAIT, State.MUST_NOT_WAIT);
        signal();
    }

    @Override
    public boolean cancel() {
        boolean isFirst = state.getAndSet(State.ENDED) != State.ENDED;
        signal();
        return isFirst;
    }

    @Override
    public long heldBytes() {
        return EventReadCursor.HELD_BYTES + read.waitingBytes();
    }

    @Override
    protected void work() {
        if (state.get() == State.ENDED) {
            close(read::onCancelled);
            return;
        }
        Failure cutOff = guard.cutOffFailure();
        if (cutOff != null) {
            end(() -> read.onFailure(cutOff));
            return;
        }
        try {
            read(this::attempt);
        } catch (IOException | RuntimeException | Error e) {
            Failure failure = LongPollErrorMapper.of(e);
            end(() -> read.onFailure(failure));
        }
    }

    private void attempt() throws IOException {
        boolean mayWait = state.get() == State.MAY_WAIT;
        switch (read.attempt(owner.reader(), mayWait, resume)) {
            case DONE -> end(read::onEnd);
            case UNFINISHED -> signal();
            case RETRY_SOON -> {
                cancelRetry();
                retryTimer = owner.signalAfter(RETRY_NANOS, resume);
            }
            case WAITING -> {
                if (mayWait && !isWatching) {
                    isWatching = true;
                    commits.add(resume);
                    guard.watch(resume);
                    read.onWaiting();
                    signal(); // a commit may have preceded the registration
                }
            }
        }
    }

    private void end(Runnable notification) {
        close(state.getAndSet(State.ENDED) == State.ENDED ? read::onCancelled : notification);
    }

    private void close(Runnable notification) {
        if (!isClosed) {
            isClosed = true;
            commits.remove(resume);
            guard.unwatch(resume);
            cancelRetry();
            notification.run();
        }
    }

    private void cancelRetry() {
        if (retryTimer != null) {
            retryTimer.cancel(false);
        }
    }
}
