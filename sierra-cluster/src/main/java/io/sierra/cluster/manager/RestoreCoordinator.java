package io.sierra.cluster.manager;

import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.RestoreStateFile;
import java.io.IOException;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies and announces changes of the {@link RestoreState}, and ends the wait of a restored
 * cluster for its replicas (rule M9). Runs on the {@link ClusterThread}.
 */
final class RestoreCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreCoordinator.class);

    private final RestoreStateFile file;
    private final Membership membership;
    private final ReplicaStateTable table;
    private final PartitionMetadataCache known;
    private final TargetVotersUpdater targets;
    private final HandshakeExchange handshakes;

    private RestoreState announced = RestoreState.INITIAL;

    RestoreCoordinator(
            RestoreStateFile file,
            Membership membership,
            ReplicaStateTable table,
            PartitionMetadataCache known,
            TargetVotersUpdater targets,
            HandshakeExchange handshakes) {
        this.file = file;
        this.membership = membership;
        this.table = table;
        this.known = known;
        this.targets = targets;
        this.handshakes = handshakes;
    }

    void update() {
        if (file.state().isCopyingRestore()
                && IntStream.range(0, known.partitionCount()).allMatch(this::hasEnoughVoters)) {
            endWait();
        }
        RestoreState state = file.state();
        if (!state.equals(announced)) {
            announced = state;
            membership.setRestored(state.origin() != null);
            targets.invalidate();
            handshakes.announce();
        }
    }

    private boolean hasEnoughVoters(int partitionId) {
        ReplicaStateView view = known.replicaStateOf(partitionId);
        int needed =
                file.state().hasWaivedFirstCopy()
                        ? Math.min(2, membership.targetSize().replicationFactor())
                        : table.minimumVoters();
        return view.voters().size() >= needed && view.committedIndex() >= view.configurationIndex();
    }

    private void endWait() {
        try {
            file.update(RestoreState::withReplicaWaitEnded);
            LOG.info("every restored partition has enough replicas, and accepts appends");
        } catch (IOException e) {
            LOG.debug("cannot save the state of the restore", e); // appends do not depend on it
        }
    }
}
