package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * State that a replica has to remember besides its log. A frame of kind {@link FrameKind#REPLICAS}
 * holds it: a new one for each promise, and one at the beginning of each segment for all partitions
 * of the bucket that have any.
 *
 * @param promised term; the replica takes part in no earlier one
 * @param configurationIndex log index of {@code configuration}; 0 if the frame has none
 * @param configuration the last one that was confirmed, as its entry holds it
 * @param watermark exclusive end of the sequences that were confirmed by then; 0 if the frame has
 *     none. Without it a start would not know whether the last entries were acknowledged
 */
public record ReplicaState(
        int partitionId,
        long promised,
        long configurationIndex,
        byte[] configuration,
        long watermark) {
    private static final int FIXED_LENGTH = 2 * Integer.BYTES + 2 * Long.BYTES;

    private static final byte[] NOTHING = {};

    /** State with a promise and a watermark only. */
    public static ReplicaState of(int partitionId, long promised, long watermark) {
        return new ReplicaState(partitionId, promised, 0, NOTHING, watermark);
    }

    private ReplicaState confirmedUpTo(long end) {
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
        states.forEach(state -> buffer.putLong(state.watermark)); // old versions do not look here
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
        if (buffer.hasRemaining()) { // old versions have written nothing more
            states.replaceAll(state -> state.confirmedUpTo(buffer.getLong()));
        }
        return states;
    }

    /**
     * @deprecated Use the canonical constructor, with a watermark of 0.
     */
    @Deprecated
    public ReplicaState(
            int partitionId, long promised, long configurationIndex, byte[] configuration) {
        this(partitionId, promised, configurationIndex, configuration, /* watermark= */ 0);
    }

    /**
     * @deprecated Use the canonical constructor.
     */
    @Deprecated
    public static ReplicaState promise(int partitionId, long promised) {
        return new ReplicaState(partitionId, promised, 0, NOTHING, /* watermark= */ 0);
    }
}
