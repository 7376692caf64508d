package io.sierra.cluster.sim;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.VoterConfiguration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A single replicated entry that stands for consecutive expired entries (rule X5).
 *
 * @param parts the replaced entries; a real run has only their count, but {@link InvariantChecker}
 *     checks each
 * @param isCut whether the receiver has dropped a prefix of the run
 */
record SimulatedExpiredRange(List<SimulatedEntry> parts, boolean isCut)
        implements ReplicaLog.Entry {
    SimulatedExpiredRange {
        parts = List.copyOf(parts);
        if (parts.getFirst().term() != parts.getLast().term()) {
            throw InvariantChecker.violation("a run has several terms");
        }
    }

    @Override
    public long term() {
        return parts.getFirst().term();
    }

    @Override
    public @Nullable VoterConfiguration configuration() {
        return null;
    }

    @Override
    public int lengthBytes() {
        return parts.getFirst().lengthBytes();
    }

    @Override
    public long indexCount() {
        return parts.size();
    }

    @Override
    public SimulatedExpiredRange withoutFirst(long indexes) {
        return new SimulatedExpiredRange(
                parts.subList((int) indexes, parts.size()), /* isCut= */ true);
    }
}
