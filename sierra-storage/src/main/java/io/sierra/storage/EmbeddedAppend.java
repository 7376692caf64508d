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
 * An append of a program, with its answer. The answer has to arrive while the heap is full, too. So
 * its way has no lambda and no other code that the JVM links at the first use, which needs memory.
 */
abstract sealed class EmbeddedAppend extends AppendRequest {
    final Thread caller = Thread.currentThread();

    private EmbeddedAppend(
            PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks) {
        super(partitionKey, events, checks, Answers.INSTANCE);
    }

    @Override
    public Object origin() {
        return caller;
    }

    /** Passes the result on to the caller. */
    abstract void answer(AppendResult result);

    private enum Answers implements AppendSink {
        INSTANCE;

        @Override
        public void completed(AppendRequest request, AppendResult result) {
            ((EmbeddedAppend) request).answer(result);
        }

        @Override
        public void flush() {}
    }

    /** An append for which the thread that has made it waits. */
    static final class Awaited extends EmbeddedAppend {

        @Published private volatile @Nullable AppendResult result;

        Awaited(PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks) {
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

        /** Returns the answer when it is there. An interrupt does not end the wait, and stays. */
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

    /** An append whose future completes in the common pool, never on the thread that writes. */
    static final class Async extends EmbeddedAppend implements Supplier<AppendResult> {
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
                    LockSupport.parkNanos(EmbeddedWriters.NO_ROOM_NANOS);
                }
            }
        }

        @Override
        public AppendResult get() {
            return Objects.requireNonNull(result);
        }
    }
}
