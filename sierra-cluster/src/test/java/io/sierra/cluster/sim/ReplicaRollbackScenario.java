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
 * Rolls disks back to old copies while other nodes are down, as when machines are restored from
 * snapshots. Entries that a quorum has lost cannot be guaranteed. Checks that no replica fails or
 * drops entries that it knows are committed, and that diverged replicas report their divergence.
 */
final class ReplicaRollbackScenario {
    private static final int LOOK_MILLIS = 200;
    private static final int MOST_MILLIS = 5_000;

    /** Time allowed for the replicas to converge or to detect their divergence. */
    private static final int RECOVERY_MILLIS = 20_000;

    private final Random random;
    private final List<SimulatedNode> nodes;
    private final InvariantChecker history;
    private final SimulatedPartitionClients clients;
    private final VirtualTimeScheduler time;

    /** By node: the entries that it knew to be committed at its last start. */
    private final Map<SimulatedNode, List<SimulatedEntry>> known = new HashMap<>();

    ReplicaRollbackScenario(
            Random random,
            List<SimulatedNode> nodes,
            InvariantChecker history,
            SimulatedPartitionClients clients,
            VirtualTimeScheduler time) {
        this.random = random;
        this.nodes = nodes;
        this.history = history;
        this.clients = clients;
        this.time = time;
    }

    /** Sets the target voters and starts new incarnations, as a real server would. */
    private void look() {
        time.after(LOOK_MILLIS, this::look);
        List<Member> target = nodes.stream().map(node -> node.member).toList();
        for (SimulatedNode node : nodes) {
            if (node.replica != null) {
                node.replica.setTargetVoters(target);
                node.reincarnateIfRequested(time.now());
            }
        }
    }

    /** Restores a random subset of the disk copies, restarts the nodes, and checks the result. */
    void setBack(Map<SimulatedNode, SimulatedNode.DiskCopy> copies) {
        history.forget();
        clients.forget();
        look();
        List<SimulatedNode> stopped = new ArrayList<>();
        for (SimulatedNode node : nodes) {
            SimulatedNode.DiskCopy copy = random.nextInt(3) > 0 ? copies.get(node) : null;
            if (copy != null || random.nextBoolean()) {
                node.crash();
                stopped.add(node);
            }
            if (copy != null) {
                node.setBack(copy);
            }
            known.put(node, node.entriesKnownToBeCommitted());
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
            long from = replica.firstDivergentIndex();
            long index = 0;
            for (SimulatedEntry entry : known.getOrDefault(node, List.of())) {
                index++;
                if (!entry.hasSequence()) {
                    continue;
                }
                if (!has(node, index, entry)) {
                    throw InvariantChecker.violation(
                            "%s has dropped entry %d, which was confirmed"
                                    .formatted(node.member, index));
                }
                for (SimulatedNode other : nodes) {
                    boolean isTold =
                            (from > 0 && index >= from)
                                    || Objects.requireNonNull(other.replica).firstDivergentIndex()
                                            > 0;
                    if (!isTold && !has(other, index, entry)) {
                        throw InvariantChecker.violation(
                                "%s lacks entry %d, which %s has, and no node reports a conflict"
                                        .formatted(other.member, index, node.member));
                    }
                }
            }
        }
        requireProgress();
    }

    /** Returns true if the node has the entry, possibly in erased or expired form. */
    private static boolean has(SimulatedNode node, long index, SimulatedEntry entry) {
        return node.log.indexOf(entry.eventId()) == index
                || (index <= node.log.size() && node.log.entryAt(index).digest() == entry.digest());
    }

    /** Requires new commits if a quorum of replicas has not diverged. */
    private void requireProgress() {
        long agreeing =
                nodes.stream()
                        .filter(node ->
                                Objects.requireNonNull(node.replica).firstDivergentIndex() == 0)
                        .count();
        int before = clients.knownEvents();
        pass(RECOVERY_MILLIS);
        if (agreeing > nodes.size() / 2 && clients.knownEvents() == before) {
            throw InvariantChecker.violation(
                    "%d replicas agree and store nothing".formatted(agreeing));
        }
    }
}
