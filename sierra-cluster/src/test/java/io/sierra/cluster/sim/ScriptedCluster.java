package io.sierra.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.VoterConfiguration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/** Replicas whose messages and disk syncs happen only when the test triggers them. */
final class ScriptedCluster implements SimulatedNode.Network {
    /** A delay that exceeds every timeout of the replication protocol. */
    private static final long LONG_MILLIS = 5_000;

    final InvariantChecker history = new InvariantChecker();
    final SimulatedNode a;
    final SimulatedNode b;
    final SimulatedNode c;
    final SimulatedNode d;
    private final List<SimulatedNode> nodes;
    private final List<PendingMessage> mail = new ArrayList<>();
    private final List<Runnable> syncs = new ArrayList<>();
    private final List<SimulatedNode> syncing = new ArrayList<>();
    private long now;

    record PendingMessage(
            SimulatedNode from, Member sender, Member to, ReplicationMessage message) {}

    /** Creates four replicas, of which the first {@code voters} are the initial voters. */
    ScriptedCluster(int voters) {
        Random random = new Random(1);
        nodes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            nodes.add(new SimulatedNode(i, i + 1, List.of(), history, this, random));
        }
        a = nodes.get(0);
        b = nodes.get(1);
        c = nodes.get(2);
        d = nodes.get(3);
        List<Member> members = nodes.stream().limit(voters).map(node -> node.member).toList();
        SimulatedEntry first = new SimulatedEntry(0, 0, new VoterConfiguration(members, 0));
        for (SimulatedNode node : nodes) {
            if (members.contains(node.member)) {
                node.log.write(1, List.of(first));
                node.log.synced(1);
            }
            node.start(now);
        }
    }

    @Override
    public void send(SimulatedNode from, Member to, ReplicationMessage message) {
        mail.add(new PendingMessage(from, from.member, to, message));
    }

    @Override
    public void sync(SimulatedNode node, int start, int writes, int promises, long write) {
        syncing.add(node);
        syncs.add(() -> {
            if (node.isUp() && node.start() == start) {
                node.onSynced(now, writes, promises, write);
                node.settle(now);
            }
        });
    }

    /** Completes all pending syncs of a node, including any that they trigger. */
    void sync(SimulatedNode node) {
        for (int i = syncing.indexOf(node); i >= 0; i = syncing.indexOf(node)) {
            syncing.remove(i);
            syncs.remove(i).run();
        }
    }

    /** Delivers the messages from one node to another, and returns their number. */
    int deliver(SimulatedNode from, SimulatedNode to) {
        return deliver(from, to, _ -> true);
    }

    int deliver(SimulatedNode from, SimulatedNode to, Predicate<ReplicationMessage> which) {
        List<PendingMessage> delivered =
                mail.stream()
                        .filter(sent ->
                                sent.from() == from
                                        && sent.to().node() == to.member.node()
                                        && which.test(sent.message()))
                        .toList();
        mail.removeAll(delivered);
        for (PendingMessage sent : delivered) {
            if (to.replica != null && to.member.equals(sent.to())) {
                to.replica.onMessage(now, sent.sender(), sent.message());
                to.settle(now);
            }
        }
        return delivered.size();
    }

    void dropAll() {
        mail.clear();
    }

    /** Returns the undelivered messages from one node to another. */
    List<ReplicationMessage> inFlight(SimulatedNode from, SimulatedNode to) {
        return mail.stream()
                .filter(sent -> sent.from() == from && sent.to().node() == to.index)
                .map(PendingMessage::message)
                .toList();
    }

    void pass(long millis) {
        now += millis;
    }

    void tick(SimulatedNode node) {
        if (node.replica != null) {
            node.replica.onTick(now);
            node.settle(now);
        }
    }

    /** Lets a node campaign while it can reach only {@code helper}. */
    void campaign(SimulatedNode candidate, SimulatedNode helper) {
        while (isLeading(candidate)) { // first let it step down for lack of a quorum
            pass(LONG_MILLIS);
            tick(candidate);
        }
        pass(LONG_MILLIS);
        tick(candidate);
        for (int round = 0; round < 20 && !isLeading(candidate); round++) {
            deliver(candidate, helper, message -> !(message instanceof ReplicationMessage.Append));
            sync(helper);
            deliver(helper, candidate);
            if (!isLeading(candidate)) {
                sync(candidate);
            }
        }
    }

    /** Campaigns, asserts that the candidate wins, and drops all pending messages. */
    void elect(SimulatedNode candidate, SimulatedNode helper) {
        campaign(candidate, helper);
        assertThat(isLeading(candidate)).isTrue();
        dropAll();
    }

    boolean isLeading(SimulatedNode node) {
        return node.replica != null && node.replica.isLeading();
    }

    /** Runs several rounds of replication and syncs between a leader and one follower. */
    void exchange(SimulatedNode leader, SimulatedNode follower) {
        for (int round = 0; round < 6; round++) {
            pass(100);
            tick(leader);
            sync(leader);
            deliver(leader, follower);
            sync(follower);
            deliver(follower, leader);
        }
    }

    /** Appends an event to the leader's log only. */
    void append(SimulatedNode leader, int eventId) {
        leader.log.append(leader.replica.term(), eventId);
        leader.replica.onAppended(now);
        leader.settle(now);
    }

    /** Appends an erasure tombstone to the leader's log only. */
    void erase(SimulatedNode leader, int eventId, int erasedEvent) {
        leader.log.append(leader.replica.term(), eventId, leader.log.indexOf(erasedEvent));
        leader.replica.onAppended(now);
        leader.settle(now);
    }

    /** Appends a trim that expires the events from {@code firstEvent} to {@code lastEvent}. */
    void expire(SimulatedNode leader, int eventId, int firstEvent, int lastEvent) {
        SimulatedTrim expiry =
                new SimulatedTrim(
                        leader.log.indexOf(firstEvent),
                        leader.log.indexOf(lastEvent),
                        /* spared= */ 0);
        leader.log.append(leader.replica.term(), eventId, expiry);
        leader.replica.onAppended(now);
        leader.settle(now);
    }

    void crash(SimulatedNode node) {
        node.crash();
        node.start(now);
    }

    /** Returns the terms of a node's entries, excluding the initial CONFIG entry. */
    static List<Long> terms(SimulatedNode node) {
        List<Long> terms = new ArrayList<>();
        for (long index = 2; index <= node.log.size(); index++) {
            terms.add(node.log.termAt(index));
        }
        return terms;
    }

    long now() {
        return now;
    }
}
