package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.state.StateMemoryBudget;
import org.junit.jupiter.api.Test;

/** Tests how server state and connections share {@code limits.memory_bytes}. */
final class StateBudgetTest {
    private final StateMemoryBudget state = new StateMemoryBudget(1000);
    private final MemoryBudget.ConnectionUsage connection =
            new MemoryBudget(1000, state).newConnectionUsage();

    @Test
    void state_isLimitedToHalf() {
        assertThat(state.tryReserve(500)).isTrue();
        assertThat(state.tryReserve(1)).isFalse();
        assertThat(state.outOfMemoryError("a group"))
                .startsWith("OOM ")
                .contains("a group", "500 bytes", "limits.memory_bytes");

        state.release(1);

        assertThat(state.tryReserve(1)).isTrue();
    }

    @Test
    void connections_getWhatTheStateLeaves() {
        state.forceReserve(300);

        assertThat(connection.tryReserve(701, 701)).isFalse();
        assertThat(connection.tryReserve(700, 700)).isTrue();
    }

    @Test
    void stateAboveItsLimit_leavesConnectionsTheirHalf() {
        state.forceReserve(900);

        assertThat(connection.tryReserve(500, 500)).isTrue();
    }

    @Test
    void reservation_evictsCachedState() {
        state.forceReserve(500);
        state.addCache(target -> state.release(state.usedBytes() - target));

        assertThat(state.tryReserve(100)).isTrue();
        assertThat(state.usedBytes()).isEqualTo(500);
    }
}
