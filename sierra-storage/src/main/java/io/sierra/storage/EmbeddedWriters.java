package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.agent.BucketAgents;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.Threads;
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
 * Writers of a store inside a program. The program's threads hand appends over and wait: they may
 * be interrupted, run out of stack or memory, and the files of the store do not notice.
 *
 * <p>The threads that write start with the first append, because a server has writers of its own.
 */
final class EmbeddedWriters {
    /** Pause before another try if there is no room in a mailbox or on the heap. */
    static final long NO_ROOM_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedWriters.class);

    private static final BucketAgent.Options OPTIONS =
            new BucketAgent.Options(
                    SyncPolicy.ALWAYS, /* syncIntervalNanos= */ 0, /* isEmbedded= */ true);

    private final Partitioning partitioning;
    private final List<Bucket> buckets;
    private final Background background;
    private final InstantSource clock;
    private final LoneCaller loneCaller = new LoneCaller();

    /** Agents, made once: a second set would write to the same files. */
    private @Nullable BucketAgents agents;

    /** The same, as soon as all their threads run. */
    @Published private volatile @Nullable BucketAgents running;

    private List<Thread> threads = List.of();
    private boolean closed;

    EmbeddedWriters(
            Partitioning partitioning,
            List<Bucket> buckets,
            Background background,
            InstantSource clock) {
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.background = background;
        this.clock = clock;
    }

    AppendResult append(
            PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks) {
        EmbeddedAppend.Awaited append = new EmbeddedAppend.Awaited(partitionKey, events, checks);
        Failure refusal = offer(append);
        return refusal == null ? loneCaller.join(append) : new AppendResult.Refused(refusal);
    }

    CompletableFuture<AppendResult> appendAsync(PartitionKey partitionKey, List<NewEvent> events) {
        EmbeddedAppend.Async append = new EmbeddedAppend.Async(partitionKey, events);
        Failure refusal = offer(append);
        return refusal == null
                ? append.future
                : CompletableFuture.completedFuture(new AppendResult.Refused(refusal));
    }

    /** Hands an append over as soon as there is room; null if it was accepted. */
    private @Nullable Failure offer(EmbeddedAppend append) {
        BucketAgents started = agents();
        Failure refusal = started == null ? new Failure.ShuttingDown() : started.offer(append);
        boolean isInterrupted = false;
        while (started != null && refusal instanceof Failure.MailboxFull) {
            LockSupport.parkNanos(NO_ROOM_NANOS);
            isInterrupted |= Thread.interrupted();
            refusal = started.offer(append);
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (refusal == null && started != null) {
            int partitionId = partitioning.partitionOf(append.partitionKey());
            background.goOn(started.of(partitioning.bucketOf(partitionId)));
        }
        return refusal;
    }

    /**
     * Looks for files that are gone and for erasures that are due, and waits until that is done.
     *
     * @return false after {@link #close}
     */
    boolean look() {
        List<CompletableFuture<Void>> looks = new ArrayList<>();
        BucketAgents started = agents();
        synchronized (this) {
            if (started == null || closed) {
                return false;
            }
            started.all().forEach(agent -> looks.add(agent.look()));
            started.all().forEach(background::goOn);
        }
        looks.forEach(CompletableFuture::join);
        return true;
    }

    /** Agents, which begin to work now if they have not yet; null after {@link #close}. */
    private @Nullable BucketAgents agents() {
        BucketAgents started = running;
        return started == null ? start() : started;
    }

    /** Goes on where an earlier caller has run out of stack, memory or threads. */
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
                            BucketAgents.sharing(buckets.size(), BucketAgents.suiting(processors)),
                            OPTIONS,
                            clock,
                            /* onBatch= */ _ -> {},
                            EmbeddedWriters::onError);
            threads = background.threadsFor(all.all());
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

    /** The bucket concerned takes no more writes; the program and the other buckets go on. */
    private static void onError(Throwable error) {
        try {
            LOG.error("unexpected error while writing events", error);
        } catch (RuntimeException | Error _) {
            // The log is the program's, and must not end a thread that others wait for.
            LockSupport.parkNanos(NO_ROOM_NANOS);
        }
    }

    /** Answers what was accepted, and refuses what comes later. */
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
