package io.sierra.server.testing;

import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.remote.ControlService.GroupResponder;
import io.sierra.cluster.routing.AppendMemory;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A cluster that reports what a test sets, and supports no operation that changes it. */
public final class FakeCluster implements Cluster {
    public volatile ClusterStatus status =
            new ClusterStatus(0, 1, 1, List.of(), List.of(), List.of(), List.of());
    public volatile int guaranteedReplicaCount = 1;
    public volatile @Nullable CloneProgress cloneProgress;

    /** Set before a server starts. By default, the list of users is always confirmed. */
    public volatile UserListTracker userListTracker = confirmedUserList();

    private final ReadBarriers barriers;

    public FakeCluster(ReadBarriers barriers) {
        this.barriers = barriers;
    }

    /** Returns a cluster with a status, in which all local reads are current. */
    public static FakeCluster of(ClusterStatus status) {
        FakeCluster cluster =
                new FakeCluster(new FakeReadBarriers((receiver, _) -> receiver.onResult(0, null)));
        cluster.status = status;
        return cluster;
    }

    private static UserListTracker confirmedUserList() {
        UserListTracker tracker =
                new UserListTracker(
                        0,
                        () -> Set.of(0),
                        _ -> true,
                        () -> {},
                        Duration.ZERO,
                        /* nanoClock= */ () -> 0);
        tracker.beginBarrierConfirmation().run();
        return tracker;
    }

    @Override
    public int nodeIndex() {
        return status.nodeIndex();
    }

    @Override
    public ClusterStatus status() {
        return status;
    }

    @Override
    public boolean isProtocolConfirmed(int protocol) {
        return true;
    }

    @Override
    public TopologyAdmin topology() {
        return new UnformedTopology();
    }

    @Override
    public void resize(int nodeCount) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void onRewind(QuorumRecoveryRequest.RewindReceiver receiver) {}

    @Override
    public int remoteLeaderOf(int partitionId) {
        return -1;
    }

    @Override
    public int guaranteedReplicaCount() {
        return guaranteedReplicaCount;
    }

    @Override
    public ReadBarriers readBarriers() {
        return barriers;
    }

    @Override
    public void awaitVisibleOnAllNodes(int partitionId, long end) {}

    @Override
    public void onVisibilityRequest(IntConsumer listener) {}

    @Override
    public byte[] askGroups(int node, byte[] question) throws IOException {
        throw new IOException("node " + node + " is not responding");
    }

    @Override
    public void setGroupResponder(GroupResponder responder) {}

    @Override
    public UserListTracker userListTracker() {
        return userListTracker;
    }

    @Override
    public @Nullable CloneProgress cloneProgress() {
        return cloneProgress;
    }

    private static final class UnformedTopology implements TopologyAdmin {
        @Override
        public @Nullable UUID clusterId() {
            return null;
        }

        @Override
        public long startedAtMillis() {
            return 0;
        }

        @Override
        public Map<Integer, String> zones() {
            return Map.of();
        }

        @Override
        public CellLayout cells() {
            return CellLayout.UNKNOWN;
        }

        @Override
        public boolean hasPeerInRestoreDrill() {
            return false;
        }

        @Override
        public Plan planResize(int nodeCount) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Plan planRemoval(int node) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void remove(int node) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Plan planCellMigration() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void migrateToCells() {
            throw new UnsupportedOperationException();
        }
    }

    @Override
    public void setAppendMemory(AppendMemory memory) {}
}
