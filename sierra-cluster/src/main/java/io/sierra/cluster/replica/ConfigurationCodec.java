package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.VoterConfiguration;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Encodes the body of a CONFIG log entry. This is an on-disk format and must never change. */
public final class ConfigurationCodec {
    private static final VoterConfiguration EMPTY = new VoterConfiguration(List.of(), 0);
    private static final int MEMBER_LENGTH = Integer.BYTES + Long.BYTES;

    private ConfigurationCodec() {}

    static byte[] encode(VoterConfiguration configuration) {
        List<Member> voters = configuration.voters();
        ByteBuffer bytes =
                ByteBuffer.allocate(2 * Integer.BYTES + voters.size() * MEMBER_LENGTH)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(configuration.serveFrom())
                        .putInt(voters.size());
        voters.forEach(voter -> bytes.putInt(voter.node()).putLong(voter.incarnation()));
        return bytes.array();
    }

    /** Decodes a configuration; an empty buffer yields one without voters. */
    public static VoterConfiguration decode(ByteBuffer bytes) {
        if (!bytes.hasRemaining()) {
            return EMPTY;
        }
        ByteBuffer source = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        int serveFrom = source.getInt();
        int count = source.getInt();
        List<Member> voters = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int node = source.getInt();
            voters.add(new Member(node, source.getLong()));
        }
        return new VoterConfiguration(voters, serveFrom);
    }
}
