package io.sierra.server.streams;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.internal.StateBudget;

/** Memory for a replayer that runs without a server. */
final class TestMemory {
    private TestMemory() {}

    static StreamMemory plenty() {
        StateBudget budget = new StateBudget(1L << 40);
        return new StreamMemory(
                new StreamGroupBudget(budget, (_, _) -> {}, () -> {}), StreamId.of("jobs"));
    }
}
