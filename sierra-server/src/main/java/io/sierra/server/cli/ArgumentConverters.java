package io.sierra.server.cli;

import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

/**
 * Registers the picocli converters for command-line values such as numbers, paths and UUIDs. Enum
 * values may have any letter case, and error messages name no Java type.
 */
final class ArgumentConverters {
    private ArgumentConverters() {}

    static void register(CommandLine root) {
        root.setCaseInsensitiveEnumValuesAllowed(true);
        String integer = "a whole number up to " + Integer.MAX_VALUE;
        register(root, int.class, Integer::valueOf, integer);
        register(root, Integer.class, Integer::valueOf, integer);
        register(root, long.class, Long::valueOf, "a whole number");
        register(root, Long.class, Long::valueOf, "a whole number");
        register(root, Double.class, Double::valueOf, "a number");
        register(root, UUID.class, UUID::fromString, "a UUID");
        register(root, Path.class, Path::of, "a path");
        register(
                root,
                ZoneId.class,
                ArgumentConverters::zone,
                "a zone such as UTC or Europe/Berlin");
    }

    private static <T> void register(
            CommandLine root, Class<T> type, Function<String, T> parser, String expected) {
        root.registerConverter(
                type,
                text -> {
                    try {
                        return parser.apply(text);
                    } catch (IllegalArgumentException | DateTimeException _) {
                        throw new TypeConversionException(
                                "'%s' must be %s".formatted(text, expected));
                    }
                });
    }

    private static ZoneId zone(String text) {
        return ZoneId.of(
                ZoneId.getAvailableZoneIds().stream()
                        .filter(text::equalsIgnoreCase)
                        .findFirst()
                        .orElse(text.toUpperCase(Locale.ROOT)));
    }
}
