package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.check.PendingRewind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point to this node's consumer groups for {@code EPSUB} and {@code EFEED}, whose members
 * divide the partitions. It adds and removes members, and runs one coordinator for each group that
 * has members on this node. {@link GroupAdmin} has the operations for operators. Methods may block
 * on the store unless stated otherwise.
 */
public final class GroupManager implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupManager.class);
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

    /** The prefix of all consumer group streams, in UTF-8. */
    public static final byte[] STREAM_PREFIX =
            GroupStateStream.PREFIX.getBytes(StandardCharsets.UTF_8);

    /** The names of the events that hold a group's state. */
    public static final List<byte[]> STATE_NAMES = GroupLoader.NAMES;

    /** Default timeout after which a silent member's unacknowledged events are reassigned. */
    public static final Duration DEFAULT_MEMBER_TIMEOUT = Duration.ofSeconds(45);

    /** Default delay after the first failed delivery of an event. */
    public static final long DEFAULT_BACKOFF_MILLIS = 1000;

    private static final long FLUSH_TIMEOUT_MILLIS = 200;
    private static final long DEPARTURE_TIMEOUT_MILLIS = 2_000;

    private final Node node;
    private final ConsumerClock clock;
    private final MemberLivenessChecker liveness;
    private final Duration memberTimeout;
    private final StateMemoryBudget budget;
    private final GroupCache cache;
    private final CheckpointRewinder rewinder;
    private final BacklogAgeChecker backlogs;

    /**
     * The groups with members on this node, by name. Both joining and ending a group's thread use
     * {@code compute}, so no join reaches a thread that has ended.
     */
    private final Map<String, LocalGroupCoordinator> joined = new ConcurrentHashMap<>();

    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("sierra-group").factory());

    /** Creates a manager with the default member timeout, the system clock and no memory limit. */
    public GroupManager(Node node) {
        this(
                node,
                DEFAULT_MEMBER_TIMEOUT,
                new StateMemoryBudget(Long.MAX_VALUE),
                ConsumerClock.SYSTEM);
    }

    /**
     * Creates the manager.
     *
     * @param memberTimeout zero if members never time out
     * @param budget limits the memory of the groups with members on this node
     * @param clock the clock of all consumers on this node
     */
    public GroupManager(
            Node node, Duration memberTimeout, StateMemoryBudget budget, ConsumerClock clock) {
        this.clock = clock;
        this.budget = budget;
        this.rewinder = new CheckpointRewinder(node, clock);
        this.backlogs = new BacklogAgeChecker(node, clock);
        this.cache = GroupCache.of(node);
        this.node = node;
        this.memberTimeout = memberTimeout;
        this.liveness = new MemberLivenessChecker(node);
    }

    /**
     * Starts to answer other nodes, and to rewind the consumers that have passed lost events. Call
     * once for each node.
     */
    public void start() throws IOException {
        Cluster cluster = node.cluster();
        if (cluster != null) {
            cluster.setGroupResponder(
                    question -> localProgress(MemberProgress.Question.decode(question)).encode());
        }
        rewinder.start();
    }

    /**
     * Rewinds all consumers to the ends at which a recovery is about to continue some partitions.
     */
    public PendingRewind onDataLoss(Map<Integer, Long> ends) throws IOException {
        return rewinder.onLoss(ends);
    }

    /** Waits until all consumers are rewound, or until the timeout. */
    public void awaitRewinds(Duration timeout) {
        rewinder.await(timeout);
    }

    /** Returns the operations with which an operator inspects and changes the groups. */
    public GroupAdmin admin() {
        return new GroupAdmin(this, liveness, budget, rewinder);
    }

    /** Returns a new lookup of the groups that could miss the events of a trim. */
    public LaggingGroupFinder newLaggingGroupFinder(StreamId streamId, PartitionKey key) {
        return new LaggingGroupFinder(this, liveness, streamId, key);
    }

    public ConsumerClock clock() {
        return clock;
    }

    /**
     * Resolves the start sequences of a group, by partition id. The group stores them, so LATEST is
     * current even for a client that reads locally. Blocks.
     */
    public long[] resolveStartSequences(
            SubscribePartitions command, SubscriptionManager subscriptions)
            throws GroupException, IOException {
        int[] latest = subscriptions.partitionsReadFromLatest(command).toArray();
        for (int partitionId : latest) {
            Failure problem = subscriptions.partitionFailure(partitionId);
            if (problem != null && !(problem instanceof Failure.NoLeader)) {
                throw new GroupException(problem);
            }
        }
        GroupStateStream.awaitBarrier(node, latest);
        return subscriptions.resolveStartSequences(command);
    }

    public Node node() {
        return node;
    }

    /** Returns a positive number that changes when this server restarts. */
    public long incarnation() {
        return liveness.incarnation();
    }

    /** Supplies the initial checkpoints of a group. */
    public interface Start {
        /** Returns the starting sequence of each partition. */
        long[] positions() throws GroupException, IOException;
    }

    /**
     * Returns the id of a group's stream, for which a user needs append permission.
     *
     * @throws IllegalArgumentException if the group name is invalid
     */
    public static StreamId stateStreamOf(String name) {
        return GroupStateStream.idOf(name);
    }

    /** Adds a member, which gets its partitions soon. {@code start} applies only to new groups. */
    public void join(String name, GroupMember member, Start start)
            throws GroupException, IOException {

        long bytes =
                GroupMemoryTracker.memberBytes(member)
                        + (joined.containsKey(name)
                                ? 0
                                : GroupMemoryTracker.groupBytes(partitions()));
        if (!budget.tryReserve(bytes)) {
            throw new GroupException(
                    budget.outOfMemoryError(
                            "another member of a consumer group",
                            "end unused subscriptions, or delete unused consumer groups"));
        }
        try {
            rewinder.beforeJoin(stateStreamOf(name));
            joinAndWait(name, member, start);
        } finally {
            budget.release(bytes); // the group's thread has counted the member by now
        }
    }

    private int partitions() {
        return node.partitioning().partitionCount();
    }

    private void joinAndWait(String name, GroupMember member, Start start)
            throws GroupException, IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        joined.compute(
                name,
                (_, known) -> {
                    LocalGroupCoordinator group = known == null ? begin(name) : known;
                    group.joinSoon(member, start, done);
                    return group;
                });
        await(done);
    }

    /**
     * Stores the rejections of a current member, which has then been sent its new assignment.
     * Returns false if the assignment has changed since the delivery, so that the rejections have
     * no effect.
     */
    public boolean storeRejections(
            String name, GroupMember member, long startMillis, RejectedPage page)
            throws GroupException, IOException {
        boolean isPolling = member instanceof PollingGroupMember;
        List<RejectedEvent> read = RejectedEvent.readAll(page, isPolling, node, startMillis);
        List<RejectedEvent> events =
                RejectionReasonWriter.store(
                        read,
                        node,
                        startMillis,
                        cache.get(stateStreamOf(name)).group(),
                        clock.millis());
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        LocalGroupCoordinator found =
                joined.computeIfPresent(
                        name,
                        (_, group) -> {
                            group.rejectSoon(member, page, events, done);
                            return group;
                        });
        if (found == null && !isPolling) {
            throw new GroupException(new Failure.NoSuchSubscription());
        }
        return found != null && await(done);
    }

    private static <T> T await(CompletableFuture<T> done) throws GroupException, IOException {
        try {
            return done.join();
        } catch (CompletionException e) {
            switch (e.getCause()) {
                case GroupException rejection -> throw rejection;
                case IOException failure -> throw failure;
                case RuntimeException bug -> throw bug;
                case null, default -> throw e;
            }
        }
    }

    /** Removes a member; its partitions are reassigned. Never blocks. */
    public void leave(String name, GroupMember member) {
        LocalGroupCoordinator group = joined.get(name);
        if (group != null) {
            group.leave(member);
        }
    }

    /**
     * Returns a future that completes when a group has tried to store the departures so far, or
     * after a timeout. Never blocks.
     */
    public CompletableFuture<Void> flushDepartures(String name) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        LocalGroupCoordinator found =
                joined.computeIfPresent(
                        name,
                        (_, group) -> {
                            var _ = group.reconcileSoon().thenRun(() -> done.complete(null));
                            return group;
                        });
        if (found == null) {
            done.complete(null);
        }
        return done.completeOnTimeout(null, DEPARTURE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Makes a group update its assignments now instead of at its next poll. Never blocks. */
    public void requestRebalance(String name) {
        LocalGroupCoordinator group = joined.get(name);
        if (group != null) {
            var _ = group.reconcileSoon();
        }
    }

    /** Asks the members of a group on any node. Blocks, and throws if the node gives no answer. */
    MemberProgress progressOn(int nodeIndex, MemberProgress.Question question) throws IOException {
        Cluster cluster = node.cluster();
        return cluster == null || nodeIndex == cluster.nodeIndex()
                ? localProgress(question)
                : MemberProgress.decode(cluster.askGroups(nodeIndex, question.encode()));
    }

    private MemberProgress localProgress(MemberProgress.Question question) throws IOException {
        LocalGroupCoordinator group = joined.get(question.group());
        if (group == null) {
            throw new IOException("the members of the group have left this node");
        }
        return group.progress().report(question, backlogs);
    }

    /** Gives the acknowledged retries of local members time to be stored, before a listing. */
    void flush() {
        CompletableFuture<?>[] flushes =
                cache.ids().stream()
                        .map(id -> joined.get(GroupStateStream.nameOf(id)))
                        .filter(Objects::nonNull)
                        .map(LocalGroupCoordinator::reconcileSoon)
                        .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(flushes)
                .completeOnTimeout(null, FLUSH_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    /** Returns new access to the stored state of a group, which need not exist. */
    GroupStateStream stateOf(StreamId id) {
        return new GroupStateStream(node, id, cache, clock);
    }

    private LocalGroupCoordinator begin(String name) {
        LocalGroupCoordinator group =
                new LocalGroupCoordinator(
                        stateOf(stateStreamOf(name)),
                        liveness,
                        memberTimeout,
                        new GroupMemoryTracker(budget, partitions()));
        threads.execute(() -> runGroup(name, group));
        return group;
    }

    /** Runs a group's loop until the group has no members on this node. */
    private void runGroup(String name, LocalGroupCoordinator group) {
        try {
            do {
                backlogs.recordEndsIfDue();
                group.awaitWork(joined.size());
                group.reconcile();
            } while (joined.computeIfPresent(name, (_, _) -> group.isIdle() ? null : group)
                    != null);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            joined.remove(name, group);
            group.abandon();
        }
    }

    /** Waits for the final checkpoints of this node's members. Subscribers must have left. */
    @Override
    public void close() {
        joined.values().forEach(LocalGroupCoordinator::closeSoon);
        rewinder.close();
        threads.shutdown();
        try {
            if (!threads.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "shutdown timed out before the latest acknowledgements of these consumer"
                                + " groups were stored: {}",
                        joined.keySet());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        threads.shutdownNow();
    }
}
