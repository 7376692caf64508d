package io.sierra.storage.agent;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import org.jspecify.annotations.Nullable;

/**
 * The appends to one bucket within a group commit. Holds each request and its result until the
 * batch is committed and the results can be delivered.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class BucketWriteBatch {
    private final Bucket bucket;

    /** Preallocated result for a request that an error prevented from being staged or answered. */
    private final AppendResult.Refused unfinished;

    private @Nullable AppendRequest first;
    private @Nullable AppendRequest last;

    /** True if the batch must be committed for the events of deadlines, even without requests. */
    boolean hasFired;

    BucketWriteBatch(Bucket bucket) {
        this.bucket = bucket;
        this.unfinished =
                new AppendResult.Refused(
                        new Failure.WriteFailed(
                                bucket.bucketId(),
                                "the write was interrupted by an internal error"));
    }

    Bucket bucket() {
        return bucket;
    }

    /** Returns the bucket's store. The bucket is open whenever it has requests. */
    BucketStore store() {
        return bucket.store();
    }

    boolean isEmpty() {
        return first == null;
    }

    void add(AppendRequest request) {
        if (last == null) {
            first = request;
        } else {
            last.next = request;
        }
        last = request;
    }

    /**
     * Delivers the results of all requests except those in {@link ArchiveBlockedAppendQueue}.
     * Rejections wait until now because they may depend on an append of the batch. After an
     * exception, the remaining requests stay in the batch for the next call.
     */
    void answer(AppendResultDispatcher sinks) {
        for (AppendRequest request = first; request != null; request = first) {
            AppendResult result = answerTo(request);
            first = request.next;
            last = first == null ? null : last;
            request.next = null;
            if (!BucketStore.isWaitingForColdStorage(request.staged)) {
                sinks.dispatch(request, result);
            }
        }
        sinks.flush();
    }

    private AppendResult answerTo(AppendRequest request) {
        BucketStore store = store();
        AppendResult staged = request.staged;
        if (staged != null && store.failure() == null && !store.isWaitingForDiskSpace()) {
            return staged;
        }
        try {
            if (store.failure() != null) {
                return store.writeFailureResult();
            }
            return staged == null ? unfinished : store.diskFullResult(staged);
        } catch (OutOfMemoryError | LinkageError _) {
            return unfinished;
        }
    }
}
