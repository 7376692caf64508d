package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.segment.EncodedEntry;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Pins the wire format of the first release with clusters, which rolling upgrades rely on. */
final class MessageCodecTest {
    private static final TermIndex POINT = new TermIndex(1025, 300);
    private static final ReplicationMessage.Round ROUND = new ReplicationMessage.Round(5, 6);

    /** Each encoding is: type, partition 7, incarnations 1 and 2, term, and the message fields. */
    private static Stream<Arguments> messages() {
        return Stream.of(
                Arguments.of(
                        new ReplicationMessage.Probe(1026, true),
                        "650700000001000000000000000200000000000000020400000000000001"),
                Arguments.of(
                        new ReplicationMessage.ProbeOk(1026, 1027, POINT, false),
                        "6607000000010000000000000002000000000000000204000000000000"
                                + "030400000000000001040000000000002c0100000000000000"),
                Arguments.of(
                        new ReplicationMessage.Prepare(1026),
                        "6707000000010000000000000002000000000000000204000000000000"),
                Arguments.of(
                        new ReplicationMessage.Promise(1026, 1027, POINT),
                        "6807000000010000000000000002000000000000000204000000000000"
                                + "030400000000000001040000000000002c01000000000000"),
                Arguments.of(
                        new ReplicationMessage.Fetch(1026, 8),
                        "6907000000010000000000000002000000000000000204000000000000"
                                + "0800000000000000"),
                Arguments.of(
                        new ReplicationMessage.Fetched(1026, POINT, List.of(), true),
                        "6a07000000010000000000000002000000000000000204000000000000"
                                + "01040000000000002c010000000000000100000000"),
                Arguments.of(
                        new ReplicationMessage.Append(1026, ROUND, POINT, List.of(), 9),
                        "6b07000000010000000000000002000000000000000204000000000000"
                                + "0500000000000000060000000000000001040000000000002c01000000000000"
                                + "090000000000000000000000"),
                Arguments.of(
                        new ReplicationMessage.Ack(1026, ROUND, 1027, true, 10, 11),
                        "6c07000000010000000000000002000000000000000204000000000000"
                            + "050000000000000006000000000000000304000000000000010a00000000000000"
                            + "0b00000000000000"),
                Arguments.of(
                        new ReplicationMessage.Campaign(1026),
                        "6d07000000010000000000000002000000000000000204000000000000"));
    }

    private static String encode(ReplicationMessage message) {
        MessageCodec.Envelope envelope = new MessageCodec.Envelope(7, 1, 2, message);
        ByteBuffer bytes = MessageCodec.buffer(MessageCodec.lengthOf(envelope));
        MessageCodec.write(envelope, bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        return HexFormat.of().formatHex(bytes.array());
    }

    private static ReplicationMessage decode(String hex) {
        ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(hex));
        MessageCodec.Envelope envelope = MessageCodec.read(bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        assertThat(envelope).isEqualTo(new MessageCodec.Envelope(7, 1, 2, envelope.message()));
        return envelope.message();
    }

    @ParameterizedTest
    @MethodSource("messages")
    void message_matchesGoldenBytes(ReplicationMessage message, String hex) {
        assertThat(encode(message)).isEqualTo(hex);
        assertThat(decode(hex)).isEqualTo(message);
    }

    /** An entry is sent as its on-disk frame, which has its own format version. */
    @Test
    void entries_areEncodedAsLengthPrefixedFrames() {
        String length = "68000000";
        String frame = "00".repeat(8) + "46524d45" + length + "0200" + "0700" + "00".repeat(84);
        ReplicationMessage message =
                new ReplicationMessage.Fetched(
                        1026,
                        POINT,
                        List.of(
                                new ReplicatedEntry(
                                        new EncodedEntry(HexFormat.of().parseHex(frame)))),
                        /* last= */ true);
        String hex = encode(message);
        assertThat(hex).endsWith("01" + "01000000" + length + frame);
        assertThat(encode(decode(hex))).isEqualTo(hex);
    }
}
