package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.concurrent.Published;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A pending append to a store that is embedded in an application, which hands the writer thread's
 * result to the caller. The result must be delivered even if the heap is full, so the delivery path
 * uses no lambdas or other code that allocates when the JVM first links it.
 */
abstract sealed class PendingEmbeddedAppend extends AppendRequest {
    final Thread caller = Thread.currentThread();

    private PendingEmbeddedAppend(
            PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks) {
        super(partitionKey, events, checks, ResultSink.INSTANCE);
    }

    @Override
    public Object origin() {
        return caller;
    }

    /** Delivers the result to the caller. */
    abstract void answer(AppendResult result);

    private enum ResultSink implements AppendSink {
        INSTANCE;

        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {
            ((PendingEmbeddedAppend) request).answer(result);
        }

        @Override
        public void flush() {}
    }

    /** An append whose caller blocks until the result arrives. */
    static final class Blocking extends PendingEmbeddedAppend {

        @Published private volatile @Nullable AppendResult result;

        Blocking(PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks) {
            super(partitionKey, events, checks);
        }

        @Override
        void answer(AppendResult answer) {
            result = answer;
            LockSupport.unpark(caller);
        }

        boolean isAnswered() {
            return result != null;
        }

        /** Waits uninterruptibly for the result, preserving the interrupt status. */
        AppendResult join() {
            boolean isInterrupted = false;
            AppendResult answer = result;
            while (answer == null) {
                LockSupport.park(this);
                isInterrupted |= Thread.interrupted();
                answer = result;
            }
            if (isInterrupted) {
                caller.interrupt();
            }
            return answer;
        }
    }

    /** An append whose future completes in the common pool, never on the bucket thread. */
    static final class Async extends PendingEmbeddedAppend implements Supplier<AppendResult> {
        final CompletableFuture<AppendResult> future = new CompletableFuture<>();
        private @Nullable AppendResult result;

        Async(PartitionKey partitionKey, List<NewEvent> events) {
            super(partitionKey, events, /* checks= */ List.of());
        }

        @Override
        void answer(AppendResult answer) {
            result = answer;
            while (true) {
                try {
                    future.completeAsync(this);
                    return;
                } catch (OutOfMemoryError | RejectedExecutionException _) {
                    LockSupport.parkNanos(EmbeddedWritePath.RETRY_PAUSE_NANOS);
                }
            }
        }

        @Override
        public AppendResult get() {
            return Objects.requireNonNull(result);
        }
    }
}
