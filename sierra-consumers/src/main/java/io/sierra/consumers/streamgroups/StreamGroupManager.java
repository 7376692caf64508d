package io.sierra.consumers.streamgroups;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.StreamGroupMemoryBudget.Purpose;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the Redis Streams ({@code XREADGROUP}) consumer groups on this node. It passes each command
 * to the virtual thread that a stream has while its groups are in use. Thread-safe; methods block
 * only where documented.
 */
public final class StreamGroupManager implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StreamGroupManager.class);
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

    private static final long STATUS_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A group may have one pending entry for this many bytes of the state budget. */
    private static final long BUDGET_BYTES_PER_PENDING = 512;

    private final Node node;
    private final SubscriptionManager subscriptions;
    private final ConsumerClock clock;
    private final long maxDeliveries;
    private final long maxPending;
    private final StreamGroupMemoryBudget memory;

    /** Submitting a task and ending a thread both use {@code compute}, so no task is lost. */
    private final Map<StreamId, GroupCallBatcher> queues = new ConcurrentHashMap<>();

    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("sierra-stream-groups").factory());

    /** A read-only query of a stream's groups, run on the stream's thread. */
    public interface Question<T> {
        /** Returns the result, which must not refer to mutable state. */
        T evaluate(LoadedConsumerGroups groups) throws IOException;
    }

    /**
     * Creates the service for a node.
     *
     * @param maxDeliveries deliveries after which an entry is parked; 0 to never park
     * @param budget limits the state of the groups, together with other state
     */
    public StreamGroupManager(
            Node node,
            SubscriptionManager subscriptions,
            long maxDeliveries,
            StateMemoryBudget budget,
            ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
        this.subscriptions = subscriptions;
        this.maxDeliveries = maxDeliveries;
        this.maxPending = Math.ceilDiv(budget.limitBytes(), BUDGET_BYTES_PER_PENDING);
        this.memory =
                new StreamGroupMemoryBudget(
                        budget,
                        this::evictDownTo,
                        () -> queues.values().forEach(GroupCallBatcher::tryRemoveFinishedWaiters));
        budget.addCache(usedBytes -> evictDownTo(usedBytes, Purpose.CREATE));
    }

    /**
     * Queues a call for a stream, whose id must satisfy {@link
     * RedisGroupStateStreams#canHaveGroups}.
     */
    public void submit(StreamId stream, GroupCall call) {
        Purpose purpose = call instanceof MonitoringCall ? Purpose.OBSERVE : Purpose.START;
        String error = offer(stream, purpose, queue -> queue.submit(call));
        if (error != null) {
            call.fail(error);
        }
    }

    /** Like {@link #submit}, for calls whose requests must be stored atomically. */
    public void submitAll(StreamId stream, List<GroupCall> calls) {
        String error = offer(stream, Purpose.START, queue -> queue.submitAll(calls));
        if (error != null) {
            calls.forEach(call -> call.fail(error));
        }
    }

    /**
     * Returns the indexes of streams that know the consumer and have no entry for it. Blocks. Only
     * a {@linkplain #submit call} can determine the state of the other streams.
     *
     * @throws CommandRejectedException if the read barrier fails
     */
    public BitSet findStreamsWithoutEntries(List<StreamId> streams, GroupRequest.Take take) {
        return new CaughtUpStreamFinder(node, queues, take, clock.millis()).in(streams);
    }

    /** Adds a blocked consumer to the end of a stream's wait queue. */
    public void enqueueBlockedConsumer(StreamId stream, BlockedConsumer waiter) {
        GroupCallBatcher known = queues.get(stream);
        if (known != null && known.tryLineUp(waiter)) {
            return;
        }
        String error = offer(stream, Purpose.LOAD, queue -> queue.lineUp(waiter));
        if (error != null && waiter.ticket().complete(true)) {
            waiter.call().fail(error);
        }
    }

    /**
     * Passes a task to the stream's thread, which starts if necessary. Returns an error or null.
     */
    private @Nullable String offer(
            StreamId stream, Purpose purpose, Consumer<GroupCallBatcher> task) {
        GroupCallBatcher running =
                queues.computeIfPresent(
                        stream,
                        (_, queue) -> {
                            task.accept(queue);
                            return queue;
                        });
        if (running != null) {
            return null;
        }
        if (!memory.tryReserve(GroupHeapEstimator.STREAM_BYTES, purpose, /* exemptBytes= */ 0)) {
            return memory.budget()
                    .outOfMemoryError(
                            "the consumer groups of another stream",
                            "other state is in use, try again");
        }
        boolean[] hasBegun = {false};
        try {
            queues.compute(
                    stream,
                    (_, known) -> {
                        GroupCallBatcher queue = known == null ? begin(stream) : known;
                        hasBegun[0] = known == null;
                        task.accept(queue);
                        return queue;
                    });
            return null;
        } catch (RejectedExecutionException _) {
            return ErrorReplies.of(new Failure.ShuttingDown());
        } finally {
            if (!hasBegun[0]) {
                memory.budget().release(GroupHeapEstimator.STREAM_BYTES);
            }
        }
    }

    private GroupCallBatcher begin(StreamId stream) {
        GroupCallBatcher queue =
                new GroupCallBatcher(
                        node, subscriptions, stream, maxDeliveries, maxPending, memory, clock);
        threads.execute(() -> run(queue));
        return queue;
    }

    private void run(GroupCallBatcher queue) {
        while (!queue.isRetired()) {
            queue.work();
            if (!queue.isRetired() && queue.isIdle()) {
                removeIf(queue, GroupCallBatcher::tryRetire);
            }
            if (!queue.isRetired() && !queue.hasWork() && tryContinueOnNewThread(queue)) {
                return;
            }
        }
    }

    /**
     * A thread that has worked keeps its deep stack and its thread-local buffers, which can be many
     * times the size of the groups. A new thread waits without either.
     */
    private boolean tryContinueOnNewThread(GroupCallBatcher queue) {
        try {
            threads.execute(() -> run(queue));
            return true;
        } catch (RejectedExecutionException _) {
            return false; // the server is shutting down
        }
    }

    private void removeIf(GroupCallBatcher queue, Predicate<GroupCallBatcher> retire) {
        queues.computeIfPresent(
                queue.id(), (_, known) -> known == queue && retire.test(queue) ? null : known);
    }

    /** Evicts the least recently used streams. */
    private void evictDownTo(long usedBytes, Purpose purpose) {
        record Candidate(GroupCallBatcher queue, long idleNanos) {}
        long nowNanos = clock.nanoTime();
        List<Candidate> candidates =
                queues.values().stream()
                        .map(queue -> new Candidate(queue, nowNanos - queue.calledNanos()))
                        .sorted(Comparator.comparingLong(Candidate::idleNanos).reversed())
                        .toList();
        for (Candidate candidate : candidates) {
            if (memory.budget().usedBytes() <= usedBytes) {
                return;
            }
            if (candidate.queue().tryEvict(purpose)) {
                removeIf(candidate.queue(), GroupCallBatcher::tryRetireEarly);
            }
        }
    }

    long maxListingBytes() {
        return 4 * memory.partBytes();
    }

    /**
     * Deletes all groups of a stream, even if they do not fit in memory. Blocks.
     *
     * @return false if the stream does not exist
     */
    public boolean destroyAll(StreamId stream) throws IOException {
        boolean exists = AllGroupsDeleter.run(node, stream, clock.millis());
        try {
            var _ = query(stream, _ -> true); // frees the memory of the loaded groups
        } catch (CommandRejectedException e) {
            LOG.debug("cannot reload the deleted groups of stream {}: {}", stream, e.errorReply());
        }
        return exists;
    }

    /** Logs a warning if the entry that an {@code XADD} has repeated is pending. Does not block. */
    public void onDuplicateXadd(StreamId stream, TrackedEntry entry) {
        GroupCallBatcher known = queues.get(stream);
        if (RedisGroupStateStreams.canHaveGroups(stream)
                && (known == null || !known.hasBacklog())) {
            submit(stream, new DeduplicatedRequeueWarning(entry));
        }
    }

    /**
     * Runs a query against a stream's groups, including all committed changes. Blocks.
     *
     * @throws CommandRejectedException if the groups cannot be read now
     */
    public <T> T query(StreamId stream, Question<T> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        submit(
                stream,
                new GroupCall() {
                    @Override
                    public void reply(CallBatch round) throws IOException {
                        answer.complete(question.evaluate(round.groups()));
                    }

                    @Override
                    public void fail(String error) {
                        answer.completeExceptionally(new CommandRejectedException(error));
                    }
                });
        return await(answer);
    }

    static <T> T await(CompletableFuture<T> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof CommandRejectedException rejection ? rejection : e;
        }
    }

    /** Returns true if the stream has had a group, up to a watermark. May block on disk I/O. */
    public static boolean hasRequestLog(
            StreamId stream, PartitionKey key, EventReader reader, long watermark)
            throws IOException {
        return RedisGroupStateStreams.canHaveGroups(stream)
                && reader.streamVersion(RedisGroupStateStreams.of(stream), key, watermark) >= 0;
    }

    /**
     * Returns true if all groups in a request log are deleted as of its listed version; false if in
     * doubt. Loads no groups. May block on disk I/O.
     */
    public boolean areAllGroupsDeleted(ListedStream log, EventReader reader) throws IOException {
        return new DeletedGroupProbe(log, reader, memory.partBytes()).areAllDeleted();
    }

    /** Returns true if the stream had groups when this node last reported its statistics. */
    boolean hasReportedGroups(StreamId stream) {
        GroupCallBatcher known = queues.get(stream);
        return known != null && !known.lastStatus().isEmpty();
    }

    /**
     * Returns the lowest versions of a stream that some group has not acknowledged. Blocks. For a
     * stream that never had a group, this costs one lookup, plus a call to the leader if the leader
     * is remote.
     *
     * @throws IOException if the groups cannot be read now
     * @throws CommandRejectedException if the groups do not fit in memory
     */
    public GroupTrimLimits trimLimits(StreamId stream, PartitionKey key) throws IOException {
        try {
            int partitionId = node.partitioning().partitionOf(key);
            GroupStreamView.awaitLatest(node, partitionId);
            return hasRequestLog(stream, key, node.reader(), node.reader().watermark(partitionId))
                    ? query(stream, LoadedConsumerGroups::unacknowledged)
                    : GroupTrimLimits.NOTHING;
        } catch (CommandRejectedException e) {
            if (StateMemoryExceededException.isReply(e.errorReply())) {
                throw e;
            }
            throw new IOException(e.errorReply(), e);
        }
    }

    /**
     * Returns the names of the groups that have not acknowledged an entry up to and including a
     * version. The caller must have caught up with the stream's partition. Blocks.
     *
     * @throws CommandRejectedException if the groups cannot be read now
     */
    public List<String> groupsWithUnackedEntries(
            StreamId stream, PartitionKey key, long lastVersion) throws IOException {
        long watermark = node.reader().watermark(node.partitioning().partitionOf(key));
        return hasRequestLog(stream, key, node.reader(), watermark)
                ? query(stream, groups -> groups.groupsNeeding(lastVersion))
                : List.of();
    }

    /**
     * Like {@link #trimLimits}, but groups that do not fit in memory need the whole stream, so that
     * a policy can continue with its other streams.
     */
    public GroupTrimLimits trimLimitsOrKeepAll(StreamId stream, PartitionKey key)
            throws IOException {
        try {
            return trimLimits(stream, key);
        } catch (CommandRejectedException _) {
            return new GroupTrimLimits(/* first= */ 0, /* firstPending= */ 0);
        }
    }

    /**
     * Removes newly trimmed entries from the pending lists of a stream's groups, because no claim
     * would ever remove parked entries. Blocks. After a failure, the entries stay until they are
     * claimed.
     */
    public void dropTrimmedPendingEntries(StreamId stream, PartitionKey key) {
        try {
            long watermark = node.reader().watermark(node.partitioning().partitionOf(key));
            long count =
                    hasRequestLog(stream, key, node.reader(), watermark)
                            ? query(stream, LoadedConsumerGroups::dropTrimmed)
                            : 0;
            if (count > 0) {
                LOG.info(
                        "removed {} trimmed entries of stream {} from the pending lists of its"
                                + " consumer groups",
                        count,
                        stream);
            }
        } catch (IOException | CommandRejectedException e) {
            LOG.warn(
                    "cannot remove the trimmed entries of stream {} from the pending lists of its"
                            + " consumer groups: {}",
                    stream,
                    e.getMessage());
        }
    }

    /**
     * Returns the groups used on this node in the last minute, sorted by stream and name. Blocks
     * for at most half a second; a stream that takes longer reports its previous statistics. The
     * list omits evicted groups, and ends when it has used its share of the memory.
     */
    public List<GroupStatus> recentlyUsedGroups() {
        Map<GroupCallBatcher, CompletableFuture<List<GroupStatus>>> asked = new HashMap<>();
        for (StreamId stream : queues.keySet()) {
            queues.computeIfPresent(
                    stream,
                    (_, queue) -> {
                        asked.put(queue, queue.askForStatus());
                        return queue;
                    });
        }
        var _ =
                CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                        .completeOnTimeout(null, STATUS_TIMEOUT_NANOS, TimeUnit.NANOSECONDS)
                        .join();
        long[] bytes = {0};
        return asked.keySet().stream()
                .sorted(Comparator.comparing(queue -> queue.id().toString()))
                .flatMap(queue -> queue.lastStatus().stream())
                .takeWhile(status -> {
                    bytes[0] += GroupHeapEstimator.ofListed(status);
                    return bytes[0] <= maxListingBytes();
                })
                .toList();
    }

    /** Rejects further calls, and waits for the appends in flight. */
    @Override
    public void close() {
        threads.shutdown();
        queues.values().forEach(GroupCallBatcher::close);
        try {
            if (!threads.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "shutdown timed out with consumer group requests in flight for these"
                                + " streams: {}",
                        queues.keySet());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
