package io.sierra.storage.read;

import java.nio.ByteBuffer;

/**
 * A zero-copy view of a stored event, valid only during the call that receives it. Variable-length
 * fields are copied straight to the caller's buffer; large values can be retained and copied later.
 */
public interface EventView {
    long eventIdMostSignificantBits();

    long eventIdLeastSignificantBits();

    long partitionKeyMostSignificantBits();

    long partitionKeyLeastSignificantBits();

    int partitionId();

    long transactionIdMostSignificantBits();

    long transactionIdLeastSignificantBits();

    /** Returns the event's zero-based, gapless position in its partition. */
    long partitionSequence();

    /** Returns the event's zero-based, gapless position in its stream. */
    long streamVersion();

    /**
     * Returns the event's timestamp in nanoseconds since the Unix epoch. The fraction of a
     * millisecond only orders events, and is non-zero only if the server assigned the time.
     */
    long timestampNanos();

    int streamIdLengthBytes();

    int nameLengthBytes();

    /**
     * Returns true if the event is erased. Its metadata and payload are then empty, and its name is
     * {@link io.sierra.storage.erase.Tombstone#ERASED_NAME}.
     */
    default boolean isErased() {
        return false;
    }

    /** Returns the event's original name, even if the event {@link #isErased}. */
    default byte[] storedName() {
        return EventFieldCopier.nameOf(this);
    }

    int metadataLengthBytes();

    int payloadLengthBytes();

    /** Copies the UTF-8 stream id to {@code target}, which must have enough space. */
    void copyStreamId(ByteBuffer target);

    default void copyStreamId(byte[] target, int offset) {
        copyStreamId(ByteBuffer.wrap(target, offset, streamIdLengthBytes()).slice());
    }

    /** Copies the UTF-8 event name to {@code target}, which must have enough space. */
    void copyName(ByteBuffer target);

    default void copyName(byte[] target, int offset) {
        copyName(ByteBuffer.wrap(target, offset, nameLengthBytes()).slice());
    }

    /** Copies the metadata to {@code target}, which must have enough space. */
    void copyMetadata(ByteBuffer target);

    default void copyMetadata(byte[] target, int offset) {
        copyMetadata(ByteBuffer.wrap(target, offset, metadataLengthBytes()).slice());
    }

    /** Copies the payload to {@code target}, which must have enough space. */
    void copyPayload(ByteBuffer target);

    default void copyPayload(byte[] target, int offset) {
        copyPayload(ByteBuffer.wrap(target, offset, payloadLengthBytes()).slice());
    }

    /** Returns the metadata in a form that outlives this view. The caller must close it. */
    default StoredBytes keepMetadata() {
        return StoredBytes.of(EventFieldCopier.metadataOf(this));
    }

    /** Returns the payload in a form that outlives this view. The caller must close it. */
    default StoredBytes keepPayload() {
        return StoredBytes.of(EventFieldCopier.payloadOf(this));
    }
}
