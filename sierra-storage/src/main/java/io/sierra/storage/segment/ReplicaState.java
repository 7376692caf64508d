package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The consensus state that a replica stores apart from its log: its promised term, its
 * configuration and its commit position. A {@link FrameKind#REPLICAS} frame is written for each
 * newly promised term, and at the start of each segment for all replicated partitions.
 *
 * @param promised the promised term; the replica rejects leaders of earlier terms
 * @param configurationIndex log index of {@code configuration}; 0 if the frame has none
 * @param configuration the last committed configuration, encoded as in its log entry
 * @param watermark exclusive end of the committed sequences, or 0 if not recorded; tells recovery
 *     whether the last entries were acknowledged
 */
public record ReplicaState(
        int partitionId,
        long promised,
        long configurationIndex,
        byte[] configuration,
        long watermark) {
    private static final int FIXED_LENGTH = 2 * Integer.BYTES + 2 * Long.BYTES;

    private static final byte[] NO_CONFIGURATION = {};

    /** Returns a state with only a promised term and a watermark. */
    public static ReplicaState of(int partitionId, long promised, long watermark) {
        return new ReplicaState(partitionId, promised, 0, NO_CONFIGURATION, watermark);
    }

    /** Returns only the promise, in an encoding of the same length. */
    ReplicaState withoutLog() {
        return new ReplicaState(partitionId, promised, 0, new byte[configuration.length], 0);
    }

    private ReplicaState withWatermark(long end) {
        return new ReplicaState(partitionId, promised, configurationIndex, configuration, end);
    }

    static int lengthBytes(Collection<ReplicaState> states) {
        return Integer.BYTES
                + states.stream()
                        .mapToInt(state -> FIXED_LENGTH + state.configuration.length + Long.BYTES)
                        .sum();
    }

    static void encode(ByteBuffer buffer, Collection<ReplicaState> states) {
        buffer.putInt(states.size());
        for (ReplicaState state : states) {
            buffer.putInt(state.partitionId)
                    .putInt(state.configuration.length)
                    .putLong(state.promised)
                    .putLong(state.configurationIndex)
                    .put(state.configuration);
        }
        states.forEach(state -> buffer.putLong(state.watermark)); // older releases ignore these
    }

    static List<ReplicaState> decode(byte[] body) {
        ByteBuffer buffer = ByteBuffer.wrap(body).order(ByteOrder.LITTLE_ENDIAN);
        int count = buffer.getInt();
        List<ReplicaState> states = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int partitionId = buffer.getInt();
            byte[] configuration = new byte[buffer.getInt()];
            long promised = buffer.getLong();
            long configurationIndex = buffer.getLong();
            buffer.get(configuration);
            states.add(
                    new ReplicaState(partitionId, promised, configurationIndex, configuration, 0));
        }
        if (buffer.hasRemaining()) { // older releases wrote no watermarks
            states.replaceAll(state -> state.withWatermark(buffer.getLong()));
        }
        return states;
    }
}
