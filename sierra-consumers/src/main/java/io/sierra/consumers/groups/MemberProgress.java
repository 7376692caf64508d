package io.sierra.consumers.groups;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;

/**
 * What only the node of some members knows about them, because a group stores its checkpoints
 * seconds later, and never stores the events in flight. The sequences are those of the partition in
 * the {@link Question}.
 *
 * @param checkpoint the owner has acknowledged the events before this sequence; 0 on other nodes
 * @param inFlightEnd the exclusive end of the events that are being handled, apart from retries; 0
 *     if none
 * @param holdsStream true if a member holds the stream, or has one of its retries in flight
 * @param hasAcknowledged true if a member has acknowledged any event, which ends a filter's trial
 * @param isBehind true if the members' backlog is old; see {@link BacklogAgeChecker}
 */
record MemberProgress(
        long checkpoint,
        long inFlightEnd,
        boolean holdsStream,
        boolean hasAcknowledged,
        boolean isBehind) {
    static final MemberProgress NONE = new MemberProgress(0, 0, false, false, false);

    private static final int EXPECTED_BYTES = 64;

    /** Asks for the progress of a group's members, with regard to one stream. */
    record Question(String group, long generation, int partitionId, String stream) {
        byte[] encode() {
            return new MessageWriter(EXPECTED_BYTES)
                    .writeString(group)
                    .writeVarLong(generation)
                    .writeVarLong(partitionId)
                    .writeString(stream)
                    .toBytes();
        }

        static Question decode(byte[] message) {
            MessageReader in = new MessageReader(message);
            return new Question(
                    in.readString(), in.readVarLong(), in.readVarInt(), in.readString());
        }
    }

    /** Returns the progress of the members of both. */
    MemberProgress and(MemberProgress other) {
        return new MemberProgress(
                Math.max(checkpoint, other.checkpoint),
                Math.max(inFlightEnd, other.inFlightEnd),
                holdsStream || other.holdsStream,
                hasAcknowledged || other.hasAcknowledged,
                isBehind || other.isBehind);
    }

    byte[] encode() {
        return new MessageWriter(EXPECTED_BYTES)
                .writeVarLong(checkpoint)
                .writeVarLong(inFlightEnd)
                .writeTypeCode(holdsStream ? 1 : 0)
                .writeTypeCode(hasAcknowledged ? 1 : 0)
                .writeTypeCode(isBehind ? 1 : 0)
                .toBytes();
    }

    static MemberProgress decode(byte[] message) {
        MessageReader in = new MessageReader(message);
        return new MemberProgress(
                in.readVarLong(),
                in.readVarLong(),
                /* holdsStream= */ in.readTypeCode() != 0,
                /* hasAcknowledged= */ in.readTypeCode() != 0,
                /* isBehind= */ in.readTypeCode() != 0);
    }
}
