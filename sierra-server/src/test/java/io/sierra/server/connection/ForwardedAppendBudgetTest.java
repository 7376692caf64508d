package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.AppendMemory;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.StateMemoryBudget;
import org.junit.jupiter.api.Test;

/** Tests how forwarded appends and connections share {@code limits.memory_bytes}. */
final class ForwardedAppendBudgetTest {
    private static final long MB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(128 * MB, new StateMemoryBudget(128 * MB));
    private final MemoryBudget.ConnectionUsage connection = budget.newConnectionUsage();
    private final AppendMemory forwarded = budget.forwardedAppends();

    @Test
    void largeAppends_leaveRoomForSmallOnes() {
        assertThat(connection.tryReserve(60 * MB, 60 * MB)).isTrue();
        assertThat(forwarded.tryReserve(30 * MB)).isNull();

        assertThat(forwarded.tryReserve(30 * MB))
                .isEqualTo(new Failure.MemoryFull(30 * MB, 128 * MB));
        assertThat(budget.newConnectionUsage().tryReserve(30 * MB, 30 * MB)).isFalse();
        assertThat(forwarded.tryReserve(100_000)).isNull();
    }

    @Test
    void onlyAppend_mayUseTheWholeBudget_butNoMore() {
        assertThat(forwarded.tryReserve(129 * MB))
                .isEqualTo(new Failure.MemoryFull(129 * MB, 128 * MB));
        assertThat(forwarded.tryReserve(128 * MB)).isNull();
        assertThat(forwarded.tryReserve(2_000)).isNull();

        forwarded.release(128 * MB);
        forwarded.release(2_000);

        assertThat(budget.heldBytes()).isZero();
    }
}
