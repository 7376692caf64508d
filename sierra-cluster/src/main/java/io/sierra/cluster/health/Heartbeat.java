package io.sierra.cluster.health;

import io.sierra.cluster.transport.MessageKinds;
import java.nio.ByteBuffer;
import java.util.BitSet;

/**
 * The message that each node sends to every other node a few times per second. Big-endian:
 *
 * <pre>
 * offset size field
 *      0    1 type        {@link MessageKinds#HEARTBEAT}
 *      1    8 lag
 *      9    1 reach       1 if the sender reaches all leaders, otherwise 0
 *     10    1 health      0 unhealthy, 1 healthy, 2 overloaded
 *     11    8 users
 *     19    2 length      of the next field
 *     21    n watched     a bitmap, with partition 0 in the lowest bit of its first byte
 *    -24   24 timestamps
 * </pre>
 *
 * <p>Receivers read the timestamps from the end, and ignore unknown fields. A new field therefore
 * belongs directly before the timestamps.
 *
 * @param lag committed entries that the sender lacks, or {@link ReplicationLagTracker#UNKNOWN}
 * @param usersVersion the sender's version of the user list; see {@link UserListTracker}
 * @param watched the partitions for which the sender's consumers wait
 */
public record Heartbeat(
        long lag,
        Reach reach,
        Health health,
        long usersVersion,
        BitSet watched,
        Timestamps timestamps) {
    private static final int TIMESTAMPS_BYTES = 3 * Long.BYTES;
    private static final int BYTES =
            1 + Long.BYTES + 1 + 1 + Long.BYTES + Short.BYTES + TIMESTAMPS_BYTES;

    /** The partition leaders that the sender reaches. */
    public enum Reach {
        SOME_LEADERS,
        ALL_LEADERS
    }

    public enum Health {
        UNHEALTHY,
        HEALTHY,
        OVERLOADED
    }

    /**
     * The input of the {@link ClockSkewEstimator}.
     *
     * @param sentNanos the sender's monotonic clock
     * @param echoedNanos the receiver's monotonic clock, extrapolated from its last heartbeat
     * @param clockMillis the sender's wall clock, in milliseconds since the Unix epoch
     */
    public record Timestamps(long sentNanos, long echoedNanos, long clockMillis) {}

    public byte[] encode() {
        byte[] bitmap = watched.toByteArray();
        return ByteBuffer.allocate(BYTES + bitmap.length)
                .put(MessageKinds.HEARTBEAT)
                .putLong(lag)
                .put((byte) (reach == Reach.ALL_LEADERS ? 1 : 0))
                .put((byte) (health == Health.OVERLOADED ? 2 : health == Health.HEALTHY ? 1 : 0))
                .putLong(usersVersion)
                .putShort((short) bitmap.length)
                .put(bitmap)
                .putLong(timestamps.sentNanos)
                .putLong(timestamps.echoedNanos)
                .putLong(timestamps.clockMillis)
                .array();
    }

    public static Heartbeat decode(byte[] message) {
        ByteBuffer in = ByteBuffer.wrap(message).position(1);
        ByteBuffer end = in.slice(message.length - TIMESTAMPS_BYTES, TIMESTAMPS_BYTES);
        Timestamps timestamps = new Timestamps(end.getLong(), end.getLong(), end.getLong());
        return new Heartbeat(
                in.getLong(),
                reachOf(in.get()),
                healthOf(in.get()),
                in.getLong(),
                readBitmap(in),
                timestamps);
    }

    private static BitSet readBitmap(ByteBuffer in) {
        byte[] bitmap = new byte[in.getShort()];
        in.get(bitmap);
        return BitSet.valueOf(bitmap);
    }

    private static Reach reachOf(byte code) {
        return code == 1 ? Reach.ALL_LEADERS : Reach.SOME_LEADERS;
    }

    private static Health healthOf(byte code) {
        return switch (code) {
            case 1 -> Health.HEALTHY;
            case 2 -> Health.OVERLOADED;
            default -> Health.UNHEALTHY;
        };
    }
}
