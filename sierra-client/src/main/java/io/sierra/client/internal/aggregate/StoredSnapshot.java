package io.sierra.client.internal.aggregate;

import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An aggregate snapshot as it is stored: an event with the serialized state, and the metadata that
 * tells whether a command handler can use it.
 *
 * @param streamVersion the version of the last event that the state includes
 * @param erasedVersion see {@link AggregateState#erasedVersion}
 * @param version the snapshot version that the application declared
 * @param fields a hash of the state's fields and the event versions; null from an older client
 */
record StoredSnapshot(
        Recorded<RawEvent> event,
        long streamVersion,
        long erasedVersion,
        int version,
        @Nullable String fields) {
    static final String STREAM_VERSION = "stream_version";
    static final String ERASED_VERSION = "erased_version";
    static final String FIELDS = "fields";

    /** The state class of a handler without upcasts, which thus succeeds no other handler. */
    static final String ORIGIN = "origin";

    /** Returns null if the event is erased or is not the snapshot of a command handler. */
    static @Nullable StoredSnapshot of(Recorded<RawEvent> event) {
        if (FoldSnapshot.of(event) != null) {
            return null;
        }
        Map<String, String> metadata = event.metadata().entries();
        String erased = metadata.get(ERASED_VERSION);
        try {
            return new StoredSnapshot(
                    event,
                    Long.parseLong(metadata.getOrDefault(STREAM_VERSION, "")),
                    erased == null ? AggregateState.UNCHECKED : Long.parseLong(erased),
                    Integer.parseInt(metadata.getOrDefault(MetadataJsonCodec.EVENT_VERSION, "")),
                    metadata.get(FIELDS));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** Returns a text that is the same for all snapshots that can replace each other. */
    String kind() {
        return version + " " + fields;
    }

    /** Returns true if the snapshots are of two handlers whose states have the same fields. */
    boolean isOfOtherHandlerThan(StoredSnapshot other) {
        String origin = event.metadata().entries().get(ORIGIN);
        String otherOrigin = other.event.metadata().entries().get(ORIGIN);
        return Objects.equals(fields, other.fields)
                && origin != null
                && otherOrigin != null
                && !origin.equals(otherOrigin);
    }

    byte[] payload() {
        return event.event().payload();
    }
}
