package io.sierra.client.internal.history;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.EventHash;
import java.util.UUID;

/**
 * A consumer's position in a partition or stream, plus the hash of an event (the <em>anchor</em>)
 * that reveals whether the store was since restored or replaced.
 *
 * <p>The anchor is normally the event just before the position. It is an earlier event if that one
 * was unreadable or an older client advanced the position, and it may be the event at the position
 * if that event was received but not yet handled.
 *
 * @param position the first sequence or version that has not been passed
 * @param anchor the sequence or version of the hashed event; -1 if there is none
 * @param hash the anchor's {@link EventHash}
 */
public record AnchoredCheckpoint(long position, long anchor, int hash) {
    public static final AnchoredCheckpoint START = at(0);

    /** Returns a checkpoint without an anchor. */
    public static AnchoredCheckpoint at(long position) {
        return new AnchoredCheckpoint(position, /* anchor= */ -1, EventHash.UNKNOWN);
    }

    /** Returns the checkpoint after an event in its partition. */
    public static AnchoredCheckpoint after(StoredEvent event) {
        return START.advance(event.sequence() + 1, hashOf(event.id(), event.timestampMillis()));
    }

    /** Returns the checkpoint after an event in its stream. */
    public static AnchoredCheckpoint afterVersion(long version, UUID id) {
        return START.advance(version + 1, hashInStream(id));
    }

    static int hashOf(UUID id, long millis) {
        return EventHash.of(id.getMostSignificantBits(), id.getLeastSignificantBits(), millis);
    }

    /** Omits the time, so that a writer can hash the events that it appends. */
    static int hashInStream(UUID id) {
        return hashOf(id, /* millis= */ 0);
    }

    /** Moves to a position, and keeps the anchor if the preceding event's hash is unknown. */
    public AnchoredCheckpoint advance(long newPosition, int precedingHash) {
        return precedingHash == EventHash.UNKNOWN
                ? withPosition(newPosition)
                : new AnchoredCheckpoint(newPosition, newPosition - 1, precedingHash);
    }

    public AnchoredCheckpoint withPosition(long newPosition) {
        return new AnchoredCheckpoint(newPosition, anchor, hash);
    }

    /** Combines the later position with the later anchor. */
    public AnchoredCheckpoint max(AnchoredCheckpoint other) {
        return (anchor >= other.anchor ? this : other)
                .withPosition(Math.max(position, other.position));
    }

    /** Returns true if the anchor covers all events before the position. */
    public boolean isAnchored() {
        return anchor >= position - 1;
    }

    /** Returns the hash of the event just before the position, if it is the anchor. */
    public int precedingHash() {
        return anchor == position - 1 ? hash : EventHash.UNKNOWN;
    }

    /**
     * Parses the format of {@link #toString}.
     *
     * @throws NumberFormatException if the text is malformed
     */
    public static AnchoredCheckpoint parse(String text) {
        String[] fields = text.split(":", -1);
        if (fields.length != 3) {
            return at(Long.parseLong(text));
        }
        return new AnchoredCheckpoint(
                Long.parseLong(fields[0]),
                Long.parseLong(fields[1]),
                Integer.parseUnsignedInt(fields[2], 16));
    }

    /** Returns the stored format: {@code 17:16:9f6b507b}, or {@code 17} without an anchor. */
    @Override
    public String toString() {
        return anchor < 0
                ? Long.toString(position)
                : position + ":" + anchor + ":" + Integer.toHexString(hash);
    }
}
