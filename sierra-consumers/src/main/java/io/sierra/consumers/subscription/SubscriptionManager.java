package io.sierra.consumers.subscription;

import io.sierra.cluster.Node;
import io.sierra.cluster.commit.CommitListener;
import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.ColdReadPool;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates and tracks all subscriptions and long polls of a node, limits their number, and owns the
 * threads that read events for them.
 */
public final class SubscriptionManager implements CommitListener, AutoCloseable {
    private static final long WATCH_RENEWAL_SECONDS = 5;

    /**
     * Limit on the total number of streams and partitions in all subscriptions and polls, which
     * concurrent commands may exceed slightly. A single-stream subscription takes about 1.5 KB.
     */
    private static final int MAX_SOURCES = 100_000;

    private final Partitioning partitioning;
    private final int[] allPartitionIds;
    private final NodeReader reader;
    private final CommitPublisher publisher;
    private final PartitionAvailabilityCache availability;
    private final ThreadPoolExecutor threads;

    /** Virtual threads for reads that may block on another node. */
    private final ExecutorService remoteReadThreads =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("sierra-distant-subscription").factory());

    /** Threads for cold storage reads. Each subscription or poll is queued at most once. */
    private final ColdReadPool archiveThreads =
            new ColdReadPool(daemons("sierra-archive-subscription-"), Integer.MAX_VALUE);

    private final ScheduledThreadPoolExecutor timer;
    private final WatcherRegistry tails;
    private final StoreCommitNotifier commits;

    /** Open subscriptions, each with its contribution to {@link #sources}. */
    private final Map<Subscription, Integer> open = new ConcurrentHashMap<>();

    private final AtomicInteger sources = new AtomicInteger();
    private final AtomicInteger waitingPolls = new AtomicInteger();
    private final SubscriptionContext owner = new Owner();
    private final StalenessGuard clusterGuard;

    /**
     * Starts serving the consumers of a node. Close the manager before the node.
     *
     * @param threadCount threads that read the log for subscriptions, at least 1
     */
    public static SubscriptionManager start(Node node, int threadCount) {
        SubscriptionManager manager =
                new SubscriptionManager(
                        node.partitioning(),
                        node.reader(),
                        node.commits(),
                        node::readBarrier,
                        threadCount);
        node.commits().addListener(manager);
        manager.scheduleWatchRenewal();
        return manager;
    }

    /** Creates a manager that does not listen to {@code publisher} yet. */
    SubscriptionManager(
            Partitioning partitioning,
            NodeReader reader,
            CommitPublisher publisher,
            Function<int[], CompletableFuture<@Nullable Failure>> readBarrier,
            int threadCount) {
        this.partitioning = partitioning;
        this.allPartitionIds = IntStream.range(0, partitioning.partitionCount()).toArray();
        this.reader = reader;
        this.publisher = publisher;
        this.availability =
                new PartitionAvailabilityCache(
                        partitioning.partitionCount(),
                        reader,
                        id -> publisher.offlineReason(id) == null,
                        publisher::leaderConnectivity,
                        publisher::availabilityVersion,
                        owner::nanoTime);
        this.clusterGuard = new ClusterStalenessGuard(owner, readBarrier);
        this.threads =
                new ThreadPoolExecutor(
                        threadCount,
                        threadCount,
                        0,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        daemons("sierra-subscription-"));
        this.timer = new ScheduledThreadPoolExecutor(1, daemons("sierra-heartbeat-"));
        this.timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.timer.setRemoveOnCancelPolicy(true);
        this.tails =
                new WatcherRegistry(
                        partitioning,
                        reader,
                        owner::offlineReason,
                        availability::areOnline,
                        publisher.watchListener(),
                        threads,
                        remoteReadThreads);
        this.commits =
                new StoreCommitNotifier(
                        partitioning.partitionCount(),
                        reader,
                        owner::offlineReason,
                        availability,
                        publisher.watchListener(),
                        threads);
    }

    /** Selects the executor for these partitions, so that remote reads do not block local reads. */
    private Executor threadsFor(int[] partitionIds) {
        boolean isNear =
                reader.localOnly().equals(reader)
                        || availability.areNear(partitionIds.length)
                        || IntStream.of(partitionIds).allMatch(reader::isLocal);
        return isNear ? threads : remoteReadThreads;
    }

    private static ThreadFactory daemons(String prefix) {
        return Thread.ofPlatform().daemon().name(prefix, 0).factory();
    }

    private void scheduleWatchRenewal() {
        WatchListener listener = publisher.watchListener();
        if (WatchListener.NONE.equals(listener)) {
            return;
        }
        var _ =
                timer.scheduleWithFixedDelay(
                        () -> listener.renew(id -> commits.isWatched() || tails.isWatched(id)),
                        WATCH_RENEWAL_SECONDS,
                        WATCH_RENEWAL_SECONDS,
                        TimeUnit.SECONDS);
    }

    /** Returns the guard for consumers whose node may lag behind other nodes. */
    public StalenessGuard stalenessGuard() {
        return clusterGuard;
    }

    @Override
    public void onBatchCommitted(int bucketId) {
        tails.onBatch(bucketId);
        commits.onBatch();
    }

    @Override
    public void onBucketLoaded(int bucketId) {
        onBatchCommitted(bucketId);
        open.keySet().forEach(Subscription::resume);
    }

    /** Returns why a subscription must be rejected, or null. Loading partitions only delay it. */
    public @Nullable Failure validate(Subscribe command) {
        int count = 0;
        for (int partitionId : partitionsOf(command)) {
            Failure failure = owner.offlineReason(partitionId);
            if (failure != null) {
                return failure;
            }
            count++;
        }
        return checkSourceLimit(count);
    }

    /** Returns why a poll is rejected, or null. An offline partition fails only a waiting poll. */
    public @Nullable Failure validate(Poll command) {
        int[] partitionIds = command.partitionsIn(partitioning).toArray();
        for (int partitionId : partitionIds) {
            if (!partitioning.hasPartition(partitionId)) {
                return new Failure.NoSuchPartition(partitionId, partitioning.partitionCount());
            }
            if (publisher.offlineReason(partitionId)
                    instanceof Failure.PartitionUnreachable unknown) {
                return unknown; // without its end, the partition would look empty
            }
        }
        return checkSourceLimit(partitionIds.length);
    }

    /**
     * Returns true if no partition has a {@linkplain #partitionFailure problem} or an unknown
     * leader. Otherwise, a consumer must check its {@code count} partitions one by one.
     */
    public boolean areAllAvailable(int count) {
        return availability.areAvailable(count);
    }

    /** Returns why this node currently receives no events of a partition, or null if it does. */
    public @Nullable Failure partitionFailure(int partitionId) {
        Failure failure = publisher.offlineReason(partitionId);
        boolean isReachable =
                publisher.leaderConnectivity().firstUnreachablePartition(new int[] {partitionId})
                        == LeaderConnectivity.COMPLETE;
        return failure != null || isReachable ? failure : new Failure.NoLeader(partitionId);
    }

    /** Returns a failure if {@code count} more sources would exceed the limit; otherwise null. */
    public @Nullable Failure checkSourceLimit(int count) {
        return sources.get() + count > MAX_SOURCES
                ? new Failure.TooManySubscriptions(MAX_SOURCES)
                : null;
    }

    /**
     * Creates a subscription that has passed {@link #validate}. LATEST is pinned now, and delivery
     * begins with {@link Subscription#start}.
     */
    public Subscription open(
            Subscribe command,
            EventFilter filter,
            GapSettings gaps,
            StalenessGuard guard,
            Subscriber subscriber) {
        return open(
                sourcesOf(command, gaps),
                SubscriptionSettings.of(command, filter, guard, gaps),
                subscriber);
    }

    /**
     * Creates a subscription that {@linkplain Subscription#changePartitions is assigned partitions}
     * later.
     */
    public Subscription openWithoutPartitions(
            SubscriptionSettings settings, Subscriber subscriber) {
        return open(List.of(), settings, subscriber);
    }

    private Subscription open(
            List<? extends EventReadCursor> read,
            SubscriptionSettings settings,
            Subscriber subscriber) {
        Subscription subscription =
                new Subscription(
                        UUID.randomUUID(), read, settings, subscriber, owner, this::threadsFor);
        sources.addAndGet(read.size());
        open.put(subscription, read.size());
        return subscription;
    }

    /**
     * Creates a poll that has passed {@link #validate(Poll)}. LATEST is pinned now, and reading
     * begins with {@link LongPoll#start}. The caller is responsible for the timeout.
     */
    public LongPoll open(Poll command, StalenessGuard guard, LongPollListener listener) {
        return open(
                command,
                EventFilter.ALL,
                LongPollTextFilter.NONE,
                /* reportsPositions= */ false,
                guard,
                listener);
    }

    /**
     * Creates a poll that returns only the events that match {@code filter} and {@code search}.
     *
     * @param reportsPositions whether the listener uses the continuation positions, which lets the
     *     poll end before it has found a match or examined all events
     */
    public LongPoll open(
            Poll command,
            EventFilter filter,
            LongPollTextFilter search,
            boolean reportsPositions,
            StalenessGuard guard,
            LongPollListener listener) {
        return open(command, sourcesOf(command), filter, search, reportsPositions, guard, listener);
    }

    /** Creates a stream poll; {@code starts} overrides the start of some streams, by index. */
    public LongPoll open(
            ReadStreams command,
            Map<Integer, StartVersionFinder> starts,
            EventFilter filter,
            StalenessGuard guard,
            LongPollListener listener) {
        List<StreamReadCursor> read = cursorsOf(command.streams(), starts);
        return open(
                command,
                read,
                filter,
                LongPollTextFilter.NONE,
                /* reportsPositions= */ false,
                guard,
                listener);
    }

    private LongPoll open(
            Poll command,
            List<? extends EventReadCursor> read,
            EventFilter filter,
            LongPollTextFilter search,
            boolean reportsPositions,
            StalenessGuard guard,
            LongPollListener listener) {
        sources.addAndGet(read.size());
        return new CursorLongPoll(
                read,
                filter,
                search,
                command.count(),
                command.blockMillis() != Poll.NO_WAIT,
                reportsPositions,
                listener,
                guard,
                owner,
                this::threadsFor);
    }

    /** Creates a poll of the whole store. The caller handles the timeout. */
    public LongPoll open(MultiPartitionLongPoll read, boolean mayWait, StalenessGuard guard) {
        return new MultiPartitionLongPollTask(
                read, allPartitionIds, mayWait, guard, owner, commits, this::threadsFor);
    }

    /** Resolves the start sequences of a partition subscription, indexed by partition id. */
    public long[] resolveStartSequences(SubscribePartitions command) throws IOException {
        long[] starts = new long[partitioning.partitionCount()];
        for (EventReadCursor source : sourcesOf(command, GapSettings.NONE)) {
            boolean hasBegun = false;
            while (!hasBegun) {
                hasBegun = source.begin(reader);
            }
            starts[source.partitionId()] = source.position();
        }
        return starts;
    }

    /** Returns the partitions that a command reads from LATEST; some may not exist. */
    public IntStream partitionsReadFromLatest(Command command) {
        return switch (command) {
            case SubscribeStreams streams -> partitionsReadFromLatest(streams.streams());
            case ReadStreams read -> partitionsReadFromLatest(read.streams());
            case SubscribePartitions partitions ->
                    IntStream.of(partitionsOf(partitions))
                            .filter(id ->
                                    partitions.starts().getOrDefault(id, partitions.otherwise())
                                            instanceof Start.Latest);
            case ReadPartitions read ->
                    read.partitions().stream()
                            .filter(partition -> partition.start() instanceof Start.Latest)
                            .mapToInt(partition -> partition.partition().idIn(partitioning));
            default -> IntStream.empty();
        };
    }

    private IntStream partitionsReadFromLatest(List<StreamStart> streams) {
        return streams.stream()
                .filter(stream -> stream.start() instanceof Start.Latest)
                .mapToInt(stream -> partitioning.partitionOf(stream.partitionKey()));
    }

    /** Returns the number of subscriptions that follow at least one stream or partition. */
    public int count() {
        return (int) open.values().stream().filter(count -> count > 0).count();
    }

    public int waitingPolls() {
        return waitingPolls.get();
    }

    /** Returns true if the partition or any of its streams has watchers. */
    boolean isWatched(int partitionId) {
        return tails.isWatched(partitionId);
    }

    /** Returns the total number of streams and partitions in all subscriptions and polls. */
    int sourceCount() {
        return sources.get();
    }

    /** Ends all subscriptions without notifying their subscribers, and stops the threads. */
    @Override
    public void close() {
        publisher.removeListener(this);
        open.keySet().forEach(Subscription::end);
        timer.shutdownNow();
        threads.shutdown();
        remoteReadThreads.shutdownNow(); // an unreachable node must not delay the shutdown
        archiveThreads.shutdown();
        try {
            // The files are closed next, so no read may still be in flight.
            threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            archiveThreads.awaitTermination();
            remoteReadThreads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private List<? extends EventReadCursor> sourcesOf(Subscribe command, GapSettings gaps) {
        return switch (command) {
            case SubscribeStreams streams -> cursorsOf(streams.streams(), Map.of());
            case SubscribePartitions partitions ->
                    IntStream.of(partitionsOf(partitions))
                            .mapToObj(id ->
                                    gaps.newCursor(
                                            id,
                                            partitions
                                                    .starts()
                                                    .getOrDefault(id, partitions.otherwise()),
                                            reader))
                            .toList();
        };
    }

    private List<? extends EventReadCursor> sourcesOf(Poll command) {
        return switch (command) {
            case ReadStreams read -> cursorsOf(read.streams(), Map.of());
            case ReadPartitions read ->
                    read.partitions().stream()
                            .map(start ->
                                    new PartitionReadCursor(
                                            start.partition().idIn(partitioning),
                                            start.start(),
                                            reader))
                            .toList();
        };
    }

    private List<StreamReadCursor> cursorsOf(
            List<StreamStart> streams, Map<Integer, StartVersionFinder> starts) {
        return IntStream.range(0, streams.size())
                .mapToObj(i ->
                        StreamReadCursor.of(streams.get(i), starts.get(i), partitioning, reader))
                .toList();
    }

    /** Returns the partitions that a subscription reads; some may not exist. */
    private int[] partitionsOf(Subscribe command) {
        return switch (command) {
            case SubscribeStreams streams ->
                    streams.streams().stream()
                            .mapToInt(stream -> partitioning.partitionOf(stream.partitionKey()))
                            .toArray();
            case SubscribePartitions partitions ->
                    switch (partitions.partitions()) {
                        case PartitionSet.All _ -> allPartitionIds;
                        case PartitionSet.Span(int first, int last) ->
                                IntStream.rangeClosed(first, last).toArray();
                        case PartitionSet.Some(var selectors) ->
                                selectors.stream()
                                        .mapToInt(selector -> selector.idIn(partitioning))
                                        .distinct()
                                        .toArray();
                    };
        };
    }

    private final class Owner implements SubscriptionContext {
        @Override
        public NodeReader reader() {
            return reader;
        }

        @Override
        public Executor archiveThreads() {
            return archiveThreads;
        }

        @Override
        public WatcherRegistry watcherRegistry() {
            return tails;
        }

        @Override
        public LeaderConnectivity connectivity() {
            return publisher.leaderConnectivity();
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public @Nullable Failure offlineReason(int partitionId) {
            Failure failure = publisher.offlineReason(partitionId);
            return failure instanceof Failure.PartitionLoading ? null : failure;
        }

        @Override
        public boolean isLoading(int partitionId) {
            return publisher.offlineReason(partitionId) instanceof Failure.PartitionLoading;
        }

        @Override
        public void onSourcesChanged(Subscription subscription) {
            int count = subscription.sourceCount();
            Integer before = open.replace(subscription, count);
            if (before != null) {
                sources.addAndGet(count - before);
            }
        }

        @Override
        public void onEnded(Subscription subscription) {
            sources.addAndGet(-Objects.requireNonNull(open.remove(subscription)));
        }

        @Override
        public void onPollEnded(int sourceCount) {
            sources.addAndGet(-sourceCount);
        }

        @Override
        public void onWaitingChanged(boolean waits) {
            waitingPolls.addAndGet(waits ? 1 : -1);
        }

        @Override
        public @Nullable Future<?> schedule(long nanos, Runnable task) {
            try {
                return timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException _) {
                return null;
            }
        }
    }
}
