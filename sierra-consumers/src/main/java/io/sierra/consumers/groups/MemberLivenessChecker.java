package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.server.info.ClusterNodes;
import io.sierra.storage.concurrent.Published;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the node through which a consumer group member joined is still up, and has not
 * restarted since.
 */
final class MemberLivenessChecker {
    private final Node node;

    /** Start time of this process; used on a single-node server. */
    private final long startMillis = ManagementFactory.getRuntimeMXBean().getStartTime();

    private final long singleIncarnation = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

    /** The result of {@link #incarnation}; 0 until it is known. */
    @Published private volatile long knownIncarnation;

    MemberLivenessChecker(Node node) {
        this.node = node;
    }

    MemberState stateOf(GroupMember member) {
        ClusterStatus cluster = clusterStatus();
        int index = cluster == null ? 0 : cluster.nodeIndex();
        long since =
                cluster == null ? startMillis : ClusterNodes.get(cluster, index).upSinceMillis();
        return new MemberState(member.id(), member.name(), index, since);
    }

    /** Returns a positive number that changes when this server restarts. */
    long incarnation() {
        if (knownIncarnation == 0) { // every poll asks, and the status describes all partitions
            ClusterStatus cluster = clusterStatus();
            knownIncarnation =
                    cluster == null
                            ? singleIncarnation
                            : ClusterNodes.get(cluster, cluster.nodeIndex()).upSinceMillis();
        }
        return knownIncarnation;
    }

    /** Returns true if a server still runs, which proves that the store has not been restored. */
    boolean isRunning(long incarnation) {
        ClusterStatus cluster = clusterStatus();
        return cluster == null
                ? incarnation == singleIncarnation
                : cluster.nodes().stream()
                        .anyMatch(other -> other.isUp() && other.upSinceMillis() == incarnation);
    }

    /** Returns true if the member joined on this node, possibly before a restart. */
    boolean isHere(MemberState member) {
        Cluster cluster = node.cluster();
        return cluster == null || member.node() == cluster.nodeIndex();
    }

    /** Returns true if the member's node is reachable and has not restarted since the join. */
    boolean isUp(MemberState member) {
        return isUp(member, clusterStatus());
    }

    /** Returns the members for which {@link #isUp} is true. */
    List<MemberState> liveAmong(List<MemberState> members) {
        ClusterStatus cluster = clusterStatus();
        return members.stream().filter(member -> isUp(member, cluster)).toList();
    }

    private boolean isUp(MemberState member, @Nullable ClusterStatus cluster) {
        if (cluster == null) {
            return member.nodeStartMillis() == startMillis;
        }
        return cluster.nodes().stream()
                .anyMatch(other ->
                        other.index() == member.node()
                                && other.isUp()
                                && other.upSinceMillis() == member.nodeStartMillis());
    }

    private @Nullable ClusterStatus clusterStatus() {
        Cluster cluster = node.cluster();
        return cluster == null ? null : cluster.status();
    }
}
