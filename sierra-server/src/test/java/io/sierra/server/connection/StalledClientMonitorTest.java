package io.sierra.server.connection;

import static io.sierra.server.connection.StalledClientMonitor.STALL_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.sierra.server.state.StateMemoryBudget;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class StalledClientMonitorTest {
    private static final long LIMIT_BYTES = 8 << 20;

    private final MemoryBudget memory =
            new MemoryBudget(LIMIT_BYTES, new StateMemoryBudget(LIMIT_BYTES));
    private final EmbeddedChannel channel = new EmbeddedChannel();

    @BeforeEach
    void freezeTime() {
        channel.freezeTime();
    }

    @Test
    void stalledClient_keepsItsMemory_untilARequestIsRejected() {
        FakeClient client = new FakeClient(LIMIT_BYTES / 2);
        pass(10 * STALL_SECONDS);
        assertThat(client.bytesBlockedOnClient()).isPositive();

        rejectRequest();
        pass(1);

        assertThat(client.bytesBlockedOnClient()).isZero();
    }

    @Test
    void slowClient_keepsItsMemory() {
        FakeClient client = new FakeClient(LIMIT_BYTES);
        for (int i = 0; i < 10; i++) {
            pass(STALL_SECONDS - 1);
            client.transferredBytes += 16 << 10;
        }

        assertThat(client.bytesBlockedOnClient()).isPositive();
    }

    @Test
    void stalledClients_keepAnEighthOfTheBudget() {
        FakeClient first = new FakeClient(LIMIT_BYTES / 8);
        FakeClient second = new FakeClient(LIMIT_BYTES / 8);
        rejectRequest();

        pass(10 * STALL_SECONDS);

        assertThat(first.bytesBlockedOnClient() + second.bytesBlockedOnClient())
                .isEqualTo(LIMIT_BYTES / 8);
    }

    private void rejectRequest() {
        assertThat(memory.newConnectionUsage().tryReserve(LIMIT_BYTES, LIMIT_BYTES)).isFalse();
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
    }

    private final class FakeClient implements StalledClientMonitor.Client {
        private final MemoryBudget.ConnectionUsage usage = memory.newConnectionUsage();
        private long awaitedBytes;
        private long transferredBytes;

        FakeClient(long awaitedBytes) {
            this.awaitedBytes = awaitedBytes;
            usage.hold(awaitedBytes);
            new StalledClientMonitor(this, memory, channel::eventLoop).watch();
        }

        @Override
        public long bytesBlockedOnClient() {
            return awaitedBytes;
        }

        @Override
        public long transferredBytes() {
            return transferredBytes;
        }

        @Override
        public void reclaimMemory() {
            awaitedBytes = 0;
            usage.hold(0);
        }

        @Override
        public void resume() {}
    }
}
