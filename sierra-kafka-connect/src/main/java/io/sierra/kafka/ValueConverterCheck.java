package io.sierra.kafka;

import java.util.Set;
import java.util.stream.Stream;

/** Rejects a Kafka Connect value converter that would garble the payloads of events. */
final class ValueConverterCheck {
    private static final String SETTING = "value.converter";
    private static final String TRANSFORMS = "transforms";
    private static final String BUILT_IN_TRANSFORMS = "org.apache.kafka.connect.transforms.";

    // Each class, and the aliases that Connect accepts for it.
    private static final Set<String> STRING_CONVERTER =
            Set.of("org.apache.kafka.connect.storage.StringConverter", "StringConverter", "String");
    private static final Set<String> JSON_CONVERTER =
            Set.of("org.apache.kafka.connect.json.JsonConverter", "JsonConverter", "Json");

    private ValueConverterCheck() {}

    static void run(SourceConfig config) {
        String converter = config.connectSetting(SETTING);
        if (converter.isEmpty()) {
            throw failure("must be set, because the worker's converter may garble the payloads");
        }
        if (mayTransformValues(config)) {
            return;
        }
        if (STRING_CONVERTER.contains(converter)) {
            throw failure("StringConverter publishes text such as [B@801a8eb instead of a payload");
        }
        if (JSON_CONVERTER.contains(converter)) {
            throw failure("JsonConverter publishes Base64 instead of a payload");
        }
    }

    /** A transformation may turn the bytes into a value that suits the converter. */
    private static boolean mayTransformValues(SourceConfig config) {
        return Stream.of(config.connectSetting(TRANSFORMS).split(",", -1))
                .filter(alias -> !alias.isBlank())
                .map(alias -> config.connectSetting(TRANSFORMS + "." + alias.trim() + ".type"))
                .anyMatch(type -> !type.startsWith(BUILT_IN_TRANSFORMS) || type.endsWith("$Value"));
    }

    private static InvalidSettingException failure(String problem) {
        return new InvalidSettingException(
                SETTING,
                "%s. Set %s=org.apache.kafka.connect.converters.ByteArrayConverter."
                        .formatted(problem, SETTING));
    }
}
