package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a blocking read ({@link MultiPartitionLongPoll}) again after each commit, until the read has
 * a result or is cancelled.
 */
final class MultiPartitionLongPollTask extends LongPoll {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final MultiPartitionLongPoll read;
    private final int[] partitionIds;
    private final StoreCommitNotifier commits;
    private @Nullable Future<?> retryTimer;

    MultiPartitionLongPollTask(
            MultiPartitionLongPoll read,
            int[] partitionIds,
            boolean mayWait,
            StalenessGuard guard,
            SubscriptionContext owner,
            StoreCommitNotifier commits,
            Function<int[], Executor> threads) {
        super(mayWait, guard, owner, threads);
        this.read = read;
        this.partitionIds = partitionIds;
        this.commits = commits;
    }

    @Override
    public long heldBytes() {
        return EventReadCursor.HELD_BYTES + read.heldBytesWhileWaiting();
    }

    @Override
    int[] partitionIds() {
        return partitionIds;
    }

    @Override
    void attempt() throws IOException {
        boolean mayWait = mayWait();
        switch (read.tryRead(owner.reader(), mayWait, resume)) {
            case DONE -> end(/* failure= */ null);
            case UNFINISHED -> resume.run();
            case RETRY_SOON -> {
                cancelRetry();
                retryTimer = owner.schedule(RETRY_NANOS, resume);
            }
            case WAITING -> {
                if (mayWait && !isWatching()) {
                    startWatching();
                    resume.run();
                }
            }
        }
    }

    @Override
    void watch() {
        commits.add(resume);
        read.onWaiting();
    }

    @Override
    void release() {
        commits.remove(resume);
        cancelRetry();
    }

    @Override
    void onEnd() {
        read.onComplete();
    }

    @Override
    void onFailure(Failure failure) {
        read.onFailure(failure);
    }

    @Override
    void onCancelled() {
        read.onCancelled();
    }

    private void cancelRetry() {
        if (retryTimer != null) {
            retryTimer.cancel(false);
        }
    }
}
