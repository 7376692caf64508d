package io.sierra.storage.segment;

/**
 * Field offsets of an event within a frame body, where events are stored without padding. See
 * docs/internals/file-format.md#events for the meaning of the fields.
 */
final class EventLayout {
    static final int EVENT_ID_OFFSET = 0;
    static final int STREAM_VERSION_OFFSET = EVENT_ID_OFFSET + 2 * Long.BYTES;
    static final int TIMESTAMP_OFFSET = STREAM_VERSION_OFFSET + Long.BYTES;
    static final int PAYLOAD_LENGTH_OFFSET = TIMESTAMP_OFFSET + Long.BYTES;
    static final int METADATA_LENGTH_OFFSET = PAYLOAD_LENGTH_OFFSET + Integer.BYTES;
    static final int STREAM_ID_LENGTH_OFFSET = METADATA_LENGTH_OFFSET + Integer.BYTES;
    static final int NAME_LENGTH_OFFSET = STREAM_ID_LENGTH_OFFSET + 1;
    static final int FLAGS_OFFSET = NAME_LENGTH_OFFSET + 1;
    static final int FIXED_LENGTH = FLAGS_OFFSET + Short.BYTES;

    /** Flag of an event whose metadata and payload are erased. */
    static final short ERASED = 1;

    /** Flags of an expired event in a frame with live events: erased, and hidden from readers. */
    static final short EXPIRED = ERASED | 2;

    private EventLayout() {}
}
