package io.sierra.cluster.transport;

import static io.sierra.cluster.transport.SendBufferEstimator.BURST_BYTES;
import static io.sierra.cluster.transport.SendBufferEstimator.COOLDOWN_NANOS;
import static io.sierra.cluster.transport.SendBufferEstimator.MAX_SILENCE_NANOS;
import static io.sierra.cluster.transport.SendBufferEstimator.MAX_UNHEARD_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SendBufferEstimatorTest {
    private static final int SHORT = 100;

    private final SendBufferEstimator buffer = new SendBufferEstimator(0);
    private long now = 2 * COOLDOWN_NANOS;

    @Test
    void canWriteNow_responsivePeer_allowsSmallWrites() {
        assertThat(buffer.canWriteNow(SHORT, now)).isFalse();
        buffer.onHeard(now);

        assertThat(buffer.canWriteNow(SHORT, now)).isTrue();
        assertThat(buffer.canWriteNow(MAX_UNHEARD_BYTES + 1, now)).isFalse();
    }

    @Test
    void canWriteNow_withUnresponsivePeer_returnsFalse() {
        buffer.onHeard(now);

        assertThat(buffer.canWriteNow(SHORT, now + MAX_SILENCE_NANOS)).isFalse();
    }

    @Test
    void canWriteNow_afterWriteLimit_isFalseUntilPeerResponds() {
        buffer.onHeard(now);
        int part = MAX_UNHEARD_BYTES / 16;
        for (int written = 0; written < MAX_UNHEARD_BYTES; written += part) {
            assertThat(buffer.canWriteNow(part, now)).isTrue();
            buffer.onWritten(part, now);
        }
        assertThat(buffer.canWriteNow(SHORT, now)).isFalse();

        buffer.onHeard(now);
        assertThat(buffer.canWriteNow(SHORT, now)).isTrue();
    }

    @Test
    void canWriteNow_afterBurst_isFalseUntilCooldownEnds() {
        buffer.onWritten(BURST_BYTES + 1, now);
        buffer.onHeard(now); // may respond to an earlier message
        assertThat(buffer.canWriteNow(SHORT, now)).isFalse();

        now += COOLDOWN_NANOS + 1;
        buffer.onHeard(now);
        assertThat(buffer.canWriteNow(SHORT, now)).isTrue();
    }
}
