package io.sierra.cluster.subscription;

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
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.SharedThreads;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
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
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The subscriptions and long polls of a node, and the threads that read for them. */
public final class Subscriptions implements AutoCloseable {
    /**
     * Maximum number of streams and partitions of all subscriptions and polls together; commands
     * that come at the same time may go a little beyond. A subscription to one stream takes about
     * 1.5 KB, so all of them stay well within the heap.
     */
    private static final int MAX_SOURCES = 100_000;

    private final Partitioning partitioning;
    private final EventReader reader;
    private final IntFunction<@Nullable Failure> outOfService;
    private final Supplier<Connectivity> connectivity;
    private final ThreadPoolExecutor threads;

    /** Threads for reads that may wait for another node; they do little else. */
    private final ExecutorService patientThreads =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("sierra-distant-subscription").factory());

    /** Its queue has each subscription and poll once at most. */
    private final ExecutorService archiveThreads =
            SharedThreads.newArchiveThreads(
                    daemons("sierra-archive-subscription-"), Integer.MAX_VALUE);

    private final ScheduledThreadPoolExecutor timer;
    private final Tails tails;

    /** Subscriptions, each with the number that it adds to {@link #sources}. */
    private final Map<Subscription, Integer> open = new ConcurrentHashMap<>();

    private final AtomicInteger sources = new AtomicInteger();
    private final AtomicInteger waitingPolls = new AtomicInteger();
    private final SubscriptionOwner owner = new Owner();

    /**
     * Begins without subscriptions.
     *
     * @param outOfService reason why a partition gets no more events, by its id, which may not
     *     exist; null if it may get some; {@link Failure.PartitionLoading} if it cannot be read
     *     before {@link #onLoaded}
     * @param connectivity used only after this call
     * @param threadCount threads that read the log for subscriptions, at least 1
     */
    public Subscriptions(
            Partitioning partitioning,
            EventReader reader,
            IntFunction<@Nullable Failure> outOfService,
            Supplier<Connectivity> connectivity,
            int threadCount) {
        this.partitioning = partitioning;
        this.reader = reader;
        this.outOfService = outOfService;
        this.connectivity = connectivity;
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
        this.tails = new Tails(partitioning, reader, owner::outOfService, threads, patientThreads);
    }

    /** Threads that read these: a wait for another node must not hold up other readers. */
    private Executor threadsFor(int[] partitionIds) {
        boolean isNear =
                reader.nearby() == reader || IntStream.of(partitionIds).allMatch(reader::isNear);
        return isNear ? threads : patientThreads;
    }

    private static ThreadFactory daemons(String prefix) {
        return Thread.ofPlatform().daemon().name(prefix, 0).factory();
    }

    /** Handles a visible batch of a bucket, or its failure. Cheap; the bucket's thread. */
    public void onBatch(int bucketId) {
        tails.onBatch(bucketId);
    }

    /**
     * Handles the end of a bucket's loading: its partitions may be read, or are out of service.
     * Cheap; any thread.
     */
    public void onLoaded(int bucketId) {
        tails.onBatch(bucketId);
        open.keySet().forEach(Subscription::resume);
    }

    /**
     * Reason why a subscription cannot be made; null if it can. One with partitions that are
     * loading begins when they are loaded.
     */
    public @Nullable Failure problemWith(Subscribe command) {
        int count = 0;
        for (int partitionId : partitionsOf(command)) {
            Failure failure = owner.outOfService(partitionId);
            if (failure != null) {
                return failure;
            }
            count++;
        }
        return problemWithCount(count);
    }

    /**
     * Reason why a poll cannot be made; null if it can. Partitions out of service may still be
     * read; the poll fails when it would have to wait for one.
     */
    public @Nullable Failure problemWith(Poll command) {
        int[] partitionIds = command.partitionsIn(partitioning).toArray();
        for (int partitionId : partitionIds) {
            if (!partitioning.hasPartition(partitionId)) {
                return new Failure.NoSuchPartition(partitionId, partitioning.partitionCount());
            }
        }
        return problemWithCount(partitionIds.length);
    }

    /** Reason why no events of a partition come to this node now; null if they may. */
    public @Nullable Failure problemOf(int partitionId) {
        Failure failure = outOfService.apply(partitionId);
        boolean isHeard =
                connectivity.get().firstUnheard(new int[] {partitionId}) == Connectivity.COMPLETE;
        return failure != null || isHeard ? failure : new Failure.NoLeader(partitionId);
    }

    /** Reason why there is no room for so many more streams and partitions; null if there is. */
    public @Nullable Failure problemWithCount(int count) {
        return sources.get() + count > MAX_SOURCES
                ? new Failure.TooManySubscriptions(MAX_SOURCES)
                : null;
    }

    /**
     * Makes a subscription for which {@link #problemWith} has found no problem. LATEST is fixed
     * now; nothing is delivered before {@link Subscription#start}.
     */
    public Subscription open(Subscribe command, EventFilter filter, Subscriber subscriber) {
        return open(command, filter, subscriber, /* acknowledgedEnd= */ 0, /* firstCursor= */ 0);
    }

    /**
     * The same in place of another subscription, whose cursors go on.
     *
     * @param acknowledgedEnd exclusive end of the cursors that have been acknowledged
     * @param firstCursor of its first event
     * @deprecated a subscription can {@linkplain Subscription#changePartitions change its
     *     partitions}
     */
    @Deprecated
    public Subscription open(
            Subscribe command,
            EventFilter filter,
            Subscriber subscriber,
            long acknowledgedEnd,
            long firstCursor) {
        SubscriptionSettings settings =
                SubscriptionSettings.of(command, filter, acknowledgedEnd, firstCursor);
        return open(sourcesOf(command), settings, subscriber);
    }

    /**
     * Makes a subscription that {@linkplain Subscription#changePartitions gets its partitions}
     * later. It tells each time that it has caught up.
     *
     * @param window events sent beyond the last acknowledged one, at least 1
     * @param heartbeatMillis silence after which the subscriber is told the positions; 0: never
     */
    public Subscription openWithoutPartitions(
            long window, long heartbeatMillis, EventFilter filter, Subscriber subscriber) {
        SubscriptionSettings settings =
                new SubscriptionSettings(
                        filter, window, /* tellsCaughtUp= */ true, heartbeatMillis);
        return open(List.of(), settings, subscriber);
    }

    private Subscription open(
            List<? extends Source> read, SubscriptionSettings settings, Subscriber subscriber) {
        Subscription subscription =
                new Subscription(
                        UUID.randomUUID(), read, settings, subscriber, owner, this::threadsFor);
        sources.addAndGet(read.size());
        open.put(subscription, read.size());
        return subscription;
    }

    /**
     * Makes a poll for which {@link #problemWith(Poll)} has found no problem. LATEST is fixed now;
     * nothing is read before {@link LongPoll#start}. The caller decides when it has waited long
     * enough.
     */
    public LongPoll open(Poll command, PollListener listener) {
        return open(command, EventFilter.ALL, /* tellsNext= */ false, listener);
    }

    /**
     * Makes a poll that sees only the events that {@code filter} lets through.
     *
     * @param tellsNext whether the listener uses the positions to go on at, so that the poll may
     *     end before it has looked at all events or found one
     */
    public LongPoll open(
            Poll command, EventFilter filter, boolean tellsNext, PollListener listener) {
        return open(command, filter, PollSearch.NONE, tellsNext, listener);
    }

    /** The same for events that contain a text. */
    public LongPoll open(
            Poll command,
            EventFilter filter,
            PollSearch search,
            boolean tellsNext,
            PollListener listener) {
        return open(command, sourcesOf(command), filter, search, tellsNext, listener);
    }

    /**
     * Makes a poll of streams, some of which begin where a search ends.
     *
     * @param starts by the index of the stream; the others begin as the command says
     */
    public LongPoll open(
            ReadStreams command,
            Map<Integer, StartSearch> starts,
            EventFilter filter,
            PollListener listener) {
        List<StreamStart> streams = command.streams();
        List<StreamSource> read =
                IntStream.range(0, streams.size())
                        .mapToObj(i ->
                                StreamSource.of(
                                        streams.get(i), starts.get(i), partitioning, reader))
                        .toList();
        return open(command, read, filter, PollSearch.NONE, /* tellsNext= */ false, listener);
    }

    private LongPoll open(
            Poll command,
            List<? extends Source> read,
            EventFilter filter,
            PollSearch search,
            boolean tellsNext,
            PollListener listener) {
        LongPoll poll =
                new LongPoll(
                        read,
                        filter,
                        search,
                        command.count(),
                        command.blockMillis() != Poll.NO_WAIT,
                        tellsNext,
                        listener,
                        owner,
                        this::threadsFor);
        sources.addAndGet(poll.sourceCount());
        return poll;
    }

    /** Finds the sequences at which a subscription to partitions would begin, by partition. */
    public long[] startsOf(SubscribePartitions command) throws IOException {
        long[] starts = new long[partitioning.partitionCount()];
        for (Source source : sourcesOf(command)) {
            boolean hasBegun = false;
            while (!hasBegun) {
                hasBegun = source.begin(reader);
            }
            starts[source.partitionId()] = source.position();
        }
        return starts;
    }

    /** Partitions that a command reads from LATEST on; some may not exist. */
    public IntStream latestOf(Command command) {
        return switch (command) {
            case SubscribeStreams streams -> latestOf(streams.streams());
            case ReadStreams read -> latestOf(read.streams());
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

    private IntStream latestOf(List<StreamStart> streams) {
        return streams.stream()
                .filter(stream -> stream.start() instanceof Start.Latest)
                .mapToInt(stream -> partitioning.partitionOf(stream.partitionKey()));
    }

    /** Number of subscriptions that have something to follow. */
    public int count() {
        return (int) open.values().stream().filter(count -> count > 0).count();
    }

    /** Number of polls that wait for events. */
    public int waitingPolls() {
        return waitingPolls.get();
    }

    /** Whether this partition or a stream in it has watchers. */
    boolean isWatched(int partitionId) {
        return tails.isWatched(partitionId);
    }

    /** Number of streams and partitions that all subscriptions and polls have. */
    int sourceCount() {
        return sources.get();
    }

    /** Ends all subscriptions, without a word, and the threads. */
    @Override
    public void close() {
        open.keySet().forEach(Subscription::end);
        timer.shutdownNow();
        threads.shutdown();
        patientThreads.shutdown();
        archiveThreads.shutdown();
        try {
            // The files are closed next, and a read must not be under way then.
            threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            archiveThreads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            patientThreads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private List<? extends Source> sourcesOf(Subscribe command) {
        return switch (command) {
            case SubscribeStreams streams ->
                    streams.streams().stream()
                            .map(stream -> StreamSource.of(stream, partitioning, reader))
                            .toList();
            case SubscribePartitions partitions ->
                    IntStream.of(partitionsOf(partitions))
                            .mapToObj(id ->
                                    Source.ofPartition(
                                            id,
                                            partitions
                                                    .starts()
                                                    .getOrDefault(id, partitions.otherwise()),
                                            reader))
                            .toList();
        };
    }

    private List<? extends Source> sourcesOf(Poll command) {
        return switch (command) {
            case ReadStreams read ->
                    read.streams().stream()
                            .map(stream -> StreamSource.of(stream, partitioning, reader))
                            .toList();
            case ReadPartitions read ->
                    read.partitions().stream()
                            .map(start ->
                                    Source.ofPartition(
                                            start.partition().idIn(partitioning),
                                            start.start(),
                                            reader))
                            .toList();
        };
    }

    /** Partitions that a subscription reads, without repetition; some may not exist. */
    private int[] partitionsOf(Subscribe command) {
        return switch (command) {
            case SubscribeStreams streams ->
                    streams.streams().stream()
                            .mapToInt(stream -> partitioning.partitionOf(stream.partitionKey()))
                            .toArray();
            case SubscribePartitions partitions ->
                    switch (partitions.partitions()) {
                        case PartitionSet.All _ ->
                                IntStream.range(0, partitioning.partitionCount()).toArray();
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

    private final class Owner implements SubscriptionOwner {
        @Override
        public EventReader reader() {
            return reader;
        }

        @Override
        public Executor archiveThreads() {
            return archiveThreads;
        }

        @Override
        public Tails tails() {
            return tails;
        }

        @Override
        public Connectivity connectivity() {
            return connectivity.get();
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public @Nullable Failure outOfService(int partitionId) {
            Failure failure = outOfService.apply(partitionId);
            return failure instanceof Failure.PartitionLoading ? null : failure;
        }

        @Override
        public boolean isLoading(int partitionId) {
            return outOfService.apply(partitionId) instanceof Failure.PartitionLoading;
        }

        @Override
        public void onChanged(Subscription subscription) {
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
        public void onEnded(LongPoll poll) {
            sources.addAndGet(-poll.sourceCount());
        }

        @Override
        public void onWaiting(LongPoll poll, boolean waits) {
            waitingPolls.addAndGet(waits ? 1 : -1);
        }

        @Override
        public @Nullable Future<?> signalAfter(long nanos, Runnable task) {
            try {
                return timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException _) {
                return null;
            }
        }
    }

    /**
     * @deprecated Use the constructor with a {@link Connectivity}.
     */
    @Deprecated
    public Subscriptions(
            Partitioning partitioning,
            EventReader reader,
            IntFunction<@Nullable Failure> outOfService,
            int threadCount) {
        this(partitioning, reader, outOfService, () -> Connectivity.ALONE, threadCount);
    }

    /**
     * @deprecated Use {@link #open(Poll, EventFilter, boolean, PollListener)}.
     */
    @Deprecated
    public LongPoll open(Poll command, EventFilter filter, PollListener listener) {
        return open(command, filter, /* tellsNext= */ false, listener);
    }
}
