package io.sierra.storage.io;

/**
 * Field offsets of an event within a frame body, where events are stored without padding. See
 * docs/reference/file-format.md#events for the meaning of the fields.
 */
public final class EventLayout {
    public static final int EVENT_ID_OFFSET = 0;
    public static final int STREAM_VERSION_OFFSET = EVENT_ID_OFFSET + 2 * Long.BYTES;
    public static final int TIMESTAMP_OFFSET = STREAM_VERSION_OFFSET + Long.BYTES;
    public static final int PAYLOAD_LENGTH_OFFSET = TIMESTAMP_OFFSET + Long.BYTES;
    public static final int METADATA_LENGTH_OFFSET = PAYLOAD_LENGTH_OFFSET + Integer.BYTES;
    public static final int STREAM_ID_LENGTH_OFFSET = METADATA_LENGTH_OFFSET + Integer.BYTES;
    public static final int NAME_LENGTH_OFFSET = STREAM_ID_LENGTH_OFFSET + 1;
    public static final int FLAGS_OFFSET = NAME_LENGTH_OFFSET + 1;
    public static final int FIXED_LENGTH = FLAGS_OFFSET + Short.BYTES;

    /** Flag of an event whose metadata and payload are erased. */
    public static final short ERASED = 1;

    /** Flags of an expired event in a frame with live events: erased, and hidden from readers. */
    public static final short EXPIRED = ERASED | 2;

    private EventLayout() {}
}
