package io.sierra.server.groups;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.Group.Timeout;
import io.sierra.server.groups.GroupMember.Wait;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group that has members on this node. There is no coordinator: each node looks after its own
 * members, by changes of the state in the group's stream. So whatever a node misses while it is cut
 * off or down, the others can do in its place.
 *
 * <p>One thread owns it, which may wait for the store. Others reach it through its mailbox, by the
 * methods that never block.
 */
final class LocalGroup {
    private static final Logger LOG = LoggerFactory.getLogger(LocalGroup.class);

    /** Longest time until another node notices a change, in addition to the event's way there. */
    private static final long PAUSE_MILLIS = 100;

    /**
     * Interval of storing positions. What was acknowledged since then comes again after a crash.
     */
    private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Silence after which the members of a node are gone. */
    private static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final GroupStream stream;
    private final Presence presence;
    private final MemberTimeout timeout;

    /** Requests of other threads: a few for each member. Each makes the next look come at once. */
    private final BlockingQueue<Message> mailbox = new LinkedBlockingQueue<>();

    private final Map<UUID, GroupMember> members = new LinkedHashMap<>();

    /** Members that have ended, until the state is known to be without them. */
    private final Map<UUID, GroupMember> leaving = new HashMap<>();

    /** Members whose positions have to be stored. */
    private final Set<GroupMember> moved = new HashSet<>();

    /** Members that the last change has removed for their silence, with their clients. */
    private final Map<GroupMember, String> timedOut = new HashMap<>();

    /** Members on nodes that are not heard, and since when. */
    private final Map<UUID, Long> silentSince = new HashMap<>();

    /** Streams that changes of this node were to set aside, until it is known which one did. */
    private final Set<AsideStream> unlogged = new HashSet<>();

    private long savedAt = System.nanoTime();
    private boolean hasSaid;

    LocalGroup(GroupStream stream, Presence presence, Duration memberTimeout) {
        this.timeout = new MemberTimeout(memberTimeout, System.nanoTime());
        this.stream = stream;
        this.presence = presence;
    }

    private sealed interface Message {
        record Join(GroupMember member, Groups.Start start, CompletableFuture<Void> done)
                implements Message {}

        record Leave(GroupMember member) implements Message {}

        record Look() implements Message {}
    }

    /** Asks for a {@link #join}, whose outcome completes {@code done}. Never blocks. */
    void joinSoon(GroupMember member, Groups.Start start, CompletableFuture<Void> done) {
        mailbox.add(new Message.Join(member, start, done));
    }

    /** Removes a member with the next {@link #look}. Never blocks. */
    void leave(GroupMember member) {
        mailbox.add(new Message.Leave(member));
    }

    /** Makes the next look come at once. Never blocks. */
    void lookSoon() {
        mailbox.add(new Message.Look());
    }

    /** Waits until the next look is due, or somebody asks for it. */
    void pause() throws InterruptedException {
        Message first = mailbox.poll(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        if (first != null) {
            onMessage(first);
        }
    }

    private void onMessage(Message message) {
        switch (message) {
            case Message.Join(var member, var start, var done) -> {
                try {
                    join(member, start);
                    done.complete(null);
                } catch (GroupException | IOException | RuntimeException | Error e) {
                    done.completeExceptionally(e);
                }
            }
            case Message.Leave(var member) -> leaving.put(member.id(), member);
            case Message.Look() -> {}
        }
    }

    /** Refuses the joins that still wait. Called when the group's thread ends. */
    void abandon() {
        for (Message message : mailbox) {
            if (message instanceof Message.Join join) {
                join.done().completeExceptionally(new GroupException(new Failure.ShuttingDown()));
            }
        }
    }

    /** Adds a member, which hears of its partitions by the next {@link #look}. */
    void join(GroupMember member, Groups.Start start) throws GroupException, IOException {
        leaving.put(member.id(), member); // an append that fails may be stored even so
        stream.findLatest();
        stream.createOrChange(known -> {
            Group group =
                    known == null
                            ? Group.startingAt(
                                    start.positions(), member.filter(), stream.nextVersion())
                            : known.without(this::isGone);
            if (!group.admits(member.filter())) {
                throw new GroupException(
                        "ERR all members of a consumer group must use the same NAMES and"
                                + " STREAMPREFIX; this group uses "
                                + group.filter());
            }
            return group.with(presence.stateOf(member), member.filter());
        });
        members.put(member.id(), member);
        leaving.remove(member.id());
    }

    /** Whether there are no members, the store knows it, and nobody asks for anything. */
    boolean isOver() {
        return mailbox.isEmpty() && members.isEmpty() && leaving.isEmpty();
    }

    /** Does what is due: called every {@link #PAUSE_MILLIS}. */
    void look() {
        List<Message> messages = new ArrayList<>();
        mailbox.drainTo(messages);
        messages.forEach(this::onMessage);
        List<GroupMember> ended = List.copyOf(leaving.values());
        ended.forEach(member -> members.remove(member.id()));
        if (members.isEmpty() && ended.isEmpty()) {
            return;
        }
        timeout.onLook(System.nanoTime());
        noteMoved();
        if (tryChange(group -> changed(group, ended))) {
            ended.forEach(member -> leaving.remove(member.id()));
            moved.clear();
            logSetAside(stream.group());
            tellMembers(stream.group());
        }
    }

    private void logSetAside(@Nullable Group group) {
        if (group != null && !unlogged.isEmpty()) {
            unlogged.retainAll(group.waiting());
            for (AsideStream aside : unlogged) {
                LOG.warn(
                        "{}: {} members ended without acknowledging version {} of stream {}; this"
                            + " event and the later events of the stream are parked until EGROUP"
                            + " RETRY or SKIP",
                        stream.streamId(),
                        group.maxDeliveries(),
                        aside.version(),
                        aside.id());
            }
        }
        unlogged.clear();
    }

    private void noteMoved() {
        long now = System.nanoTime();
        if (now - savedAt >= SAVE_NANOS) {
            savedAt = now;
            members.values().stream().filter(GroupMember::takeMoved).forEach(moved::add);
        }
    }

    private Group changed(Group group, List<GroupMember> ended) {
        long generation = group.generation();
        Group next = group;
        timedOut.clear();
        for (GroupMember member : ended) {
            next = withEndOf(member, next);
        }
        next = next.without(this::isGone);
        for (GroupMember member : members.values()) {
            // Others may have thought that this node was gone.
            if (!next.has(member.id()) && next.admits(member.filter())) {
                next = next.with(presence.stateOf(member), member.filter());
            }
            if (moved.contains(member)) {
                next = withPositionsOf(member, next);
            }
            Map<Integer, Long> givenUp =
                    ofThisRound(member, next, () -> member.givenUp(generation));
            next = givenUp.isEmpty() ? next : next.handedOver(member.id(), givenUp);
            next = withTroubleOf(member, next);
        }
        return next;
    }

    private static Group withPositionsOf(GroupMember member, Group group) {
        return group.moved(
                member.id(),
                ofThisRound(member, group, () -> member.positions(group.generation())));
    }

    /** Notes how far a member has come, and with which events it ends. */
    private Group withEndOf(GroupMember member, Group group) {
        Map<Integer, Long> rounds = member.rounds();
        Group next = withPositionsOf(member, group);
        Unacknowledged events = member.unacknowledged(group.generation());
        Unacknowledged current =
                new Unacknowledged(ofRounds(rounds, group, events.ends()), events.only());
        next = next.suspecting(member.id(), current, System.currentTimeMillis());
        List<AsideStream> before = group.waiting();
        next.waiting().stream().filter(one -> !before.contains(one)).forEach(unlogged::add);
        return next;
    }

    /** Asks for the rounds first: a member may reach the group's meanwhile, but not leave it. */
    private static Map<Integer, Long> ofThisRound(
            GroupMember member, Group group, Supplier<Map<Integer, Long>> positions) {
        Map<Integer, Long> rounds = member.rounds();
        return ofRounds(rounds, group, positions.get());
    }

    /** Positions of the partitions in which a member's round is that of the group. */
    private static Map<Integer, Long> ofRounds(
            Map<Integer, Long> rounds, Group group, Map<Integer, Long> positions) {
        Map<Integer, Long> current = new HashMap<>(positions);
        current.keySet()
                .removeIf(id ->
                        rounds.getOrDefault(id, 0L) != group.partitions().get(id).aside().round());
        return current;
    }

    /**
     * Notes that a member hangs or cannot read, or removes one that is silent. The last member
     * stays, as nobody else could do its work; two nodes cannot both take theirs for not the last,
     * since only one of their changes is stored.
     */
    private Group withTroubleOf(GroupMember member, Group group) {
        Member known = group.memberOf(member.id());
        if (known == null) {
            return group;
        }
        Wait wait = member.currentWait();
        if (wait != null && timeout.isOver(wait) && group.members().size() > 1) {
            timedOut.put(member, wait.client());
            return withEndOf(member, group)
                    .timedOut(member.id(), new Timeout(wait.client(), System.currentTimeMillis()));
        }
        return group.updated(known.with(timeout.hangOf(wait), member.unreadable()));
    }

    private void tellMembers(@Nullable Group group) {
        for (GroupMember member : List.copyOf(members.values())) {
            if (group != null && group.has(member.id())) {
                member.assign(
                        group.partitionsOf(member.id()), group.generation(), group.partitions());
                member.giveUp(group.toHandOver(member.id()));
            } else if (group != null && timedOut.containsKey(member)) {
                LOG.warn(
                        "{}: member {} timed out after {} ms without an acknowledgement or command;"
                                + " its events are reassigned to the other members",
                        stream.streamId(),
                        timedOut.get(member),
                        timeout.length().toMillis());
                members.remove(member.id());
                member.timeOut(timeout.length());
            } else {
                members.remove(member.id());
                member.exclude();
            }
        }
        silentSince.keySet().removeIf(member -> group == null || !group.has(member));
    }

    /**
     * Changes the state, or tries it again at the next look; returns whether the state is known.
     */
    private boolean tryChange(UnaryOperator<Group> change) {
        try {
            stream.change(change);
            hasSaid = false;
            return true;
        } catch (GroupException | IOException | RuntimeException e) {
            if (!hasSaid) {
                LOG.warn(
                        "cannot update the consumer group state in {}: {}",
                        stream.streamId(),
                        e.getMessage());
            }
            hasSaid = true;
        }
        return false;
    }

    private boolean isGone(Member member) {
        if (presence.isHere(member)) {
            return !members.containsKey(member.id());
        }
        if (presence.isUp(member)) {
            silentSince.remove(member.id());
            return false;
        }
        long now = System.nanoTime();
        @Nullable Long since = silentSince.putIfAbsent(member.id(), now);
        return since != null && now - since > GONE_NANOS;
    }
}
