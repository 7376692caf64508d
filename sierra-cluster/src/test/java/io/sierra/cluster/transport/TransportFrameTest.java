package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TransportFrameTest {
    private final List<byte[]> frames = new ArrayList<>();
    private final PeerFrameWriter writer =
            new PeerFrameWriter((array, length) -> frames.add(Arrays.copyOf(array, length)));

    private final List<byte[]> messages = new ArrayList<>();
    private final List<String> hellos = new ArrayList<>();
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
                    });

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

    private boolean read(byte[] frame) {
        return reader.read(frame, 0, frame.length);
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }
}
