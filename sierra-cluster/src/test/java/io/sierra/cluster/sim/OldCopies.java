package io.sierra.cluster.sim;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.PartitionReplica;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * Disks that are set back to old copies, as on machines restored from snapshots, while other nodes
 * are off. The protocol cannot promise to keep what a majority has forgotten. But no replica may
 * fail or drop what it knows to be confirmed, and one with entries that others lack says so.
 */
final class OldCopies {
    private static final int LOOK_MILLIS = 200;
    private static final int MOST_MILLIS = 5_000;

    /** Time until replicas agree, or know that they do not. */
    private static final int RECOVERY_MILLIS = 20_000;

    private final Random random;
    private final List<SimulatedNode> nodes;
    private final History history;
    private final Clients clients;
    private final VirtualTime time;

    /** Entries that each node knew to be confirmed when it was started last. */
    private final Map<SimulatedNode, List<SimulatedEntry>> known = new HashMap<>();

    /** Replicas that have settled down. */
    OldCopies(
            Random random,
            List<SimulatedNode> nodes,
            History history,
            Clients clients,
            VirtualTime time) {
        this.random = random;
        this.nodes = nodes;
        this.history = history;
        this.clients = clients;
        this.time = time;
    }

    /** Sets voters and begins new incarnations, as the owners of replicas do. */
    private void look() {
        time.after(LOOK_MILLIS, this::look);
        List<Member> target = nodes.stream().map(node -> node.member).toList();
        for (SimulatedNode node : nodes) {
            if (node.replica != null) {
                node.replica.setTarget(target);
                node.liveAnew(time.now());
            }
        }
    }

    /** Puts some of these copies in the place of the disks that they were made of. */
    void setBack(Map<SimulatedNode, SimulatedNode.Copy> copies) {
        history.forget();
        clients.forget();
        look();
        List<SimulatedNode> stopped = new ArrayList<>();
        for (SimulatedNode node : nodes) {
            SimulatedNode.Copy copy = random.nextInt(3) > 0 ? copies.get(node) : null;
            if (copy != null || random.nextBoolean()) {
                node.crash();
                stopped.add(node);
            }
            if (copy != null) {
                node.setBack(copy);
            }
            known.put(node, node.entriesKnownToBeConfirmed());
        }
        Collections.shuffle(stopped, random);
        for (SimulatedNode node : stopped) {
            node.start(time.now());
            pass(random.nextInt(MOST_MILLIS));
        }
        pass(RECOVERY_MILLIS);
        requireNothingLostInSilence();
    }

    private void pass(long millis) {
        time.pass(millis, () -> {});
    }

    private void requireNothingLostInSilence() {
        for (SimulatedNode node : nodes) {
            PartitionReplica replica = Objects.requireNonNull(node.replica);
            long from = replica.divergedFrom();
            long index = 0;
            for (SimulatedEntry entry : known.getOrDefault(node, List.of())) {
                index++;
                if (!entry.hasSequence()) {
                    continue;
                }
                if (!has(node, index, entry)) {
                    throw History.violation(
                            "%s has dropped entry %d, which was confirmed"
                                    .formatted(node.member, index));
                }
                for (SimulatedNode other : nodes) {
                    boolean isTold =
                            (from > 0 && index >= from)
                                    || Objects.requireNonNull(other.replica).divergedFrom() > 0;
                    if (!isTold && !has(other, index, entry)) {
                        throw History.violation(
                                "%s lacks entry %d, which %s has, and nobody says so"
                                        .formatted(other.member, index, node.member));
                    }
                }
            }
        }
        requireProgress();
    }

    /** Whether a node has this entry, or what an order has left of it. */
    private static boolean has(SimulatedNode node, long index, SimulatedEntry entry) {
        return node.log.indexOf(entry.eventId()) == index
                || (index <= node.log.size() && node.log.entryAt(index).digest() == entry.digest());
    }

    /** Requires progress if enough nodes agree. */
    private void requireProgress() {
        long agreeing =
                nodes.stream()
                        .filter(node -> Objects.requireNonNull(node.replica).divergedFrom() == 0)
                        .count();
        int before = clients.knownEvents();
        pass(RECOVERY_MILLIS);
        if (agreeing > nodes.size() / 2 && clients.knownEvents() == before) {
            throw History.violation("%d replicas agree and store nothing".formatted(agreeing));
        }
    }
}
