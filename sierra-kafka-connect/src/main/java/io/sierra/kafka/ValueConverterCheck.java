package io.sierra.kafka;

import java.util.Set;

/**
 * Detects that the connector is configured with a Kafka Connect value converter that would not
 * publish an event's payload bytes unchanged.
 */
final class ValueConverterCheck {
    private static final String SETTING = "value.converter";
    private static final String TRANSFORMS = "transforms";

    /** The class, and the aliases that Connect accepts for it. */
    private static final Set<String> STRING_CONVERTER =
            Set.of("org.apache.kafka.connect.storage.StringConverter", "StringConverter", "String");

    private static final String REMEDY =
            "To publish payloads unchanged, set"
                    + " value.converter=org.apache.kafka.connect.converters.ByteArrayConverter.";
    private static final String GARBLED =
            "StringConverter publishes text such as [B@801a8eb instead of the payload. " + REMEDY;

    private ValueConverterCheck() {}

    static void validate(SourceConfig config) {
        if (garblesPayloads(config)) {
            throw new InvalidSettingException(SETTING, GARBLED);
        }
    }

    /** Also covers an existing connector, which Connect does not validate after an upgrade. */
    static void warn(SourceConfig config, WarningSink warnings) {
        if (garblesPayloads(config)) {
            warnings.warn(SETTING + ": " + GARBLED);
        } else if (config.connectSetting(SETTING).isEmpty()) {
            warnings.warn(
                    "value.converter is not set, so the worker's converter applies. JsonConverter"
                            + " publishes Base64, and "
                            + GARBLED);
        }
    }

    /** A transformation may turn the bytes into text. */
    private static boolean garblesPayloads(SourceConfig config) {
        return STRING_CONVERTER.contains(config.connectSetting(SETTING))
                && config.connectSetting(TRANSFORMS).isEmpty();
    }
}
