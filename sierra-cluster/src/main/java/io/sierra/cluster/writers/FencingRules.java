package io.sierra.cluster.writers;

import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.partition.internal.Fence;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Decides when a node must not serve, so that a store never has two histories (F1 to F3). */
final class FencingRules {
    private FencingRules() {}

    /**
     * Returns the fence of the local node; null if the node may serve.
     *
     * @param isRecovered whether {@code cluster recover} has chosen this node to found a cluster
     */
    static @Nullable Fence of(Membership membership, boolean isRecovered) {
        Identity self = membership.identity();
        if (membership.step() == Membership.Step.BEGIN_WITH_DATA
                && self.nodeIndex() != 0
                && !isRecovered) {
            return new Fence(
                    "this node has data that belongs to no cluster, and only node 0 founds a"
                        + " cluster from existing data. Restart this node with an empty data"
                        + " directory. To found the cluster from this node instead, stop it and run"
                        + " `sierradb cluster recover`");
        }
        if (membership.lostDisks().contains(self.nodeIndex(), self.incarnation())) {
            return new Fence(
                    "a recovery has declared the disk of this node lost. Restart this node with an"
                            + " empty data directory");
        }
        return self.clusterId() == null ? null : ofForeignNodes(membership);
    }

    /**
     * A node that is down counts towards the majority of its last known cluster, so that an outage
     * neither fences a majority nor releases the minority.
     */
    private static @Nullable Fence ofForeignNodes(Membership membership) {
        UUID own = membership.identity().clusterId();
        int nodeCount =
                membership.size().isAgreed()
                        ? membership.size().nodeCount()
                        : membership.wanted().nodeCount();
        // A removed node that still runs must not give both sides a majority.
        long members =
                membership.topology().nodesAt(nodeCount).stream()
                        .filter(node ->
                                node == membership.identity().nodeIndex()
                                        || membership.isMember(node))
                        .count();
        if (2 * members > nodeCount) {
            return null;
        }
        List<Integer> foreign =
                membership.known().stream()
                        .filter(node -> {
                            Hello hello = Objects.requireNonNull(membership.helloOf(node));
                            return hello.clusterId() != null
                                    && !Objects.equals(own, hello.clusterId());
                        })
                        .toList();
        if (2 * foreign.size() <= nodeCount && foreign.stream().noneMatch(membership::isUp)) {
            return null;
        }
        return new Fence(
                "nodes %s belong to another cluster, and the cluster of this node has no majority of the nodes. Decide which data to keep, and restart the nodes that have other data with empty data directories"
                        .formatted(foreign));
    }
}
