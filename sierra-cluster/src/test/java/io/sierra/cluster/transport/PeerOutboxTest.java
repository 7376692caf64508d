package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PeerOutboxTest {
    private static final int TOO_LONG = (int) PeerOutbox.MAX_BYTES + 1;

    private final PeerOutbox outbox = new PeerOutbox();

    @Test
    void offer_whenFull_isRejectedUntilDrained() {
        byte[] half = new byte[(int) PeerOutbox.MAX_BYTES / 2 - 100];
        assertThat(outbox.offer(half)).isTrue();
        assertThat(outbox.offer(half)).isTrue();
        assertThat(outbox.offer(half)).isFalse();

        assertThat(outbox.poll()).isSameAs(half);
        assertThat(outbox.offer(half)).isTrue();
    }

    @Test
    void offer_oversizedMessage_isAcceptedOnlyWhenEmpty() {
        byte[] tooLong = new byte[TOO_LONG];
        assertThat(outbox.offer(tooLong)).isTrue();
        assertThat(outbox.offer(new byte[0])).isFalse();

        assertThat(outbox.poll()).isSameAs(tooLong);
        assertThat(outbox.offer(new byte[0])).isTrue();
        assertThat(outbox.offer(tooLong)).isFalse();
    }
}
