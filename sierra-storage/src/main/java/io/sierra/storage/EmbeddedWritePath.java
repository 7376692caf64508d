package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.agent.BucketAgents;
import io.sierra.storage.agent.SyncPolicy;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.Threads;
import io.sierra.storage.engine.BackgroundExecutors;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write path of an embedded store. Application threads hand appends to bucket threads, so an
 * interrupt, a stack overflow or a full heap in the caller cannot affect the files.
 *
 * <p>The bucket threads start with the first append, because a server brings its own threads.
 */
final class EmbeddedWritePath {
    /** Pause before a retry when the mailbox or the heap is full. */
    static final long RETRY_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedWritePath.class);

    private static final BucketAgent.Options OPTIONS =
            new BucketAgent.Options(
                    SyncPolicy.ALWAYS, /* syncIntervalNanos= */ 0, /* isEmbedded= */ true);

    private final Partitioning partitioning;
    private final List<Bucket> buckets;
    private final BackgroundExecutors background;
    private final InstantSource clock;
    private final SpinningResultWaiter waiter = new SpinningResultWaiter();

    /** Created only once, because a second set of agents would write to the same files. */
    private @Nullable BucketAgents agents;

    /** The {@link #agents}, or null until all their threads have started. */
    @Published private volatile @Nullable BucketAgents running;

    private List<Thread> threads = List.of();
    private boolean closed;

    EmbeddedWritePath(
            Partitioning partitioning,
            List<Bucket> buckets,
            BackgroundExecutors background,
            InstantSource clock) {
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.background = background;
        this.clock = clock;
    }

    AppendResult append(
            PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks) {
        PendingEmbeddedAppend.Blocking append =
                new PendingEmbeddedAppend.Blocking(partitionKey, events, checks);
        Failure rejection = offer(append);
        return rejection == null ? waiter.join(append) : new AppendResult.Refused(rejection);
    }

    CompletableFuture<AppendResult> appendAsync(PartitionKey partitionKey, List<NewEvent> events) {
        PendingEmbeddedAppend.Async append = new PendingEmbeddedAppend.Async(partitionKey, events);
        Failure rejection = offer(append);
        return rejection == null
                ? append.future
                : CompletableFuture.completedFuture(new AppendResult.Refused(rejection));
    }

    /** Queues an append, blocking while the mailbox is full. Returns null if it was accepted. */
    private @Nullable Failure offer(PendingEmbeddedAppend append) {
        BucketAgents started = agents();
        Failure rejection = started == null ? new Failure.ShuttingDown() : started.offer(append);
        boolean isInterrupted = false;
        while (started != null && rejection instanceof Failure.MailboxFull) {
            LockSupport.parkNanos(RETRY_PAUSE_NANOS);
            isInterrupted |= Thread.interrupted();
            rejection = started.offer(append);
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (rejection == null && started != null) {
            int partitionId = partitioning.partitionOf(append.partitionKey());
            background.runInline(started.agentFor(partitioning.bucketOf(partitionId)));
        }
        return rejection;
    }

    /** Runs maintenance on all buckets and waits for it. Returns false after {@link #close}. */
    boolean runMaintenance() {
        List<CompletableFuture<Void>> results = new ArrayList<>();
        BucketAgents started = agents();
        synchronized (this) {
            if (started == null || closed) {
                return false;
            }
            started.all().forEach(agent -> results.add(agent.runMaintenance()));
            started.all().forEach(background::runInline);
        }
        results.forEach(CompletableFuture::join);
        return true;
    }

    /** Returns the agents, starting them if necessary, or null after {@link #close}. */
    private @Nullable BucketAgents agents() {
        BucketAgents started = running;
        return started == null ? start() : started;
    }

    /** Starts the agents, resuming an attempt that ran out of stack, memory or threads. */
    private synchronized @Nullable BucketAgents start() {
        if (closed) {
            return null;
        }
        if (agents == null) {
            int processors = Runtime.getRuntime().availableProcessors();
            BucketAgents all =
                    new BucketAgents(
                            partitioning,
                            buckets,
                            BucketAgents.balancedThreadCount(
                                    buckets.size(), BucketAgents.defaultThreadCount(processors)),
                            OPTIONS,
                            clock,
                            /* onBatch= */ _ -> {},
                            EmbeddedWritePath::onError);
            threads = background.newThreadsFor(all.all());
            agents = all;
        }
        for (Thread thread : threads) {
            if (thread.getState() == Thread.State.NEW) {
                thread.start();
            }
        }
        running = agents;
        return agents;
    }

    /** Logs a bucket thread's error. That bucket stops writing; other buckets continue. */
    private static void onError(Throwable error) {
        try {
            LOG.error("unexpected error while writing events", error);
        } catch (RuntimeException | Error _) {
            // The application's logger must not kill a thread that callers are waiting for.
            LockSupport.parkNanos(RETRY_PAUSE_NANOS);
        }
    }

    /** Completes the accepted appends, and rejects all later appends. */
    void close() {
        BucketAgents started;
        synchronized (this) {
            closed = true;
            started = agents;
        }
        if (started != null) {
            started.close();
            Threads.join(threads);
        }
    }
}
