package io.sierra.protocol.id;

/**
 * Defines snapshot streams: the snapshots of {@code order-1} are the events of {@code order-1~}.
 */
public final class SnapshotStreams {
    public static final String SUFFIX = "~";

    /** The name of the snapshots that the Java client stores. */
    public static final String EVENT_NAME = "Snapshot";

    private SnapshotStreams() {}

    /** Returns the id of a stream's snapshot stream, which may exceed the length limit. */
    public static String of(String stream) {
        return stream + SUFFIX;
    }

    public static boolean isSnapshotStream(String stream) {
        return stream.length() > SUFFIX.length() && stream.endsWith(SUFFIX);
    }

    /**
     * Returns true for a snapshot. Any other event in a snapshot stream suggests that an
     * application uses the suffix by accident, so readers that skip such an event report it.
     */
    public static boolean isSnapshot(String stream, String eventName) {
        return isSnapshotStream(stream) && eventName.equals(EVENT_NAME);
    }
}
