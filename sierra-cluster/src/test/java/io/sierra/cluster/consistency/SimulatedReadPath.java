package io.sierra.cluster.consistency;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.read.EventReader;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** The read-index and visibility components of a node, without threads, for simulations. */
public final class SimulatedReadPath {
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final RemoteReadManager remote;
    private final CommitVisibilityWaiter visibility;
    private final ReadIndexClient readIndex;

    public SimulatedReadPath(
            Member self,
            Partitioning partitioning,
            ReplicaStateTable table,
            EventReader store,
            ReplicaManager replicas,
            PeerMessageSender sender,
            LongSupplier nanoClock,
            RandomGenerator random) {
        this.remote =
                new RemoteReadManager(self, partitioning, table, store, _ -> null, sender, TIMEOUT);
        this.visibility =
                new CommitVisibilityWaiter(
                        partitioning,
                        remote.reader(),
                        (partitionId, end, isLate) -> {
                            int bucketId = partitioning.bucketOf(partitionId);
                            if (isLate
                                    || !remote.metadataCache().isLocalVoter(partitionId)
                                    || replicas.stallReason(bucketId, TIMEOUT) != null) {
                                remote.onCommittedEnd(partitionId, end);
                            }
                        },
                        TIMEOUT,
                        nanoClock);
        this.readIndex =
                new ReadIndexClient(
                        self.node(),
                        remote.metadataCache(),
                        table,
                        replicas,
                        sender,
                        LeaderConnectivity.ALONE,
                        visibility,
                        TIMEOUT,
                        nanoClock,
                        random.nextLong());
    }

    public void beginIncarnation(Member self) {
        remote.beginIncarnation(self);
    }

    public PartitionMetadataCache known() {
        return remote.metadataCache();
    }

    public boolean readsLocally(int partitionId) {
        return remote.metadataCache().isLocalVoter(partitionId);
    }

    public void findLatestEnd(int partitionId, ReadIndexCallback receiver) {
        readIndex.requestReadIndex(partitionId, receiver);
    }

    /** Handles the messages that are not part of the replication protocol. */
    public void onMessage(int node, byte[] message) {
        switch (message[0]) {
            case MessageKinds.FIND_TERMS,
                    MessageKinds.TERMS,
                    MessageKinds.FIND_NODE_REPORT,
                    MessageKinds.NODE_REPORT,
                    MessageKinds.FIND_END,
                    MessageKinds.END ->
                    readIndex.onMessage(node, message);
            default -> remote.onMessage(node, message);
        }
    }

    public void onNode(int node, boolean isUp) {
        remote.onNodeStatusChanged(node, isUp);
    }

    public void onBatch(int bucketId) {
        visibility.onBatchCommitted(bucketId);
    }

    /** Must be called about every 50 ms. */
    public void onTick(long nowNanos) {
        visibility.onTick(nowNanos);
        readIndex.onTick(nowNanos);
        remote.broadcaster().broadcastAll();
    }

    public void close() {
        readIndex.close();
        remote.close();
    }
}
