package io.sierra.tools.format;

import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The fields of a line of an import file. */
enum ImportField {
    STREAM,
    NAME,
    TIMESTAMP,
    PAYLOAD,
    METADATA,
    PAYLOAD_BASE64,
    METADATA_BASE64,
    EVENT_ID,
    PARTITION_KEY,
    STREAM_VERSION,
    PARTITION_ID,
    PARTITION_SEQUENCE,
    ERASED,
    DEADLINE,
    DUE,
    AFTER_EVENT_ID,
    /** Stands for every other column. */
    UNKNOWN;

    private static final Map<String, ImportField> BY_NAME =
            Stream.of(values()).collect(Collectors.toMap(ImportField::toString, field -> field));

    private final String text = name().toLowerCase(Locale.ROOT);

    static ImportField named(String name) {
        return BY_NAME.getOrDefault(name, UNKNOWN);
    }

    /** Returns the field that this one fills: the payload for {@code payload_base64}. */
    ImportField target() {
        return switch (this) {
            case PAYLOAD_BASE64 -> PAYLOAD;
            case METADATA_BASE64 -> METADATA;
            default -> this;
        };
    }

    @Override
    public String toString() {
        return text;
    }
}
