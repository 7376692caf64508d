package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a read that waits for new events on the subscription threads: starting,
 * waiting, failing and cancelling. While waiting, a poll holds no thread. Subclasses do the
 * reading.
 *
 * <p>The public methods are thread-safe. All others run on one thread at a time.
 */
public abstract sealed class LongPoll permits CursorLongPoll, MultiPartitionLongPollTask {
    private static final Logger LOG = LoggerFactory.getLogger(LongPoll.class);

    final SubscriptionContext owner;

    /** Causes another {@link #attempt}. Thread-safe. */
    final Runnable resume;

    private final StalenessGuard guard;
    private final CoalescingTask task;

    /** Set by whichever happens first: {@link #end} or {@link #cancel}. */
    private final AtomicBoolean hasEnded = new AtomicBoolean();

    @Published private volatile boolean mayWait;
    private boolean isWatching;
    private boolean isClosed;

    /** Creates a poll; {@code threads} selects the executor for its {@link #partitionIds}. */
    LongPoll(
            boolean mayWait,
            StalenessGuard guard,
            SubscriptionContext owner,
            Function<int[], Executor> threads) {
        this.mayWait = mayWait;
        this.guard = guard;
        this.owner = owner;
        Executor executor = work -> threads.apply(partitionIds()).execute(work);
        this.task =
                new CoalescingTask(executor, owner.archiveThreads()) {
                    @Override
                    protected void work() {
                        runOnce();
                    }
                };
        this.resume = task::signal;
    }

    /** Starts the poll. Call only once. */
    public final void start() {
        resume.run();
    }

    /** Stops waiting, so that the poll completes with the available events, if any. */
    public final void stopWaiting() {
        mayWait = false;
        resume.run();
    }

    /** Cancels the poll; returns false if it has completed or is completing. */
    public final boolean cancel() {
        boolean isFirst = hasEnded.compareAndSet(false, true);
        resume.run();
        return isFirst;
    }

    /** Returns the approximate memory use of the poll. */
    public abstract long heldBytes();

    /** Returns the partitions that the poll reads. Thread-safe. */
    abstract int[] partitionIds();

    /** Does a bounded amount of reading, and then ends the poll, resumes it, or lets it wait. */
    abstract void attempt() throws IOException;

    /** Makes new events {@link #resume} the poll. Called at most once. */
    abstract void watch();

    /** Releases what the poll holds, including its watchers if it {@link #isWatching}. */
    abstract void release();

    /** Delivers the result. Exactly one of this and the next two methods is called. */
    abstract void onEnd();

    abstract void onFailure(Failure failure);

    abstract void onCancelled();

    final boolean mayWait() {
        return mayWait;
    }

    final boolean hasEnded() {
        return hasEnded.get();
    }

    final boolean isWatching() {
        return isWatching;
    }

    /** Begins to wait. The caller must read once more, because a commit may have just passed. */
    final void startWatching() {
        isWatching = true;
        watch();
        guard.addIsolationListener(resume);
    }

    /** Ends the poll with a failure or, if that is null, with its result. */
    final void end(@Nullable Failure failure) {
        if (hasEnded.compareAndSet(false, true)) {
            close(failure == null ? this::onEnd : () -> onFailure(failure));
        }
    }

    private void runOnce() {
        try {
            Failure cutOff = guard.isolationFailure();
            if (cutOff != null) {
                end(cutOff);
            } else if (!hasEnded()) {
                task.read(this::attempt);
            }
        } catch (PartitionUnreachableException e) {
            end(new Failure.PartitionUnreachable(e.partitionId()));
        } catch (InterruptedIOException _) {
            end(new Failure.ShuttingDown());
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("a poll failed to read the log", e);
            end(new Failure.ReadFailed(String.valueOf(e.getMessage())));
        }
        if (hasEnded() && !isClosed) {
            close(this::onCancelled);
        }
    }

    private void close(Runnable notification) {
        isClosed = true;
        try {
            notification.run();
        } finally {
            if (isWatching) {
                guard.removeIsolationListener(resume);
            }
            release();
        }
    }
}
