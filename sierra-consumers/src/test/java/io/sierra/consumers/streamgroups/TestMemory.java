package io.sierra.consumers.streamgroups;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.StateMemoryBudget;

/** Memory for a replayer that runs without a server. */
final class TestMemory {
    private TestMemory() {}

    static GroupMemoryReservation plenty() {
        StateMemoryBudget budget = new StateMemoryBudget(1L << 40);
        return new GroupMemoryReservation(
                new StreamGroupMemoryBudget(budget, (_, _) -> {}, () -> {}), StreamId.of("jobs"));
    }
}
