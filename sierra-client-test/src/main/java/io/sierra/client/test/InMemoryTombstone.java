package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKey;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A deletion record (tombstone) in the in-memory test store: the event that records the deletion,
 * and the inclusive range of versions that it erases or trims in a stream.
 */
record InMemoryTombstone(
        String stream, long firstVersion, long lastVersion, InMemoryEvent tombstone) {
    static final String STREAM = "$erased";
    static final String EVENT_NAME = "StreamErased";
    static final String TRIM_NAME = "StreamTrimmed";

    private static final int MAX_NAMES = 16;
    private static final int MAX_NAMED_EVENTS = 1_000;

    /** System streams, which cannot be erased. */
    static final Set<String> SYSTEM_STREAMS = Set.of(STREAM, "$users");

    /** The name that readers see for an erased event. */
    static final String ERASED_NAME = "$erased";

    /** Returns the payload of a tombstone that erases {@code first} through {@code last}. */
    static byte[] payload(
            InMemoryEvent first, InMemoryEvent last, long fromVersion, long endSequence) {
        return text(
                        first.stream(),
                        first.key(),
                        first.version(),
                        last.version(),
                        first.sequence(),
                        last.sequence(),
                        optional("from_version", first.version() == 0 ? -1 : fromVersion)
                                + optional("end_sequence", endSequence))
                .getBytes(UTF_8);
    }

    /** Returns the payload of an erasure up to {@code +} that found no events. */
    static byte[] emptyPayload(
            String stream, PartitionKey key, long endVersion, long fromVersion, long watermark) {
        String fields = optional("from_version", fromVersion) + optional("end_sequence", watermark);
        return text(stream, key, endVersion, endVersion - 1, watermark, watermark - 1, fields)
                .getBytes(UTF_8);
    }

    /**
     * Returns the payload of a tombstone that trims a stream.
     *
     * @param events the removed events; may be empty
     * @param endVersion the version after the removed events
     * @param fields the result of {@link #trimFields}
     */
    static byte[] trimPayload(
            String stream,
            PartitionKey key,
            List<InMemoryEvent> events,
            long endVersion,
            long watermark,
            String fields) {
        String payload =
                text(
                        stream,
                        key,
                        endVersion - events.size(),
                        endVersion - 1,
                        events.isEmpty() ? watermark : events.get(0).sequence(),
                        events.isEmpty() ? watermark - 1 : events.get(events.size() - 1).sequence(),
                        fields + namesOf(events));
        return payload.replaceFirst("}$", ",\"deliver\":true}").getBytes(UTF_8);
    }

    /** Returns the field with the last sequence of each event name, as for a small trim. */
    private static String namesOf(List<InMemoryEvent> events) {
        Map<String, Long> names = new TreeMap<>();
        events.forEach(event -> names.put(event.originalName(), event.sequence()));
        if (names.isEmpty() || names.size() > MAX_NAMES || events.size() > MAX_NAMED_EVENTS) {
            return "";
        }
        return names.entrySet().stream()
                .map(name -> "\"" + escaped(name.getKey()) + "\":" + name.getValue())
                .collect(Collectors.joining(",", ",\"names\":{", "}"));
    }

    private static String escaped(String text) {
        return text.replace("\\", "\\\\").replace("\"", "\\\"");
    }

    /** The fields that only a trim has, in the server's order. A negative number is omitted. */
    static String trimFields(boolean isAll, long snapshotsEnd, long latestMillis, long previous) {
        return ",\"all\":"
                + isAll
                + optional("snapshots_end", snapshotsEnd)
                + optional("latest_time", latestMillis)
                + optional("previous", previous);
    }

    private static String optional(String name, long value) {
        return value < 0 ? "" : ",\"" + name + "\":" + value;
    }

    private static String text(
            String stream,
            PartitionKey key,
            long firstVersion,
            long lastVersion,
            long firstSequence,
            long lastSequence,
            String more) {
        return """
        {"stream":"%s","partition_key":"%s","first_version":%d,"last_version":%d,\
        "first_sequence":%d,"last_sequence":%d%s,"user":"default"}\
        """
                .formatted(
                        escaped(stream),
                        key,
                        firstVersion,
                        lastVersion,
                        firstSequence,
                        lastSequence,
                        more);
    }
}
