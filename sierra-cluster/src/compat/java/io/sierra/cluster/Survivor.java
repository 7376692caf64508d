package io.sierra.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * @deprecated Use {@link SingleNodeRecovery}.
 */
@Deprecated
public final class Survivor implements AutoCloseable {
    private final SingleNodeRecovery recovery;

    /** See {@link SingleNodeRecovery.Partition}. */
    public record Partition(int id, long events, long laterEntries) {
        public boolean isHere() {
            return new SingleNodeRecovery.Partition(id, events, laterEntries).isHere();
        }
    }

    private Survivor(SingleNodeRecovery recovery) {
        this.recovery = recovery;
    }

    public static Survivor open(Path directory) throws IOException {
        return new Survivor(SingleNodeRecovery.open(directory));
    }

    public int nodeIndex() {
        return recovery.nodeIndex();
    }

    public List<Partition> partitions() {
        return recovery.partitions().stream()
                .map(it -> new Partition(it.id(), it.events(), it.laterEntries()))
                .toList();
    }

    public List<Integer> damagedPartitions() {
        return recovery.damagedPartitions();
    }

    public void leaveCluster() throws IOException {
        recovery.leaveCluster();
    }

    @Override
    public void close() throws IOException {
        recovery.close();
    }
}
