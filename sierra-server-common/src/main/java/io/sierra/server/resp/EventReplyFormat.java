package io.sierra.server.resp;

import java.util.List;
import java.util.Locale;

/**
 * The form of each event in a reply: an array of the fields that {@code FIELDS} selects, a map, or
 * a JSON object.
 *
 * @param selected the distinct fields in the order of the array; empty for the map
 */
public record EventReplyFormat(List<Field> selected, boolean isJson) {
    /** The map of all fields, which a request without {@code FIELDS} returns. */
    public static final EventReplyFormat MAP = new EventReplyFormat(List.of(), /* isJson= */ false);

    public static final EventReplyFormat JSON = new EventReplyFormat(List.of(), /* isJson= */ true);

    /** A field of an event, in the order of the map. */
    public enum Field {
        EVENT_ID,
        PARTITION_KEY,
        PARTITION_ID,
        TRANSACTION_ID,
        PARTITION_SEQUENCE,
        STREAM_VERSION,
        TIMESTAMP,
        STREAM_ID,
        EVENT_NAME,
        METADATA,
        PAYLOAD,
        ERASED;

        public String key() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public boolean isMap() {
        return selected.isEmpty();
    }

    public boolean includes(Field field) {
        return isMap() || selected.contains(field);
    }
}
