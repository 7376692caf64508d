package io.sierra.server.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.groups.Group.Filter;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Changes of a group by one of its nodes, while the store or other nodes get in its way. */
final class LocalGroupTest {
    private static final Filter ALL = new Filter(List.of(), "");

    private @TempDir Path directory;
    private LocalNode store;

    /** The store as the group sees it. */
    private Node node;

    private LocalGroup group;

    /** Failure of the next appends. */
    private @Nullable Failure failure;

    /** Whether appends are stored even so. */
    private boolean isStored;

    /** Whether the node has no copy of any partition. */
    private boolean isElsewhere;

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
                                    if (method.getName().equals("reader") && isElsewhere) {
                                        return distantReader();
                                    }
                                    try {
                                        return method.invoke(store, arguments);
                                    } catch (InvocationTargetException e) {
                                        throw Objects.requireNonNull(e.getCause());
                                    }
                                });
        group = new LocalGroup(stream(), new Presence(node), Duration.ofNanos(1));
    }

    /** Reader for which all partitions are on other nodes, which answer. */
    private EventReader distantReader() {
        return (EventReader)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {EventReader.class},
                        (reader, method, arguments) ->
                                switch (method.getName()) {
                                    case "isNear" -> false;
                                    case "nearby" -> reader;
                                    default -> method.invoke(store.reader(), arguments);
                                });
    }

    private @Nullable Failure fail(AppendRequest request) {
        if (isStored) {
            BlockingAppend.to(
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

    private GroupStream stream() {
        return new GroupStream(node, GroupStream.idOf("g"));
    }

    private Group state() throws IOException {
        GroupStream stream = stream();
        stream.refresh();
        return Objects.requireNonNull(stream.group());
    }

    private void change(UnaryOperator<Group> change) throws Exception {
        stream().change(change);
    }

    private void join(GroupMember member) throws Exception {
        group.join(member, () -> new long[store.partitioning().partitionCount()]);
    }

    /** A member that acknowledges what the test says. */
    private static final class TestMember implements GroupMember {
        final UUID id = UUID.randomUUID();
        final Filter filter;
        SortedMap<Integer, Long> partitions = new TreeMap<>();
        long generation = -1;
        boolean isExcluded;
        boolean hasMoved;
        boolean isTimedOut;
        @Nullable Wait wait;

        TestMember(Filter filter) {
            this.filter = filter;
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
        public Filter filter() {
            return filter;
        }

        @Override
        public void assign(SortedMap<Integer, Long> assigned, long newGeneration) {
            partitions = new TreeMap<>(assigned);
            generation = newGeneration;
        }

        @Override
        public void giveUp(Set<Integer> partitionIds) {}

        @Override
        public Map<Integer, Long> givenUp(long ofGeneration) {
            return Map.of();
        }

        @Override
        public Map<Integer, Long> positions(long ofGeneration) {
            return ofGeneration == generation ? partitions : Map.of();
        }

        @Override
        public boolean takeMoved() {
            return hasMoved;
        }

        @Override
        public void exclude() {
            isExcluded = true;
        }

        @Override
        public @Nullable Wait currentWait() {
            return wait;
        }

        @Override
        public Set<Integer> unreadable() {
            return Set.of();
        }

        @Override
        public void timeOut(Duration timeout) {
            isTimedOut = true;
        }

        /** Has events from now on, and says nothing any more. */
        void hang() {
            long before = System.nanoTime() - 1;
            wait = new Wait("größe", /* sinceMillis= */ 7, before, before);
        }
    }

    @Test
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void silentMembers_timeOut_butTheLast() throws Exception {
        TestMember first = new TestMember(ALL);
        TestMember second = new TestMember(ALL);
        join(first);
        join(second);
        group.look();
        first.partitions.replaceAll((_, _) -> 7L);
        first.hang();
        second.hang();

        while (!first.isTimedOut) { // no silence counts after a standstill of this machine
            group.look();
        }
        group.look();

        assertThat(second.isTimedOut).isFalse();
        assertThat(second.partitions.values())
                .hasSize(store.partitioning().partitionCount())
                .containsOnly(7L);
        assertThat(state().members())
                .extracting(Group.Member::hang)
                .containsExactly(new Group.Hang("größe", 7));
    }

    @Test
    void silentMember_keepsItsEvents_whileItsRemovalCannotBeStored() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        join(new TestMember(ALL));
        member.hang();
        failure = new Failure.MailboxFull(0);
        group.look();
        assertThat(member.isTimedOut).isFalse();

        member.wait = null;
        failure = null;
        group.look();

        assertThat(member.isTimedOut).isFalse();
        assertThat(state().members()).hasSize(2);
    }

    @Test
    void leave_isRepeated_untilItIsStored() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        group.look();
        member.partitions.replaceAll((_, _) -> 7L);
        failure = new Failure.MailboxFull(0);
        group.leave(member);
        group.look();
        assertThat(state().members()).hasSize(1);
        assertThat(group.isOver()).isFalse();

        failure = null;
        group.look();

        assertThat(state().members()).isEmpty();
        assertThat(state().partitions()).allMatch(partition -> partition.next() == 7);
        assertThat(group.isOver()).isTrue();
    }

    /** Otherwise its partitions would belong to somebody who does not exist. */
    @Test
    void join_thatFailsAndIsStoredEvenSo_isUndone() throws Exception {
        failure = new Failure.OutcomeUnknown(0);
        isStored = true;
        assertThatThrownBy(() -> join(new TestMember(ALL))).isInstanceOf(GroupException.class);
        assertThat(state().members()).hasSize(1);

        failure = null;
        group.look();

        assertThat(state().members()).isEmpty();
        assertThat(group.isOver()).isTrue();
    }

    /** Other nodes remove the members of one that they do not hear. */
    @Test
    void memberThatOthersRemoved_comesBack() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        change(state -> state.without(_ -> true));

        group.look();

        assertThat(state().partitionsOf(member.id)).hasSize(store.partitioning().partitionCount());
        assertThat(member.isExcluded).isFalse();
    }

    @Test
    void memberOfADeletedGroup_isTold() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        GroupStream stream = stream();
        stream.refresh();
        stream.delete();

        group.look();

        assertThat(member.isExcluded).isTrue();
        assertThat(group.isOver()).isTrue();
    }

    /** The member works on with old positions until it hears of the new ones. */
    @Test
    void positionsThatWereSet_areNotMovedByAcknowledgementsFromBefore() throws Exception {
        TestMember member = new TestMember(ALL);
        join(member);
        group.look();
        member.partitions.replaceAll((_, _) -> 7L);
        change(state -> state.setTo(new long[state.partitions().size()]));

        group.leave(member);
        group.look();

        assertThat(state().partitions()).allMatch(partition -> partition.next() == 0);
    }

    /** The thread that tells metrics must not wait for other nodes. */
    @Test
    void listNearby_leavesOutGroupsOfOtherNodes() throws Exception {
        join(new TestMember(ALL));
        try (Groups groups = new Groups(node)) {
            assertThat(groups.listNearby()).hasSize(1);

            isElsewhere = true;

            assertThat(groups.listNearby()).isEmpty();
            assertThat(groups.list()).hasSize(1);
        }
    }

    @Test
    void join_thatWaitsInTheMailbox_keepsTheGroup_andFailsIfItIsAbandoned() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        group.joinSoon(new TestMember(ALL), () -> new long[0], done);
        assertThat(group.isOver()).isFalse();

        group.abandon();

        assertThat(done).isCompletedExceptionally();
    }

    @Test
    void newGroupWithAnOldName_hasAnotherGeneration() throws Exception {
        TestMember first = new TestMember(ALL);
        join(first);
        change(state -> state.setTo(new long[state.partitions().size()]));
        long before = state().generation();
        group.leave(first);
        group.look();
        GroupStream stream = stream();
        stream.refresh();
        stream.delete();

        join(new TestMember(ALL));

        assertThat(state().generation()).isGreaterThan(before);
    }
}
