package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.id.StreamId;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A request to another node that reads no events. It travels in the same kind of message as a
 * {@link ReadRequest}, so the codes of the two must differ, and it gets a {@link ReadResponse}.
 */
sealed interface ControlRequest {
    int ERASURE_PROGRESS = 10;
    int MAKE_VISIBLE = 15;
    int AGED_END = 20;
    int CLOCK_JUMP = 27;
    int GROUP_QUESTION = 40;

    /**
     * Requests a node's erasure progress for one stream, or for all streams if the id is null.
     *
     * @param ends by partition id, the exclusive ends that the node must have reached
     */
    record ErasureProgress(SortedMap<Integer, Long> ends, @Nullable StreamId streamId)
            implements ControlRequest {}

    /** Asks a node to make a partition visible to its readers up to an exclusive end. */
    record MakeVisible(int partitionId, long end) implements ControlRequest {}

    /** Requests the end of the sequences that a node has stored for an age, by its own clock. */
    record AgedEnd(int partitionId, long ageMillis) implements ControlRequest {}

    /** Requests a node's unconfirmed clock jump in milliseconds; 0 if there is none. */
    record ClockJump() implements ControlRequest {}

    /** Carries a question to a node's consumer groups. Needs protocol 15. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record GroupQuestion(byte[] question) implements ControlRequest {}

    static boolean isControlRequestCode(int code) {
        return switch (code) {
            case ERASURE_PROGRESS, MAKE_VISIBLE, AGED_END, CLOCK_JUMP, GROUP_QUESTION -> true;
            default -> false;
        };
    }

    default void write(MessageWriter out) {
        switch (this) {
            case ErasureProgress(var ends, var streamId) -> {
                out.writeTypeCode(ERASURE_PROGRESS)
                        .writeBytes(streamId == null ? new byte[0] : streamId.utf8());
                out.writeList(
                        ends.entrySet(),
                        end -> out.writeVarLong(end.getKey()).writeVarLong(end.getValue()));
            }
            case MakeVisible(int partitionId, long end) ->
                    out.writeTypeCode(MAKE_VISIBLE).writeVarLong(partitionId).writeVarLong(end);
            case AgedEnd(int partitionId, long ageMillis) ->
                    out.writeTypeCode(AGED_END).writeVarLong(partitionId).writeVarLong(ageMillis);
            case ClockJump _ -> out.writeTypeCode(CLOCK_JUMP);
            case GroupQuestion(var question) ->
                    out.writeTypeCode(GROUP_QUESTION).writeBytes(question);
        }
    }

    /** Decodes a request; throws a {@link RuntimeException} if it is malformed or unknown. */
    static ControlRequest read(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case ERASURE_PROGRESS -> {
                byte[] streamId = in.readBytes();
                SortedMap<Integer, Long> ends = new TreeMap<>();
                for (int left = in.readCount(); left > 0; left--) {
                    ends.put(in.readVarInt(), in.readVarLong());
                }
                yield new ErasureProgress(
                        ends, streamId.length == 0 ? null : StreamId.ofUtf8(streamId));
            }
            case MAKE_VISIBLE -> new MakeVisible(in.readVarInt(), in.readVarLong());
            case AGED_END -> new AgedEnd(in.readVarInt(), in.readVarLong());
            case CLOCK_JUMP -> new ClockJump();
            case GROUP_QUESTION -> new GroupQuestion(in.readBytes());
            default -> throw MessageReader.unknownCodeError("request", code);
        };
    }
}
