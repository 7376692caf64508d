package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Set;

/**
 * An order to erase events, which is an event itself.
 *
 * @param stream whose events are erased
 * @param firstVersion inclusive
 * @param lastVersion inclusive
 */
record MemoryErasure(String stream, long firstVersion, long lastVersion, MemoryEvent order) {
    static final String STREAM = "$erased";
    static final String EVENT_NAME = "StreamErased";

    /** Streams that nobody can erase. */
    static final Set<String> OWN_STREAMS = Set.of(STREAM, "$users");

    /** Name that readers see in the place of an erased event's own one. */
    static final String ERASED_NAME = "$erased";

    /** Text of the order to erase the events between two of a stream. */
    static byte[] payload(MemoryEvent first, MemoryEvent last) {
        String stream = first.stream().replace("\\", "\\\\").replace("\"", "\\\"");
        String text =
                """
                {"stream":"%s","partition_key":"%s","first_version":%d,"last_version":%d,\
                "first_sequence":%d,"last_sequence":%d,"user":"default"}\
                """
                        .formatted(
                                stream,
                                first.key(),
                                first.version(),
                                last.version(),
                                first.sequence(),
                                last.sequence());
        return text.getBytes(UTF_8);
    }
}
