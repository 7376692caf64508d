package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.groups.Group;
import io.sierra.server.internal.PollerRegistry.MemberKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The token of {@code EFEED GROUP}, which acknowledges a page. Its text is the unpadded, URL-safe
 * Base64 encoding of:
 *
 * <pre>
 * u8    version (0x41, unlike that of any resume token)
 * u32   scope
 * u128  member id
 * u64   group generation
 * u64   cursor
 * for each partition of the member: u16 id, u64 next sequence, u32 parking epoch
 * u32   CRC32C of the preceding bytes
 * </pre>
 *
 * @param scope identifies the group, the consumer and the filter; see {@link #scopeOf}
 * @param member the membership that delivered the page. No membership survives a restore
 * @param cursor the number of events that this member has delivered, including the page
 * @param checkpoints the positions after the page, for a member that replaces this member
 */
record GroupToken(
        int scope, UUID member, long generation, long cursor, List<Checkpoint> checkpoints) {
    private static final byte VERSION = 0x41;
    private static final int HEADER_BYTES = 1 + Integer.BYTES + 4 * Long.BYTES;
    private static final int CHECKPOINT_BYTES = Character.BYTES + Long.BYTES + Integer.BYTES;
    private static final String MALFORMED = "is truncated, altered or not from EFEED GROUP";

    /** A position, and the low bits of the parking epoch in which it was reached. */
    record Checkpoint(int partitionId, long next, int round) {}

    static int scopeOf(MemberKey key, int filterHash) {
        byte[] text = (filterHash + "\n" + key.consumer() + "\n" + key.group()).getBytes(UTF_8);
        return checksumOf(text, text.length);
    }

    /** Returns the positions that no reset of the group and no parking has invalidated. */
    Map<Integer, Long> positionsIn(Group group) {
        Map<Integer, Long> positions = new HashMap<>();
        for (Checkpoint checkpoint : checkpoints) {
            int id = checkpoint.partitionId();
            if (generation == group.generation()
                    && id < group.partitions().size()
                    && checkpoint.round() == (int) group.partitions().get(id).aside().round()) {
                positions.put(id, checkpoint.next());
            }
        }
        return positions;
    }

    String encode() {
        ByteBuffer out =
                ByteBuffer.allocate(
                        HEADER_BYTES + CHECKPOINT_BYTES * checkpoints.size() + Integer.BYTES);
        out.put(VERSION).putInt(scope);
        out.putLong(member.getMostSignificantBits()).putLong(member.getLeastSignificantBits());
        out.putLong(generation).putLong(cursor);
        for (Checkpoint each : checkpoints) {
            out.putChar((char) each.partitionId()).putLong(each.next()).putInt(each.round());
        }
        out.putInt(checksumOf(out.array(), out.position()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(out.array());
    }

    /**
     * Parses the ASCII text of a token.
     *
     * @throws IllegalArgumentException with a message that completes "the token …"
     */
    static GroupToken decode(byte[] text) {
        ByteBuffer in;
        try {
            in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(MALFORMED, e);
        }
        int length = in.limit() - Integer.BYTES;
        if (length < HEADER_BYTES
                || (length - HEADER_BYTES) % CHECKPOINT_BYTES != 0
                || in.getInt(length) != checksumOf(in.array(), length)
                || in.get() != VERSION) {
            throw new IllegalArgumentException(MALFORMED);
        }
        int scope = in.getInt();
        UUID member = new UUID(in.getLong(), in.getLong());
        long generation = in.getLong();
        long cursor = in.getLong();
        List<Checkpoint> checkpoints = new ArrayList<>();
        while (in.position() < length) {
            checkpoints.add(new Checkpoint(in.getChar(), in.getLong(), in.getInt()));
        }
        return new GroupToken(scope, member, generation, cursor, checkpoints);
    }

    private static int checksumOf(byte[] bytes, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }
}
