package io.sierra.server.testing;

import io.sierra.cluster.Node;
import io.sierra.cluster.consistency.ConsistentCut;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.StoreLineage;
import java.io.IOException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The base of the nodes that keep their events in memory, and lead all partitions. */
public abstract class AbstractMemoryNode implements Node {

    @Override
    public int[] partitionIds() {
        return IntStream.range(0, partitioning().partitionCount()).toArray();
    }

    @Override
    public PartitionKeyRule keyRule() {
        return PartitionKeyRule.NAME;
    }

    @Override
    public Set<String> features() {
        return Set.of();
    }

    @Override
    public CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds) {
        CompletableFuture<@Nullable Failure> barrier = new CompletableFuture<>();
        barrier.complete(null);
        return barrier;
    }

    @Override
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        receiver.onResult(reader().watermark(partitionId), null);
    }

    @Override
    public @Nullable Failure awaitLatestEnd(int partitionId) {
        CompletableFuture<@Nullable Failure> found = new CompletableFuture<>();
        readIndex(partitionId, (_, failure) -> found.complete(failure));
        return found.join();
    }

    @Override
    public ConsistentCut takeCut(boolean skipsUnavailable) throws IOException {
        throw new IOException("this node does not support backups");
    }

    @Override
    public boolean isLeader(int partitionId) {
        return true;
    }

    @Override
    public NodeAvailability availability() {
        return NodeAvailability.STANDALONE;
    }

    @Override
    public StoreLineage lineage() {
        return StoreLineage.of(new UUID(0, 1));
    }

    @Override
    public boolean isDrill() {
        return false;
    }

    @Override
    public RestoreState restoreState() {
        return RestoreState.INITIAL;
    }

    @Override
    public boolean changeRestoreState(UnaryOperator<RestoreState> change) throws IOException {
        throw new IOException("this node has no data directory");
    }

    @Override
    public @Nullable Device directory() {
        return null;
    }
}
