package io.sierra.cluster.writers;

import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.Sender;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.read.EventReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Parts of a server between its clients and its replicas, for simulations: connected as in {@link
 * ClusterWriters}, without its threads.
 */
public final class ClientSide {
    /** Longest wait of a client. */
    public static final Duration PATIENCE = Duration.ofSeconds(10);

    private final RemotePartitions remote;
    private final VisibilityWaiter shown;
    private final LatestEnds latestEnds;

    /** State of a newly started process. */
    public ClientSide(
            Member self,
            Partitioning partitioning,
            PartitionTable table,
            EventReader store,
            Replicas replicas,
            Sender sender,
            LongSupplier nanoClock,
            RandomGenerator random) {
        this.remote =
                new RemotePartitions(
                        self,
                        partitioning,
                        table,
                        store,
                        _ -> null,
                        _ -> EraseStatus.NOTHING,
                        sender,
                        PATIENCE);
        this.shown =
                new VisibilityWaiter(
                        partitioning,
                        remote.reader(),
                        (partitionId, end, isLate) -> {
                            int bucketId = partitioning.bucketOf(partitionId);
                            if (isLate
                                    || !remote.known().isHere(partitionId)
                                    || replicas.stallOf(bucketId, PATIENCE) != null) {
                                remote.onEnd(partitionId, end);
                            }
                        },
                        PATIENCE,
                        nanoClock);
        this.latestEnds =
                new LatestEnds(
                        self.node(),
                        remote.known(),
                        replicas,
                        sender,
                        shown,
                        PATIENCE,
                        nanoClock,
                        random.nextLong());
    }

    public void beginIncarnation(Member self) {
        remote.beginIncarnation(self);
    }

    /** Finds the latest end of a partition on any node. */
    public void findLatestEnd(int partitionId, LatestEnd receiver) {
        latestEnds.find(partitionId, receiver);
    }

    /** Handles messages that are not for the replicas. */
    public void onMessage(int node, byte[] message) {
        if (message[0] == MessageKinds.FIND_END || message[0] == MessageKinds.END) {
            latestEnds.onMessage(node, ByteBuffer.wrap(message));
        } else {
            remote.onMessage(node, message);
        }
    }

    /** Handles the apparent arrival or loss of a node. */
    public void onNode(int node, boolean isUp) {
        remote.onNode(node, isUp);
    }

    /** Notes new visible events. */
    public void onBatch(int bucketId) {
        shown.onBatch(bucketId);
    }

    /** Must run about every 50 ms. */
    public void onTick(long nowNanos) {
        shown.onTick(nowNanos);
        latestEnds.onTick(nowNanos);
        remote.tell(/* everything= */ true);
    }

    /** Ends what waits. */
    public void close() {
        latestEnds.close();
        remote.close();
    }
}
