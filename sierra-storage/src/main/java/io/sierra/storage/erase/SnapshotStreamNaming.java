package io.sierra.storage.erase;

import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The link between a stream and its snapshots. The snapshots of {@code order-1} are the events of
 * {@code order-1~} under the partition key of {@code order-1}. Erasure, deletion, retention
 * policies, restore, export and import treat both streams as one.
 */
public final class SnapshotStreamNaming {
    /** Metadata field with the last stream version that a snapshot covers. */
    public static final String VERSION_FIELD = "stream_version";

    private SnapshotStreamNaming() {}

    /**
     * The metadata that the Java client stores with a snapshot.
     *
     * @param coveredVersion last stream version that the state includes
     * @param kind equal for snapshots of the same state type and state version
     */
    public record Header(long coveredVersion, String kind) {}

    /** Returns the snapshot stream of a stream, or null if its name would be too long. */
    public static @Nullable StreamId snapshotStreamOf(StreamId stream) {
        return stream.lengthBytes() < StreamId.MAX_LENGTH_BYTES
                ? StreamId.of(SnapshotStreams.of(stream.toString()))
                : null;
    }

    /** Returns the stream whose snapshots have this name, or null for any other name. */
    public static @Nullable StreamId baseStreamOf(StreamId snapshots) {
        String name = snapshots.toString();
        return SnapshotStreams.isSnapshotStream(name)
                ? StreamId.of(name.substring(0, name.length() - 1))
                : null;
    }

    /** Parses the metadata of a snapshot. Returns null if the metadata names no stream version. */
    public static @Nullable Header parseHeader(byte[] metadata) {
        Map<String, String> fields = JsonFieldReader.of(metadata);
        try {
            return new Header(
                    Long.parseLong(fields.getOrDefault(VERSION_FIELD, "")),
                    fields.get("event_version") + " " + fields.get("fields"));
        } catch (NumberFormatException _) {
            return null;
        }
    }
}
