package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.state.StateMemoryBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

@Timeout(value = 20, threadMode = ThreadMode.SEPARATE_THREAD)
final class PushFlowControlTest {
    private static final int LOW_BYTES = 64 << 10;
    private static final int LIMIT_BYTES = 1 << 20;

    private final MemoryBudget memory =
            new MemoryBudget(LIMIT_BYTES, new StateMemoryBudget(LIMIT_BYTES));
    private final PushFlowControl flow = new PushFlowControl(memory);
    private final List<String> resumed = new ArrayList<>();

    private void await(String name) {
        flow.whenCapacityAvailable(() -> resumed.add(name));
    }

    @Test
    void reachingTheLowWaterMark_resumesAllWaiters() {
        flow.onEncoded(LOW_BYTES + 2);
        await("a");
        await("b");
        flow.onSentOrDiscarded(1);
        assertThat(resumed).isEmpty();
        flow.onSentOrDiscarded(1);
        assertThat(resumed).containsExactly("a", "b");
    }

    @Test
    void nextWaiter_staysPaused_ifTheFirstWaiterRefillsTheBuffer() {
        flow.onEncoded(1);
        flow.whenCapacityAvailable(() -> flow.onEncoded(LOW_BYTES + 1));
        await("next");
        flow.onSentOrDiscarded(1);
        assertThat(resumed).isEmpty();
        flow.onSentOrDiscarded(LOW_BYTES + 1);
        assertThat(resumed).containsExactly("next");
    }

    /** A resumed waiter that finds no capacity queues itself again, which must not loop forever. */
    @Test
    void lowMemory_resumesWaitersOnlyWhenAllBytesAreSent() {
        memory.newConnectionUsage().hold(LIMIT_BYTES);
        flow.onEncoded(2);
        awaitCapacity();
        flow.onSentOrDiscarded(1);
        assertThat(resumed).isEmpty();
        flow.onSentOrDiscarded(1);
        assertThat(resumed).containsExactly("went on");
    }

    private void awaitCapacity() {
        flow.whenCapacityAvailable(() -> {
            if (flow.hasCapacity()) {
                resumed.add("went on");
            } else {
                awaitCapacity();
            }
        });
    }
}
