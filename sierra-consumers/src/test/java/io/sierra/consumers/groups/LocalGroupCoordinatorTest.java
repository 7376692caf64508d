package io.sierra.consumers.groups;

import static io.sierra.consumers.groups.state.GroupFilter.ALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.GroupSummary;
import io.sierra.consumers.groups.state.MemberStall;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeCluster;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a node updates a consumer group despite failed appends and concurrent changes. */
final class LocalGroupCoordinatorTest {
    private static final UUID POLLER = new UUID(PollingGroupMember.idPrefixOf(""), 1);

    private @TempDir Path directory;
    private LocalNode store;

    /** A proxy of the store that injects the faults below. */
    private Node node;

    private final StateMemoryBudget budget = new StateMemoryBudget(Long.MAX_VALUE);
    private LocalGroupCoordinator group;

    /** The failure that appends return; null for none. */
    private @Nullable Failure failure;

    /** True if failing appends are stored nevertheless. */
    private boolean isStored;

    private final List<AppendRequest> failedAppends = new ArrayList<>();

    /** True to simulate a node without a replica of any partition. */
    private boolean isRemote;

    /** True to simulate a repair that has removed the only event of each partition. */
    private boolean isRepaired;

    /** The cluster that the node reports; null for a single node. */
    private @Nullable ClusterStatus cluster;

    @BeforeEach
    void open() throws IOException {
        store = LocalNode.open(NodeOptions.in(directory));
        node =
                (Node)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {Node.class},
                                (_, method, arguments) -> {
                                    if (method.getName().equals("offer") && failure != null) {
                                        return fail((AppendRequest) arguments[0]);
                                    }
                                    if (method.getName().equals("cluster")) {
                                        return cluster == null ? null : FakeCluster.of(cluster);
                                    }
                                    if (method.getName().equals("reader") && isRemote) {
                                        return remoteReader();
                                    }
                                    if (method.getName().equals("reader") && isRepaired) {
                                        return repairedReader();
                                    }
                                    try {
                                        return method.invoke(store, arguments);
                                    } catch (InvocationTargetException e) {
                                        throw Objects.requireNonNull(e.getCause());
                                    }
                                });
        group =
                new LocalGroupCoordinator(
                        stream(),
                        new MemberLivenessChecker(node),
                        Duration.ofNanos(1),
                        new GroupMemoryTracker(budget, store.partitioning().partitionCount()));
    }

    /** Returns a working reader that reports all partitions as remote. */
    private NodeReader remoteReader() {
        return (NodeReader)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {NodeReader.class},
                        (reader, method, arguments) ->
                                switch (method.getName()) {
                                    case "isLocal" -> false;
                                    case "localOnly" -> reader;
                                    default -> method.invoke(store.reader(), arguments);
                                });
    }

    private NodeReader repairedReader() {
        return (NodeReader)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {NodeReader.class},
                        (reader, method, arguments) ->
                                switch (method.getName()) {
                                    case "withoutRetries", "since" -> reader;
                                    case "watermark" -> 1L;
                                    case "scanPartition" -> ScanRange.NO_MORE;
                                    default -> method.invoke(store.reader(), arguments);
                                });
    }

    private @Nullable Failure fail(AppendRequest request) {
        failedAppends.add(request);
        if (isStored) {
            BlockingAppend.append(
                    store,
                    new Command.AppendMany(
                            request.partitionKey(), request.events(), request.checks()));
        }
        return failure;
    }

    @AfterEach
    void close() {
        store.close();
    }

    private GroupStateStream stream() {
        return new GroupStateStream(
                node, GroupStateStream.idOf("g"), new GroupCache(), ConsumerClock.SYSTEM);
    }

    private GroupJoinHandler admissionOf(GroupStateStream stream) {
        var liveness = new MemberLivenessChecker(node);
        return new GroupJoinHandler(stream, liveness, new FilterChangeGuard(stream, liveness));
    }

    private ConsumerGroup state() throws IOException {
        GroupStateStream stream = stream();
        stream.refresh();
        return Objects.requireNonNull(stream.group());
    }

    private void change(UnaryOperator<ConsumerGroup> change) throws Exception {
        stream().change(change);
    }

    private void join(GroupMember member) throws Exception {
        group.join(member, () -> new long[store.partitioning().partitionCount()]);
    }

    @Test
    void parkedEventThatIsLostWithoutATombstone_releasesItsStream() {
        isRepaired = true;
        GroupPartitionState share =
                new GroupPartitionState(
                        1,
                        POLLER,
                        PartitionFailures.NONE.park(
                                new UnacknowledgedEvents.Event(0, 0, "s", 0), 0));
        ConsumerGroup parked = new ConsumerGroup(ALL, 0, List.of(), List.of(share));

        var obsolete =
                new ObsoleteRetryFinder(
                                node,
                                new ProcessingFailureLogger(
                                        stream().streamId(), ConsumerClock.SYSTEM),
                                ConsumerClock.SYSTEM)
                        .find(parked, GroupOptions.DEFAULT, Set.of(POLLER));

        assertThat(
                        parked.resumeStreams(obsolete, FailedStream::retry)
                                .countStreams(FailedStream.State.RETRYING))
                .isOne();
    }

    @ParameterizedTest
    @CsvSource({"0,false,0", "0,true,7", "60000,false,7"})
    void filterOnTrial_movesCheckpoints_afterAnAcknowledgementOrAMinute(
            long stayMillis, boolean acknowledges, long checkpoint) throws Exception {
        TestMember first = new TestMember(ALL);
        join(first);
        group.leave(first);
        group.reconcile();
        TestMember other =
                new TestMember(new GroupFilter(List.of("Other"), "")) {
                    @Override
                    public boolean hasAcknowledged(long ofGeneration) {
                        return acknowledges;
                    }
                };
        join(other);
        GroupStateStream stored = stream();
        stored.change(state -> {
            GroupOptions options = stored.options();
            GroupOptions.Trial trial = options.trial();
            if (trial != null) {
                long startMillis = trial.startMillis() - stayMillis;
                stored.setOptions(
                        options.withTrial(new GroupOptions.Trial(startMillis, trial.replaced())));
            }
            return state;
        });
        group.reconcile();

        other.partitions.put(0, 7L);
        group.leave(other);
        group.reconcile();

        assertThat(state().partitions().getFirst().next()).isEqualTo(checkpoint);
    }

    /** A group member whose checkpoints the test sets. */
    private static class TestMember implements GroupMember {
        final UUID id = UUID.randomUUID();
        final GroupFilter filter;
        SortedMap<Integer, Long> partitions = new TreeMap<>();
        long generation = -1;
        long startMillis;
        boolean isExcluded;
        boolean hasMoved;
        boolean isTimedOut;
        @Nullable Wait wait;

        TestMember(GroupFilter filter) {
            this.filter = filter;
        }

        @Override
        public long firstUnacknowledgedEnd(int partitionId) {
            return 0;
        }

        @Override
        public UUID id() {
            return id;
        }

        @Override
        public String name() {
            return "";
        }

        @Override
        public GroupFilter filter() {
            return filter;
        }

        @Override
        public void assign(
                SortedMap<Integer, Long> assigned,
                long newGeneration,
                List<GroupPartitionState> states) {
            partitions = new TreeMap<>(assigned);
            generation = newGeneration;
        }

        @Override
        public Map<Integer, Long> parkingEpochs() {
            return Map.of();
        }

        @Override
        public UnacknowledgedEvents unacknowledgedEvents(long ofGeneration) {
            return UnacknowledgedEvents.NONE;
        }

        @Override
        public List<RetriedEvent> unacknowledgedRetries(long ofGeneration) {
            return List.of();
        }

        @Override
        public List<StreamRetryProgress> retryProgress(long ofGeneration) {
            return List.of();
        }

        @Override
        public void deliverDueRetries(boolean isFull) {}

        @Override
        public void setPaused(boolean isPaused) {}

        @Override
        public void setStartMillis(long millis) {
            startMillis = millis;
        }

        @Override
        public void setAlreadyHandledFilter(Predicate<EventView> isHandled) {}

        @Override
        public boolean hasAcknowledged(long ofGeneration) {
            return true;
        }

        @Override
        public void revokePartitions(Set<Integer> partitionIds) {}

        @Override
        public Map<Integer, Long> revokedCheckpoints(long ofGeneration) {
            return Map.of();
        }

        @Override
        public Map<Integer, Long> checkpoints(long ofGeneration) {
            return ofGeneration == generation ? partitions : Map.of();
        }

        @Override
        public boolean getAndClearCheckpointsAdvanced() {
            return hasMoved;
        }

        @Override
        public void onEvicted() {
            isExcluded = true;
        }

        @Override
        public @Nullable Wait currentAckWait() {
            return wait;
        }

        @Override
        public Set<Integer> unreadablePartitions() {
            return Set.of();
        }

        @Override
        public void onTimedOut(Duration timeout) {
            isTimedOut = true;
        }

        /** Makes this member hold unacknowledged events and fall silent. */
        void stall() {
            long before = System.nanoTime() - 1;
            wait = new Wait("größe", /* sinceMillis= */ 7, before, before);
        }
    }

    @Test
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void silentMembers_timeOut_exceptLastMember() throws Exception {
        TestMember first = new TestMember(ALL);
        TestMember second = new TestMember(ALL);
        join(first);
        join(second);
        group.reconcile();
        first.partitions.replaceAll((_, _) -> 7L);
        first.stall();
        second.stall();

        while (!first.isTimedOut) { // a pause of the test machine resets the timeout
            group.reconcile();
        }
        group.reconcile();

        assertThat(second.isTimedOut).isFalse();
        assertThat(second.partitions.values())
                .hasSize(store.partitioning().partitionCount())
                .containsOnly(7L);
        assertThat(state().members())
                .extracting(MemberState::stall)
                .containsExactly(new MemberStall("größe", 7));
    }

    @Test
    void silentMember_keepsItsEvents_whileItsRemovalCannotBeStored() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        join(new TestMember(ALL));
        member.stall();
        failure = new Failure.MailboxFull(0);
        group.reconcile();
        assertThat(member.isTimedOut).isFalse();

        member.wait = null;
        failure = null;
        group.reconcile();

        assertThat(member.isTimedOut).isFalse();
        assertThat(state().members()).hasSize(2);
    }

    /** A polling member whose joining request acknowledges seven events of partition 0. */
    private static final class Successor extends TestMember
            implements PollingGroupMember, PollingGroupMember.Acknowledgement {
        List<PartitionAck> receipts = List.of();
        UnacknowledgedEvents events = UnacknowledgedEvents.NONE;

        Successor() {
            super(ALL);
        }

        @Override
        public Acknowledgement acknowledgementFor(ConsumerGroup state, FilterOptions options) {
            return this;
        }

        @Override
        public List<PartitionAck> partitionAcks(long ofGeneration) {
            return receipts;
        }

        @Override
        public UnacknowledgedEvents unacknowledgedEvents(long ofGeneration) {
            return events;
        }

        @Override
        public List<Rejection> rejections() {
            return List.of();
        }

        @Override
        public void inheritRetryWindow(List<FailedStream> failedAgain) {}

        @Override
        public List<StreamRetryProgress> retryProgress(ConsumerGroup state, long nowMillis) {
            return List.of();
        }

        @Override
        public void extendAckDeadline(long request, long millis) {}

        @Override
        public UUID member() {
            return POLLER;
        }

        @Override
        public long cursor() {
            return 7;
        }

        @Override
        public long incarnation() {
            return 0;
        }

        @Override
        public List<PartitionAck> verifiedPartitionAcks(
                Node source, Predicate<PartitionAck> isUseful) {
            return List.of(new PartitionAck(0, 7, 0));
        }

        @Override
        public Map<Integer, Long> validCheckpoints(ConsumerGroup state) {
            return Map.of(0, 7L);
        }

        @Override
        public long lastPollNanos() {
            return System.nanoTime();
        }

        @Override
        public long extraMemoryBytes() {
            return 0;
        }

        @Override
        public void setBalanced(boolean isBalanced) {}
    }

    /** A restored state can still list a member, but that member's node has restarted. */
    @ParameterizedTest
    @CsvSource({"0, 7", "1, 0"})
    void ackForAMemberOnAnotherNode_countsOnlyIfThatNodeHasNotRestarted(
            long earlierStartMillis, long checkpoint) throws Exception {
        cluster = new ClusterStatusFixture().status();
        TestMember creator = new TestMember(ALL);
        join(creator);
        MemberState remote =
                new MemberState(
                        POLLER, "", 1, ClusterStatusFixture.START_MILLIS - earlierStartMillis);
        change(known -> known.replaceMember(creator.id, remote, ALL));
        Successor successor = new Successor();

        join(successor);

        assertThat(state().members()).extracting(MemberState::id).containsExactly(successor.id);
        assertThat(successor.partitions)
                .hasSize(store.partitioning().partitionCount())
                .containsEntry(0, checkpoint);
    }

    @Test
    void releaseOnAnotherNode_countsNoFailure_inAGroupWithoutRoom() throws Exception {
        cluster = new ClusterStatusFixture().status();
        Successor member = new Successor();
        join(member);
        var event = new UnacknowledgedEvents.Event(0, 3, "s", 0);
        member.receipts = List.of(new PartitionAck(0, 3, 0));
        member.events = new UnacknowledgedEvents(Map.of(0, 4L), event);
        var release =
                new RejectedEvent(
                        new Rejection(0, 3, "", Rejection.RELEASE), event, OptionalLong.empty());
        MemberState remote = new MemberState(POLLER, "", 1, ClusterStatusFixture.START_MILLIS);
        change(known -> {
            var applier =
                    new RejectionApplier(
                            known,
                            known.advanceCheckpoints(new PartitionAck(0, 4, 0)),
                            /* backoffMillis= */ 0,
                            /* capacity= */ 0,
                            /* nowMillis= */ 1);
            return applier.apply(List.of(release), RejectionApplier.Sender.REJOINING)
                    .withMaxDeliveries(2)
                    .replaceMember(member.id, remote, ALL);
        });

        group.reconcile();

        assertThat(member.isExcluded).isTrue();
        assertThat(state().partitionsOf(POLLER)).containsEntry(0, 3L);
        assertThat(state().partitionFailuresOf(POLLER)).isEmpty();
    }

    @Test
    void lateRelease_doesNotRestartThePartitionOfAConsumerOnAnotherNode() {
        cluster = new ClusterStatusFixture().status();
        var remote = new MemberState(new UUID(1, 1), "b", 1, ClusterStatusFixture.START_MILLIS);
        GroupPartitionState partition =
                new GroupPartitionState(0, remote.id(), PartitionFailures.NONE);
        ConsumerGroup before = new ConsumerGroup(ALL, 0, List.of(remote), List.of(partition));
        var release =
                new RejectedEvent(
                        new Rejection(0, 3, "", Rejection.RELEASE),
                        new UnacknowledgedEvents.Event(0, 3, "s", 0),
                        OptionalLong.empty());
        List<RejectedEvent> events =
                admissionOf(stream())
                        .voidingLateReleases(List.of(release), new Successor(), before);
        var applier =
                new RejectionApplier(
                        before,
                        before.advanceCheckpoints(new PartitionAck(0, 7, 0)),
                        /* backoffMillis= */ 0,
                        /* capacity= */ 9,
                        /* nowMillis= */ 1);

        assertThat(applier.apply(events, RejectionApplier.Sender.REJOINING)).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "4, 0"})
    void moveToAnotherNode_countsOneFailure_unlessItAcknowledgesThePage(
            long acknowledged, int failures) throws Exception {
        cluster = new ClusterStatusFixture().status();
        Successor member = new Successor();
        join(member);
        member.receipts = List.of(new PartitionAck(0, 3, 0));
        member.events =
                new UnacknowledgedEvents(
                        Map.of(0, 4L), new UnacknowledgedEvents.Event(0, 3, "s", 0));
        MemberState remote = new MemberState(POLLER, "", 1, ClusterStatusFixture.START_MILLIS);
        change(known ->
                known.withMaxDeliveries(3)
                        .advanceCheckpoints(member.id, Map.of(0, acknowledged))
                        .replaceMember(member.id, remote, ALL));

        group.reconcile();
        group.reconcile();

        assertThat(state().partitions().getFirst().failures().deliveries()).isEqualTo(failures);
    }

    @Test
    void memberOfARestartedNode_doesNotBlockAnotherFilter() throws Exception {
        cluster = new ClusterStatusFixture().status();
        TestMember creator = new TestMember(ALL);
        join(creator);
        change(known -> known.replaceMember(creator.id, new MemberState(POLLER, "", 1, 0), ALL));
        TestMember member = new TestMember(new GroupFilter(List.of("A"), ""));

        join(member);

        assertThat(state().members()).extracting(MemberState::id).containsExactly(member.id);
    }

    /** Runs a member of a release that acknowledges all events before {@code next}. */
    private void runRelease(int version, long next) throws Exception {
        TestMember member = joinRelease(version);
        member.partitions.replaceAll((_, _) -> next);
        group.leave(member);
        group.reconcile();
    }

    private TestMember joinRelease(int version) throws Exception {
        TestMember member =
                new TestMember(new GroupFilter(List.of("Name" + version), "")) {
                    @Override
                    public FilterOptions filterOptions() {
                        return new FilterOptions(version, /* hasErasures= */ false);
                    }
                };
        join(member);
        group.reconcile();
        return member;
    }

    @ParameterizedTest
    @CsvSource({"0", "8"})
    void resetDuringARollback_alsoSetsTheCheckpointsOfTheNewerFilter(long start) throws Exception {
        runRelease(2, /* next= */ 3);
        runRelease(1, /* next= */ 7);
        long[] positions = new long[store.partitioning().partitionCount()];
        Arrays.fill(positions, start);
        try (GroupManager groups = new GroupManager(node)) {
            groups.admin().resetCheckpoints("g", () -> positions);
        }
        runRelease(1, /* next= */ 9);

        assertThat(joinRelease(2).partitions.values()).containsOnly(start);
    }

    @Test
    void start_isChosenWithTheCheckpoints_andSurvivesOtherChanges() throws Exception {
        try (GroupManager groups = new GroupManager(node)) {
            groups.admin().setRetryPolicy("g", /* max= */ 3, /* backoffMillis= */ 1);
            long createdMillis = System.currentTimeMillis();
            long startMillis = joinRelease(1).startMillis;
            assertThat(startMillis).isGreaterThan(createdMillis);

            groups.admin().setRetryPolicy("g", /* max= */ 4, /* backoffMillis= */ 1);
            TestMember member = joinRelease(2);
            assertThat(member.startMillis).isEqualTo(startMillis);

            groups.admin().resetCheckpoints("g", () -> new long[store.partitionIds().length]);
            group.reconcile();
            assertThat(member.startMillis).isGreaterThan(startMillis);
        }
    }

    @Test
    void retention_keepsTheParkedEventsOfARolledBackFilter() throws Exception {
        runRelease(2, /* next= */ 3);
        UnacknowledgedEvents.Event event = new UnacknowledgedEvents.Event(0, 1, "s", 0);
        change(known -> {
            List<GroupPartitionState> shares = new ArrayList<>(known.partitions());
            shares.set(0, new GroupPartitionState(3, null, PartitionFailures.NONE.park(event, 1)));
            return known.withPartitions(shares);
        });
        joinRelease(1);
        change(known ->
                known.resumeStreams(
                        known.parkedOrDelayedStreams("s", _ -> true), FailedStream::retry));
        change(known ->
                known.applyRetryProgress(
                        List.of(new StreamRetryProgress(0, "s", 1, 3, 1, /* rejoins= */ true))));

        assertThat(state().failedStreamCount()).isZero();

        assertThat(new ParkedStreamFinder(node).firstNeededSequences())
                .isEqualTo(Map.of(new ParkedStreamFinder.Place(0, "s"), 1L));
    }

    @Test
    void leave_isRetriedUntilStored() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        group.reconcile();
        member.partitions.replaceAll((_, _) -> 7L);
        failure = new Failure.MailboxFull(0);
        group.leave(member);
        group.reconcile();
        assertThat(state().members()).hasSize(1);
        assertThat(group.isIdle()).isFalse();

        failure = null;
        group.reconcile();

        assertThat(state().members()).isEmpty();
        assertThat(state().partitions()).allMatch(partition -> partition.next() == 7);
        assertThat(group.isIdle()).isTrue();
    }

    /** Without a rollback, partitions would be assigned to a member that does not exist. */
    @Test
    void joinThatFailsAfterBeingStored_isRolledBack() throws Exception {
        failure = new Failure.OutcomeUnknown(0);
        isStored = true;
        assertThatThrownBy(() -> join(new TestMember(ALL))).isInstanceOf(GroupException.class);
        assertThat(state().members()).hasSize(1);

        failure = null;
        group.reconcile();

        assertThat(state().members()).isEmpty();
        assertThat(group.isIdle()).isTrue();
    }

    /** Other nodes remove the members of a node that they cannot reach. */
    @Test
    void memberRemovedByAnotherNode_rejoins() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        change(state -> state.removeMembers(_ -> true));

        group.reconcile();

        assertThat(state().partitionsOf(member.id)).hasSize(store.partitioning().partitionCount());
        assertThat(member.isExcluded).isFalse();
    }

    @Test
    void memberOfDeletedGroup_isExcluded() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        GroupStateStream stream = stream();
        stream.refresh();
        stream.delete();

        group.reconcile();

        assertThat(member.isExcluded).isTrue();
        assertThat(group.isIdle()).isTrue();
    }

    /** A member keeps using its old checkpoints until it learns of the reset. */
    @Test
    void resetCheckpoints_ignoreEarlierAcknowledgements() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        group.reconcile();
        member.partitions.replaceAll((_, _) -> 7L);
        change(state -> state.resetCheckpoints(new long[state.partitions().size()]));

        group.leave(member);
        group.reconcile();

        assertThat(state().partitions()).allMatch(partition -> partition.next() == 0);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void joinWithUnknownOutcome_cannotCommit_afterTheNodeHasForgottenTheMember(boolean groupExists)
            throws Exception {
        if (groupExists) {
            join(new TestMember(ALL));
            group.reconcile();
        }
        failure = new Failure.OutcomeUnknown(0);
        assertThatThrownBy(() -> join(new TestMember(ALL))).hasMessageStartingWith("UNKNOWN");
        failure = null;
        group.reconcile();

        AppendRequest late = failedAppends.getFirst();
        assertThat(
                        BlockingAppend.append(
                                store,
                                new Command.AppendMany(
                                        late.partitionKey(), late.events(), late.checks())))
                .isInstanceOf(AppendResult.Refused.class);
        join(new TestMember(ALL));
        assertThat(state().members()).hasSize(groupExists ? 2 : 1);
    }

    @Test
    void departedMember_holdsMemory_untilItsDepartureIsStored() throws Exception {
        TestMember staying = new TestMember(ALL);
        TestMember leaving = new TestMember(ALL);
        join(staying);
        group.reconcile();
        long withOne = budget.usedBytes();
        join(leaving);
        group.reconcile();
        long withTwo = budget.usedBytes();

        failure = new Failure.ShuttingDown();
        group.leave(leaving);
        group.leave(new TestMember(ALL)); // rejected before it could join
        group.reconcile();
        assertThat(budget.usedBytes()).isEqualTo(withTwo).isGreaterThan(withOne);

        failure = null;
        group.reconcile();
        assertThat(budget.usedBytes()).isEqualTo(withOne);

        group.abandon();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void join_isRejected_ifTheStateWouldExceedHalfOfItsLimit() {
        GroupFilter large = new GroupFilter(List.of("n".repeat(600_000)), "");

        assertThatThrownBy(() -> join(new TestMember(large)))
                .hasMessageStartingWith("OOM the state of consumer group 'g' exceeds the limit");
    }

    @Test
    void retention_cachesOnlyWhatFits_andFailsRatherThanIgnoreAParkingGroup() throws Exception {
        join(new TestMember(ALL));
        ParkedStreamFinder withoutRoom = new ParkedStreamFinder(node, /* limitBytes= */ 1);
        assertThat(withoutRoom.firstNeededSequences()).isEmpty();

        change(state -> state.withMaxDeliveries(2));

        assertThatThrownBy(withoutRoom::firstNeededSequences).hasMessageStartingWith("OOM");
        assertThat(new ParkedStreamFinder(node).firstNeededSequences()).isEmpty();
    }

    /** The metrics thread must not wait for other nodes. */
    @Test
    void listingLocalGroups_excludesGroupsStoredOnOtherNodes() throws Exception {
        join(new TestMember(ALL));
        try (GroupManager groups = new GroupManager(node)) {
            assertThat(nearbyGroups(groups)).hasSize(1);

            isRemote = true;

            assertThat(nearbyGroups(groups)).isEmpty();
            List<GroupSummary> all = new ArrayList<>();
            groups.admin().forEach(_ -> true, (group, _) -> all.add(group));
            assertThat(all).hasSize(1);
        }
    }

    private static List<GroupSummary> nearbyGroups(GroupManager groups) throws IOException {
        List<GroupSummary> found = new ArrayList<>();
        groups.admin().forEachLocal((group, _) -> found.add(group));
        return found;
    }

    @Test
    void queuedJoin_keepsGroupActive_andFailsOnShutdown() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        group.joinSoon(new TestMember(ALL), () -> new long[0], done);
        assertThat(group.isIdle()).isFalse();

        group.abandon();

        assertThat(done).isCompletedExceptionally();
    }

    @Test
    void recreatedGroup_hasHigherGeneration() throws Exception {
        TestMember first = new TestMember(ALL);
        join(first);
        change(state -> state.resetCheckpoints(new long[state.partitions().size()]));
        long before = state().generation();
        group.leave(first);
        group.reconcile();
        GroupStateStream stream = stream();
        stream.refresh();
        stream.delete();

        join(new TestMember(ALL));

        assertThat(state().generation()).isGreaterThan(before);
    }
}
