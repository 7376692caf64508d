package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.read.OffHeapBytes;
import io.sierra.storage.read.StoredBytes;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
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

    @Test
    void streamedAndSmallMessages_doNotDisplaceEachOther() {
        byte[] heartbeat = new byte[10];
        StreamedMessage large = StreamedMessage.lazy(Integer.MAX_VALUE, _ -> null);

        assertThat(outbox.offer(heartbeat)).isTrue();
        for (long queued = 0;
                queued < PeerOutbox.MAX_STREAMED_BYTES;
                queued += large.lengthBytes()) {
            assertThat(outbox.offer(large)).isTrue();
        }
        assertThat(outbox.offer(large)).isFalse();
        assertThat(outbox.offer(heartbeat)).isTrue();

        assertThat(outbox.pollUpTo(9)).isNull();
        assertThat(outbox.pollUpTo(10)).isSameAs(heartbeat);
        assertThat(outbox.pollStreamed()).isSameAs(large);
        assertThat(outbox.poll()).isSameAs(heartbeat);
        assertThat(outbox.offer(large)).isTrue();
    }

    @Test
    void close_closesQueuedAndLaterStreamedMessages() {
        AtomicInteger freed = new AtomicInteger();
        List<StoredBytes> queued = List.of(new OffHeapBytes(1, freed::incrementAndGet));
        List<StoredBytes> later = List.of(new OffHeapBytes(1, freed::incrementAndGet));
        assertThat(outbox.offer(StreamedMessage.of(queued))).isTrue();

        outbox.close();

        assertThat(outbox.offer(StreamedMessage.of(later))).isFalse();
        assertThat(freed).hasValue(2);
    }
}
