package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.storage.read.OffHeapBytes;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TransportFrameTest {
    private static final int LARGE_BYTES = StreamedMessage.THRESHOLD_BYTES + 1;

    private final List<byte[]> frames = new ArrayList<>();
    private final PeerFrameWriter writer =
            new PeerFrameWriter((array, length) -> frames.add(Arrays.copyOf(array, length)));

    private final List<byte[]> messages = new ArrayList<>();
    private final List<String> hellos = new ArrayList<>();
    private final List<OffHeapBytes> largeMessages = new ArrayList<>();
    private final ReceiveBufferLimiter buffers = new ReceiveBufferLimiter(LARGE_BYTES / 2);
    private final PeerFrameReader reader =
            new PeerFrameReader(
                    new PeerFrameReader.Handler() {
                        @Override
                        public void onHandshake(int number, int heard, byte[] hello) {
                            hellos.add(number + " " + heard + " " + hello.length);
                        }

                        @Override
                        public void onHandshakeAcknowledged(int number) {
                            hellos.add("heard " + number);
                        }

                        @Override
                        public void onMessage(byte[] message) {
                            messages.add(message);
                        }

                        @Override
                        public void onLargeMessage(OffHeapBytes message) {
                            largeMessages.add(message);
                        }
                    },
                    buffers);

    @Test
    void messagesOfAllSizes_roundTrip() {
        List<byte[]> sent = new ArrayList<>();
        for (int length :
                List.of(0, 1, 1_000, PeerFrameWriter.MAX_LENGTH, 7, 1_000_000, 40_000, 40_000, 3)) {
            sent.add(random(length));
        }
        sent.forEach(writer::message);
        writer.flush();

        assertThat(frames).allMatch(this::read);
        assertThat(messages).containsExactlyElementsOf(sent);
        assertThat(frames).allMatch(frame -> frame.length <= PeerFrameWriter.MAX_LENGTH);
    }

    @Test
    void smallMessages_shareAFrame() {
        for (int i = 0; i < 100; i++) {
            writer.message(random(100));
        }
        writer.flush();
        writer.flush();

        assertThat(frames).hasSize(1);
    }

    @Test
    void handshakeFrames_roundTrip() {
        writer.hello(3, 2, random(100_000));
        writer.heard(7);

        assertThat(frames).allMatch(this::read);
        assertThat(hellos).containsExactly("3 2 100000", "heard 7");
    }

    @Test
    void corruptFrame_isRejected() {
        writer.message(random(100));
        writer.flush();
        byte[] frame = frames.getFirst();
        for (int i = 0; i < frame.length; i++) {
            frame[i] ^= 1;
            assertThat(read(frame)).isFalse();
            frame[i] ^= 1;
        }
        assertThat(read(new byte[3])).isFalse();
        assertThat(messages).isEmpty();
        assertThat(read(frame)).isTrue();
    }

    @Test
    void lostFragments_dropOnlyTheAffectedMessages() {
        writer.message(random(200_000));
        int next = frames.size();
        byte[] second = random(200_000);
        writer.message(second);

        // Drop frames from the middle of one message to the middle of the next; they must not mix.
        frames.subList(2, next + 2).clear();
        writer.message(second);
        assertThat(frames).allMatch(this::read);

        assertThat(messages).containsExactly(second);
    }

    @Test
    void streamedMessage_arrivesOutsideTheHeap_althoughItExceedsTheLimit() throws IOException {
        byte[] whole = random(LARGE_BYTES);
        writer.stream(
                StreamedMessage.of(
                        List.of(
                                StoredBytes.of(Arrays.copyOf(whole, 100)),
                                StoredBytes.of(new byte[0]),
                                StoredBytes.of(Arrays.copyOfRange(whole, 100, whole.length)))),
                _ -> null);

        assertThat(frames).allMatch(this::read);

        assertThat(largeMessages).hasSize(1);
        try (OffHeapBytes message = largeMessages.getFirst()) {
            assertThat(message.toArray()).isEqualTo(whole);
        }
    }

    @Test
    void withoutReceiveBuffers_onlyLargeMessagesAreDropped_untilOneIsClosed() {
        writer.message(random(LARGE_BYTES));
        writer.message(random(LARGE_BYTES));
        writer.message(random(200_000));
        assertThat(frames).allMatch(this::read);
        assertThat(largeMessages).hasSize(1);
        assertThat(messages).hasSize(1);

        largeMessages.getFirst().close();
        assertThat(frames).allMatch(this::read);

        assertThat(largeMessages).hasSize(2);
        largeMessages.getLast().close();
    }

    @Test
    void withdrawnMessage_freesItsReceiveBufferOnceOtherMessagesFollow() {
        StoredBytes start = StoredBytes.of(random(200_000));
        assertThatIOException()
                .isThrownBy(() ->
                        writer.stream(
                                StreamedMessage.lazy(LARGE_BYTES, part -> part == 0 ? start : null),
                                _ -> null));
        assertThat(frames).allMatch(this::read);
        assertThat(hasReceiveBuffer()).isFalse();

        for (int i = 0; i < 2; i++) {
            writer.message(random(10));
            writer.flush();
            assertThat(read(frames.getLast())).isTrue();
        }

        assertThat(messages).hasSize(2);
        assertThat(hasReceiveBuffer()).isTrue();
    }

    @Test
    void close_freesTheIncompleteMessageOfAFrozenNode() {
        writer.message(random(LARGE_BYTES));
        assertThat(read(frames.getFirst())).isTrue();

        reader.close();

        assertThat(read(frames.getFirst())).isTrue();
        assertThat(hasReceiveBuffer()).isTrue();
    }

    @Test
    void smallMessages_overtakeAStreamedMessage() throws IOException {
        Queue<byte[]> waiting =
                new ArrayDeque<>(List.of(random(10), random(30_000), random(30_000)));
        writer.stream(
                StreamedMessage.of(List.of(StoredBytes.of(random(LARGE_BYTES)))),
                maxBytes ->
                        !waiting.isEmpty() && waiting.element().length <= maxBytes
                                ? waiting.remove()
                                : null);

        assertThat(frames.subList(0, 4)).allMatch(this::read);
        assertThat(messages).hasSize(3);

        assertThat(frames.subList(4, frames.size())).allMatch(this::read);
        try (OffHeapBytes message = largeMessages.getFirst()) {
            assertThat(message.toArray()).isEqualTo(random(LARGE_BYTES));
        }
    }

    private boolean hasReceiveBuffer() {
        try (OffHeapBytes buffer = buffers.tryAllocate(1)) {
            return buffer != null;
        }
    }

    private boolean read(byte[] frame) {
        return reader.read(frame, 0, frame.length);
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }
}
