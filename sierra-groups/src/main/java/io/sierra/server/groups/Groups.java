package io.sierra.server.groups;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.Node;
import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FilterOptions;
import io.sierra.server.groups.internal.GroupReport;
import io.sierra.server.groups.internal.GroupSettings;
import io.sierra.server.groups.internal.GroupSummary;
import io.sierra.server.groups.internal.NamedMember;
import io.sierra.server.groups.internal.RejectedPage;
import io.sierra.server.internal.ConsumerClock;
import io.sierra.server.internal.ConsumerLag;
import io.sierra.server.internal.PartitionEnds;
import io.sierra.server.internal.StateBudget;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the consumer groups of {@code EPSUB} and {@code EFEED}, and their members on this node.
 * Methods may block on the store unless stated otherwise.
 */
public final class Groups implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Groups.class);
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

    /** The prefix of all consumer group streams, in UTF-8. */
    public static final byte[] STREAM_PREFIX =
            GroupStateStream.PREFIX.getBytes(StandardCharsets.UTF_8);

    /** The names of the events that hold a group's state. */
    public static final List<byte[]> STATE_NAMES = GroupLoader.NAMES;

    /** Default timeout after which a silent member's unacknowledged events are reassigned. */
    public static final Duration DEFAULT_MEMBER_TIMEOUT = Duration.ofSeconds(45);

    /** Default delay after the first failed delivery of an event. */
    @Internal public static final long DEFAULT_BACKOFF_MILLIS = 1000;

    private static final int MAX_LISTED = 1000;
    private static final long FLUSH_TIMEOUT_MILLIS = 200;
    private static final long DEPARTURE_TIMEOUT_MILLIS = 2_000;

    private final Node node;
    private final ConsumerClock clock;
    private final MemberLivenessChecker liveness;
    private final Duration memberTimeout;
    private final StateBudget budget;
    private final GroupCache cache;
    private final CheckpointRewinder rewinder;

    /**
     * The groups with members on this node, by name. Both joining and ending a group's thread use
     * {@code compute}, so no join reaches a thread that has ended.
     */
    private final Map<String, LocalGroupCoordinator> joined = new ConcurrentHashMap<>();

    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("sierra-group").factory());

    public Groups(Node node) {
        this(node, DEFAULT_MEMBER_TIMEOUT);
    }

    /** Creates the manager. A {@code memberTimeout} of zero means that members never time out. */
    public Groups(Node node, Duration memberTimeout) {
        this(node, memberTimeout, new StateBudget(Long.MAX_VALUE));
    }

    /** Also takes the budget that groups with members on this node use. */
    @Internal
    public Groups(Node node, Duration memberTimeout, StateBudget budget) {
        this(node, memberTimeout, budget, ConsumerClock.SYSTEM);
    }

    /** Also takes the clock of all consumers on this node. */
    @Internal
    public Groups(Node node, Duration memberTimeout, StateBudget budget, ConsumerClock clock) {
        this.clock = clock;
        this.budget = budget;
        this.rewinder = new CheckpointRewinder(node, clock);
        this.cache = GroupCache.of(node);
        this.node = node;
        this.memberTimeout = memberTimeout;
        this.liveness = new MemberLivenessChecker(node);
    }

    /** Starts to rewind the consumers that have passed lost events. Call once for each node. */
    @Internal
    public void start() throws IOException {
        rewinder.start();
    }

    /**
     * Rewinds all consumers to the ends at which a recovery is about to continue some partitions.
     */
    @Internal
    public PendingRewind onLoss(Map<Integer, Long> ends) throws IOException {
        return rewinder.onLoss(ends);
    }

    /** Returns the Java processors that a loss has moved back, by checkpoint stream. */
    @Internal
    public Map<StreamId, GroupReport.Rewind> rewoundProcessors() throws IOException {
        PartitionEnds.requireKnown(node);
        return rewinder.rewoundProcessors();
    }

    /** Waits until all consumers are rewound, or until the timeout. */
    @Internal
    public void awaitRewinds(Duration timeout) {
        rewinder.await(timeout);
    }

    @Internal
    public ConsumerClock clock() {
        return clock;
    }

    public Node node() {
        return node;
    }

    /** Returns a positive number that changes when this server restarts. */
    @Internal
    public long incarnation() {
        return liveness.incarnation();
    }

    /** A group's state and lag: its unacknowledged events, including those it filters out. */
    public record Status(String name, Group group, long lag) {
        private static Status of(GroupSummary summary) {
            return new Status(
                    summary.name(), GroupConverter.toSnapshot(summary.group()), summary.lag());
        }

        public int countOf(Member member) {
            return (int)
                    group.partitions().stream()
                            .filter(partition -> member.id().equals(partition.owner()))
                            .count();
        }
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
    public static StreamId streamOf(String name) {
        return GroupStateStream.idOf(name);
    }

    /** Adds a member, which gets its partitions soon. {@code start} applies only to new groups. */
    public void join(String name, GroupMember member, Start start)
            throws GroupException, IOException {
        if (!member.filterOptions().equals(FilterOptions.NONE)) {
            require(Capability.GROUP_OPTIONS, "FILTERVERSION or ERASURES");
        }
        if (!member.filter().prefixes().isSingle()) {
            require(Capability.SEVERAL_PREFIXES, "a second STREAMPREFIX");
        }
        if (member instanceof NamedMember named && !named.rejections().isEmpty()) {
            require(Capability.REJECTIONS, "REJECT");
        }
        if (member.initialMaxDeliveries() > 0) {
            require(Capability.SET_ASIDE, "MAXDELIVERIES");
        }

        long bytes =
                GroupMemory.memberBytes(member)
                        + (joined.containsKey(name) ? 0 : GroupMemory.groupBytes(partitions()));
        if (!budget.tryReserve(bytes)) {
            throw new GroupException(
                    budget.exhausted(
                            "another member of a consumer group",
                            "end unused subscriptions, or delete unused consumer groups"));
        }
        try {
            rewinder.beforeJoin(streamOf(name));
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
    @Internal
    public boolean reject(String name, GroupMember member, RejectedPage page)
            throws GroupException, IOException {
        require(Capability.REJECTIONS, "REJECT");
        boolean isPolling = member instanceof NamedMember;
        List<RejectedEvent> read = RejectedEvent.readAll(page, isPolling, node);
        List<RejectedEvent> events =
                ReasonWriter.store(read, node, cache.get(streamOf(name)).group(), clock.millis());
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
    @Internal
    public CompletableFuture<Void> storeDepartures(String name) {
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
    public void lookSoon(String name) {
        LocalGroupCoordinator group = joined.get(name);
        if (group != null) {
            var _ = group.reconcileSoon();
        }
    }

    /** Gives the acknowledged retries of local members time to be stored, before a listing. */
    private void flush() {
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

    private LocalGroupCoordinator begin(String name) {
        LocalGroupCoordinator group =
                new LocalGroupCoordinator(
                        new GroupStateStream(node, streamOf(name), cache, clock),
                        liveness,
                        memberTimeout,
                        new GroupMemory(budget, partitions()));
        threads.execute(() -> runGroup(name, group));
        return group;
    }

    /** Runs a group's loop until the group has no members on this node. */
    private void runGroup(String name, LocalGroupCoordinator group) {
        try {
            do {
                group.awaitWork();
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

    /** Sets the checkpoints of a group. Its members resume from the new checkpoints. */
    public void set(String name, Start start) throws GroupException, IOException {
        GroupStateStream stream = existing(name);
        long[] positions = start.positions();
        stream.change(group -> {
            ConsumerGroup next = group.setTo(positions);
            stream.setOptions(
                    stream.options()
                            .startedWith(stream.options().filter())
                            .with(stream.options().history().movedTo(next)));
            return next;
        });
    }

    /** Sets the failed deliveries after which an event is parked. 0 parks no further events. */
    public void limitDeliveries(String name, int max) throws GroupException, IOException {
        limitDeliveries(name, max, DEFAULT_BACKOFF_MILLIS);
    }

    /** Also sets the first delay. Creates a missing group, whose first member chooses the start. */
    @Internal
    public void limitDeliveries(String name, int max, long backoffMillis)
            throws GroupException, IOException {
        if (max > 0) {
            require(Capability.SET_ASIDE, "MAXDELIVERIES");
        }
        GroupStateStream stream = new GroupStateStream(node, streamOf(name), cache, clock);
        stream.awaitLatest();
        stream.createOrChange(known -> {
            if (known == null || backoffMillis != DEFAULT_BACKOFF_MILLIS) {
                require(Capability.GROUP_OPTIONS, "BACKOFF or a group without a first member");
            }
            stream.setOptions(stream.options().withBackoff(backoffMillis, known == null));
            Group.Filter all = new Group.Filter(List.of(), "");
            ConsumerGroup group =
                    known != null
                            ? known
                            : ConsumerGroup.startingAt(
                                    new long[partitions()], all, stream.nextVersion());
            return group.withMaxDeliveries(max);
        });
    }

    /** Lets a polling consumer on any node keep its page; returns false if it is not a member. */
    @Internal
    public boolean extend(String name, String consumer, long millis)
            throws GroupException, IOException {
        require(Capability.GROUP_OPTIONS, "EXTEND");
        GroupStateStream stream = existing(name);
        stream.change(group -> {
            Member member = NamedMember.find(consumer, group);
            if (member != null) {
                var extension = new GroupOptions.Extension(stream.nextVersion(), millis);
                stream.setOptions(stream.options().with(member.id(), extension, group));
            }
            return group;
        });
        ConsumerGroup stored = stream.group();
        if (stored == null) {
            return false;
        }
        Member extended = NamedMember.find(consumer, stored);
        return extended != null
                && (liveness.isUp(extended) || new HeldStreams(stored, extended.id()).exist());
    }

    /** Returns a group's current settings. Changes nothing. */
    @Internal
    public GroupSettings settingsOf(String name) throws GroupException, IOException {
        GroupStateStream stream = existing(name);
        ConsumerGroup group = Objects.requireNonNull(withLiveMembers(stream));
        return new GroupSettings(
                stream.options().filter().version(),
                group.members().size(),
                group.maxDeliveries(),
                stream.options().backoffMillis());
    }

    /** Throws unless every node supports holds. Call before a request has any effect. */
    @Internal
    public void requireHolds() throws GroupException, IOException {
        require(Capability.HELD_STREAMS, "HOLD");
    }

    /** Throws unless every node supports releases. Call before a request has any effect. */
    @Internal
    public void requireReleases() throws GroupException, IOException {
        require(Capability.RELEASED_EVENTS, "RELEASE");
    }

    private void require(Capability capability, String option) throws GroupException, IOException {
        require(node, capability, option);
    }

    static void require(Node node, Capability capability, String option)
            throws GroupException, IOException {
        TopologyAdmin cluster = node.topology();
        if (cluster == null || !cluster.isConfirmed(capability)) {
            requireOnAllNodes(node.clusterStatus(), capability, option);
        }
    }

    /**
     * Throws unless every node, even one that is down, has a capability. An older server version
     * would drop the unknown fields from a group's state.
     */
    static void requireOnAllNodes(
            @Nullable ClusterStatus cluster, Capability capability, String option)
            throws GroupException {
        if (cluster == null) {
            return;
        }
        for (ClusterStatus.Member other : cluster.nodes()) {
            if (other.protocol() == 0) {
                throw new GroupException(
                        "TRYAGAIN %s needs support from every node, but the software version of node %d is unknown: start that node"
                                .formatted(option, other.index()));
            }
            if (!other.release().has(capability)) {
                throw new GroupException(
                        new Failure.InvalidArgument(
                                other.release().refusalOf(capability, other.index())));
            }
        }
    }

    /**
     * Redelivers parked streams.
     *
     * @param streamId the stream to redeliver; null for all parked streams
     * @param skips true to resume each stream after its poison event
     * @return the number of streams affected
     */
    public int giveOutAgain(String name, @Nullable StreamId streamId, boolean skips)
            throws GroupException, IOException {
        return redeliver(name, streamId, _ -> true, skips);
    }

    /** Skips the parked event of a stream only if it has this version. Returns 0 otherwise. */
    @Internal
    public int skip(String name, StreamId streamId, long version)
            throws GroupException, IOException {
        return redeliver(name, streamId, stream -> stream.version() == version, /* skips= */ true);
    }

    private int redeliver(
            String name,
            @Nullable StreamId streamId,
            Predicate<FailedStream> isChosen,
            boolean skips)
            throws GroupException, IOException {
        int[] count = {0};
        GroupStateStream stream = existing(name);
        stream.change(group -> {
            Map<Integer, List<FailedStream>> chosen =
                    group.waiting(streamId == null ? null : streamId.toString(), isChosen);
            count[0] = chosen.values().stream().mapToInt(List::size).sum();
            if (skips) {
                GroupOptions options = stream.options();
                stream.setOptions(options.with(options.history().skipping(chosen)));
            }
            long nowMillis = clock.millis();
            return group.resuming(
                    chosen, skips ? FailedStream::skipped : each -> each.retriedAt(nowMillis));
        });
        lookSoon(name);
        return count[0];
    }

    public void delete(String name) throws GroupException, IOException {
        GroupStateStream stream = stored(name);
        ConsumerGroup group = withLiveMembers(stream);
        if (group != null && !group.members().isEmpty()) {
            throw new GroupException(
                    "ERR group '%s' has %d members: end their subscriptions first"
                            .formatted(name, group.members().size()));
        }
        stream.delete();
    }

    /** Returns the group without the members on unreachable nodes, or null if it does not exist. */
    private @Nullable ConsumerGroup withLiveMembers(GroupStateStream stream) {
        ConsumerGroup group = stream.group();
        return group == null ? null : group.without(member -> !liveness.isUp(member));
    }

    private GroupStateStream existing(String name) throws GroupException, IOException {
        GroupStateStream stream = stored(name);
        stream.requireLoaded();
        return stream;
    }

    /** Returns the stream of an existing group, even if its state is too large to load. */
    private GroupStateStream stored(String name) throws GroupException, IOException {
        GroupStateStream stream = new GroupStateStream(node, streamOf(name), cache, clock);
        stream.awaitLatest();
        stream.refresh();
        if (stream.group() == null && !stream.isUnusable()) {
            stream.requireLoaded();
            throw new GroupException("NOTFOUND there is no group '" + name + "'");
        }
        return stream;
    }

    /** Returns the groups that {@link #forEach} visits. */
    public List<Status> list() throws IOException {
        List<Status> found = new ArrayList<>();
        forEach(found::add);
        return found;
    }

    /** Returns the groups that {@link #forEachNearby} visits. */
    public List<Status> listNearby() throws IOException {
        List<Status> found = new ArrayList<>();
        forEachNearby(found::add);
        return found;
    }

    /**
     * Visits the first 1,000 existing groups by name, loading one at a time. Skips groups that are
     * stored in an offline partition or are too large to load.
     */
    public void forEach(Consumer<Status> visitor) throws IOException {
        PartitionEnds.requireKnown(node);
        forEach(
                node.reader(),
                _ -> true,
                _ -> true,
                (status, _, _) -> visitor.accept(Status.of(status)));
    }

    /** Like {@link #forEach}, and also describes each group's filter and failed events. */
    @Internal
    public void forEachWithReport(
            Predicate<String> isVisible, BiConsumer<GroupSummary, GroupReport> visitor)
            throws IOException {
        PartitionEnds.requireKnown(node);
        flush();
        GroupMemory memory = new GroupMemory(budget, partitions());
        forEach(
                node.reader(),
                _ -> true,
                isVisible,
                (status, reporter, stream) ->
                        visitor.accept(
                                status,
                                reporter.report(
                                        stream.options(),
                                        memory.isFull(status.group(), stream),
                                        clock.millis())));
    }

    /** Returns a page of a group's parked and delayed streams. */
    @Internal
    public GroupReport.Page failedStreams(
            String name, Predicate<String> isVisible, GroupReport.Cursor after, int count)
            throws GroupException, IOException {
        flush();
        ConsumerGroup group = Objects.requireNonNull(existing(name).group());
        return new GroupReporter(group, new FailedEventReader(node.reader()), isVisible)
                .page(after, count);
    }

    /** Like {@link #forEach}, but only for groups stored on this node. */
    public void forEachNearby(Consumer<Status> visitor) throws IOException {
        forEachNearbyWithCounts((status, _) -> visitor.accept(Status.of(status)));
    }

    /** Also passes the numbers of a group's parked, delayed and retried streams. */
    @Internal
    public void forEachNearbyWithCounts(BiConsumer<GroupSummary, GroupReport.Counts> visitor)
            throws IOException {
        EventReader reader = node.reader().nearby();
        forEach(
                reader,
                reader::isNear,
                _ -> true,
                (status, reporter, _) -> visitor.accept(status, reporter.counts()));
    }

    private interface Visitor {
        void accept(GroupSummary status, GroupReporter reporter, GroupStateStream stream);
    }

    private void forEach(
            EventReader reader, IntPredicate isListed, Predicate<String> isVisible, Visitor visitor)
            throws IOException {
        long[] ends = reader.watermarks(node.partitioning());
        ConsumerLag lags = new ConsumerLag(reader, ends);
        RetryLag retries = new RetryLag(node, reader, clock);
        FailedEventReader events = new FailedEventReader(reader);
        long[] listed = new long[ends.length];
        Arrays.setAll(listed, id -> isListed.test(id) && !isOffline(id) ? ends[id] : 0);
        StreamRange rest = new StreamRange(STREAM_PREFIX, new byte[0]);
        int remaining = MAX_LISTED;
        while (remaining > 0) {
            StreamPage page = reader.listStreams(rest, MAX_LISTED, listed);
            for (ListedStream stream : page.streams()) {
                GroupStateStream state =
                        new GroupStateStream(node, stream.streamId(), cache, clock);
                if (remaining == 0 || stream.partitionId() != state.partitionId()) {
                    continue; // beyond the limit, or stray events under another partition key
                }
                state.refresh(reader);
                ConsumerGroup group = withLiveMembers(state);
                if (group != null) {
                    remaining--;
                    String name = GroupStateStream.nameOf(stream.streamId());
                    long lag =
                            state.options().isUnstarted()
                                    ? 0
                                    : group.lag(lags::of) + retries.of(group);
                    GroupReporter reporter =
                            new GroupReporter(group, events, isVisible).withoutDeleted();
                    visitor.accept(new GroupSummary(name, reporter.group(), lag), reporter, state);
                }
            }
            if (!page.hasMore()) {
                return;
            }
            rest = rest.after(page.goesOnAfter().orElseThrow().utf8());
        }
    }

    private boolean isOffline(int partitionId) {
        return node.failureOf(partitionId) instanceof Failure.PartitionFailed;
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
        if (node.topology() == null) { // a cluster node could wait for a quorum
            List.copyOf(cache.ids()).forEach(this::consolidate);
        }
    }

    private void consolidate(StreamId id) {
        try {
            new GroupStateStream(node, id, cache, clock).consolidate();
        } catch (GroupException | IOException e) {
            LOG.debug("cannot store the complete state of {}", id, e);
        }
    }
}
