package io.sierra.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class HelloMessageTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Handshake HELLO =
            new Handshake(
                    7,
                    CLUSTER,
                    /* isEmpty= */ false,
                    new Handshake.Layout(32, 1 << 20),
                    new Wanted(5, 3),
                    new ClusterSize(4, 3, 2),
                    new ResizeRequest(6, 5),
                    1_000,
                    new Handshake.Room(100, 400, true),
                    "a:1",
                    "b:2",
                    "c:3",
                    "1.2.3",
                    new ProtocolVersionRange(9, 4),
                    new Handshake.Knowledge(Set.of("old", "new"), Set.of("old", "new")));

    @Test
    void encodeAndDecode_roundTrip() throws IOException {
        assertThat(Handshake.decode(HELLO.encode())).isEqualTo(HELLO);
    }

    @Test
    void decode_protocol4_hasNoTlsAddress() throws IOException {
        byte[] bytes = HELLO.encode();
        int laterBytes = 2 * Short.BYTES + "c:3".length();

        Handshake hello = Handshake.decode(Arrays.copyOf(bytes, bytes.length - laterBytes));

        assertThat(hello.room().isFull()).isTrue();
        assertThat(hello.knowledge().needed()).containsExactlyInAnyOrder("old", "new");
        assertThat(hello.tlsAddress()).isEmpty();
    }

    @Test
    void handshakeWithProposedFeatures_isReadUpToItsTrailer() throws IOException {
        byte[] own = HELLO.encode();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.write(own, 0, own.length - 2 * Short.BYTES - "c:3".length());
            out.writeUTF("new");
            out.writeUTF("c:3");
            out.writeBytes("{}");
        }

        assertThat(Handshake.decode(bytes.toByteArray())).isEqualTo(HELLO);
        assertThat(Handshake.trailerOf(bytes.toByteArray())).asString().isEqualTo("{}");
    }

    /** Encodes a handshake as protocol version 1 did. */
    private static byte[] ofFirstVersion(UUID cluster) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeLong(7);
            out.writeLong(cluster.getMostSignificantBits());
            out.writeLong(cluster.getLeastSignificantBits());
            out.writeBoolean(false);
            out.writeInt(3);
            out.writeInt(2);
            out.writeInt(32);
            out.writeLong(1 << 20);
            out.writeLong(1_000);
            out.writeLong(100);
            out.writeUTF("a:1");
            out.writeUTF("b:2");
            out.writeUTF("1.2.3");
        }
        return bytes.toByteArray();
    }

    @Test
    void encode_startsWithProtocol1Layout_usingTheAgreedCounts() throws IOException {
        byte[] first = ofFirstVersion(CLUSTER);
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(HELLO.encode()))) {
            assertThat(in.readNBytes(first.length)).isEqualTo(first);
        }
    }

    /** The rejection of such a node must name its version. */
    @Test
    void decode_handshakeThatEndsAfterTheResize_hasVersionAndProtocol() throws IOException {
        int countsToResizeBytes = 4 * Integer.BYTES + 3 * Long.BYTES;
        int length = ofFirstVersion(CLUSTER).length + countsToResizeBytes;

        Handshake hello = Handshake.decode(Arrays.copyOf(HELLO.encode(), length));

        assertThat(hello.version()).isEqualTo(HELLO.version());
        assertThat(hello.protocol()).isEqualTo(HELLO.protocol());
    }

    @Test
    void diskSpace_isScarceAbove85PercentUsage() {
        assertThat(new Handshake.Room(150, 1_000, /* isFull= */ false).isLow()).isFalse();
        assertThat(new Handshake.Room(149, 1_000, /* isFull= */ false).isLow()).isTrue();
        assertThat(new Handshake.Room(0, 0, /* isFull= */ false).isLow()).isFalse();
    }
}
