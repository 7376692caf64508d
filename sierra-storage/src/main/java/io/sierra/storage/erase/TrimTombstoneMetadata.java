package io.sierra.storage.erase;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Optional fields of a {@code StreamTrimmed} or {@code PrefixExpired} tombstone. They do not affect
 * which events expire. Tombstones written by 0.2.0 have none of them.
 *
 * @param latestMillis latest timestamp among the events that this tombstone and its predecessors
 *     removed, or {@link #UNKNOWN}
 * @param previousNumber version in {@code $erased} of the newest predecessor: a tombstone for the
 *     same stream or prefix that was committed when this one was created. -1 if there was none
 * @param isByAge whether a {@code DAYS} retention policy issued this stream tombstone
 * @param eventsEnd for a prefix tombstone, whose range can be longer: the sequence after its last
 *     event outside the {@link DisposableStreams}, 0 if it has none, or {@link #UNKNOWN}
 * @param lastSequenceByName for a stream tombstone: the last sequence of each original event name
 *     in its range. Empty if that is not recorded
 */
public record TrimTombstoneMetadata(
        long latestMillis,
        long previousNumber,
        boolean isByAge,
        long eventsEnd,
        Map<String, Long> lastSequenceByName) {
    /** Value of {@link #latestMillis} and {@link #eventsEnd} if they are not recorded. */
    public static final long UNKNOWN = -1;

    public static final TrimTombstoneMetadata NONE =
            new TrimTombstoneMetadata(UNKNOWN, -1, /* isByAge= */ false);

    private static final String LATEST = "latest_time";
    private static final String PREVIOUS = "previous";
    private static final String BY_AGE = "by_age";
    private static final String EVENTS_END = "events_end";
    private static final String NAMES = "names";

    public TrimTombstoneMetadata {
        lastSequenceByName = Map.copyOf(lastSequenceByName);
    }

    public TrimTombstoneMetadata(
            long latestMillis, long previousNumber, boolean isByAge, long eventsEnd) {
        this(latestMillis, previousNumber, isByAge, eventsEnd, Map.of());
    }

    public TrimTombstoneMetadata(long latestMillis, long previousNumber, boolean isByAge) {
        this(latestMillis, previousNumber, isByAge, /* eventsEnd= */ UNKNOWN);
    }

    /** Reads the fields from the payload of a tombstone. */
    public static TrimTombstoneMetadata parse(byte[] payload) {
        Map<String, String> fields = JsonFieldReader.of(payload);
        try {
            Map<String, Long> names = new HashMap<>();
            if (fields.containsKey(NAMES)) {
                JsonFieldReader.ofMember(payload, NAMES)
                        .forEach((name, last) -> names.put(name, Long.parseLong(last)));
            }
            return new TrimTombstoneMetadata(
                    Long.parseLong(fields.getOrDefault(LATEST, "-1")),
                    Long.parseLong(fields.getOrDefault(PREVIOUS, "-1")),
                    Boolean.parseBoolean(fields.get(BY_AGE)),
                    Long.parseLong(fields.getOrDefault(EVENTS_END, "-1")),
                    names);
        } catch (NumberFormatException _) {
            return NONE;
        }
    }

    /** Adds the fields that have a value to the payload of a tombstone. */
    public void write(JsonGenerator json) throws IOException {
        if (latestMillis != UNKNOWN) {
            json.writeNumberField(LATEST, latestMillis);
        }
        if (previousNumber >= 0) {
            json.writeNumberField(PREVIOUS, previousNumber);
        }
        if (isByAge) {
            json.writeBooleanField(BY_AGE, true);
        }
        if (eventsEnd != UNKNOWN) {
            json.writeNumberField(EVENTS_END, eventsEnd);
        }
        if (!lastSequenceByName.isEmpty()) {
            json.writeObjectFieldStart(NAMES);
            for (Map.Entry<String, Long> name : new TreeMap<>(lastSequenceByName).entrySet()) {
                json.writeNumberField(name.getKey(), name.getValue());
            }
            json.writeEndObject();
        }
    }
}
