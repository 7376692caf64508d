package io.sierra.cluster.sim;

import io.sierra.cluster.partition.Configuration;
import io.sierra.cluster.partition.ReplicaLog;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a message for several that are gone (X5).
 *
 * @param parts their places; a real run has only their number, but {@link History} checks each
 * @param isCut whether the receiver has left out some
 */
record SimulatedRun(List<SimulatedEntry> parts, boolean isCut) implements ReplicaLog.Entry {
    SimulatedRun {
        parts = List.copyOf(parts);
        if (parts.getFirst().term() != parts.getLast().term()) {
            throw History.violation("a run has several terms");
        }
    }

    @Override
    public long term() {
        return parts.getFirst().term();
    }

    @Override
    public @Nullable Configuration configuration() {
        return null;
    }

    @Override
    public int lengthBytes() {
        return parts.getFirst().lengthBytes();
    }

    @Override
    public long span() {
        return parts.size();
    }

    @Override
    public SimulatedRun withoutFirst(long indexes) {
        return new SimulatedRun(parts.subList((int) indexes, parts.size()), /* isCut= */ true);
    }
}
