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
    private static final Hello HELLO =
            new Hello(
                    7,
                    CLUSTER,
                    /* isEmpty= */ false,
                    new Hello.Layout(32, 1 << 20),
                    new Wanted(5, 3),
                    new ClusterSize(4, 3, 2),
                    new Resize(6, 5),
                    1_000,
                    new Hello.Room(100, 400, true),
                    "a:1",
                    "b:2",
                    "c:3",
                    "1.2.3",
                    new Protocol(9, 4),
                    new Hello.Knowledge(Set.of("old", "new"), Set.of("old", "new"), Set.of("new")));

    @Test
    void encodeAndDecode_roundTrip() throws IOException {
        assertThat(Hello.decode(HELLO.encode())).isEqualTo(HELLO);
    }

    @Test
    void decode_protocol4_hasNoProposalsAndNoTlsAddress() throws IOException {
        byte[] bytes = HELLO.encode();
        int laterBytes = 2 * Short.BYTES + "new".length() + "c:3".length();

        Hello hello = Hello.decode(Arrays.copyOf(bytes, bytes.length - laterBytes));

        assertThat(hello.room().isFull()).isTrue();
        assertThat(hello.knowledge().agreed()).containsExactlyInAnyOrder("old", "new");
        assertThat(hello.tlsAddress()).isEmpty();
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

    @Test
    void decode_protocol1_usesItsCountsAsTheClusterSize() throws IOException {
        Hello hello = Hello.decode(ofFirstVersion(CLUSTER));
        assertThat(hello.wanted()).isEqualTo(new Wanted(3, 2));
        assertThat(hello.size()).isEqualTo(new ClusterSize(1, 3, 2));
        assertThat(hello.room().isScarce()).isFalse();
        assertThat(hello.resize()).isEqualTo(Resize.NONE);
        assertThat(hello.protocol()).isEqualTo(new Protocol(1, 1));
        assertThat(hello.knowledge()).isEqualTo(Hello.Knowledge.UNREPORTED);

        Hello alone = Hello.decode(ofFirstVersion(new UUID(0, 0)));
        assertThat(alone.clusterId()).isNull();
        assertThat(alone.size()).isEqualTo(ClusterSize.NONE);
    }

    @Test
    void diskSpace_isScarceAbove85PercentUsage() {
        assertThat(new Hello.Room(150, 1_000).isScarce()).isFalse();
        assertThat(new Hello.Room(149, 1_000).isScarce()).isTrue();
        assertThat(new Hello.Room(0, 0).isScarce()).isFalse();
    }
}
