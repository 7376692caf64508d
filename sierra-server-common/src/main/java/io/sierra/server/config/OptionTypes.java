package io.sierra.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The value types of settings, such as integers, byte sizes, paths and addresses, each with its
 * parser and a description of the allowed values.
 */
final class OptionTypes {
    /** The keyword for a value that the server determines at startup. */
    static final String AUTO = "auto";

    static final String OFF = "off";

    /** Examples for error messages about cluster addresses. */
    static final String CLUSTER_ADDRESSES = "10.0.0.1:7000 or /ip4/10.0.0.1/tcp/7000";

    private static final Set<RawSettingValue.Form> TEXT_OR_LIST =
            Set.of(RawSettingValue.Form.TEXT, RawSettingValue.Form.LIST);

    private OptionTypes() {}

    static OptionType<String> zone() {
        return new OptionType<>(
                "a name of up to 63 letters, digits, dots, hyphens and underscores",
                text -> {
                    if (!text.matches("[\\w.-]{0,63}")) {
                        throw new IllegalArgumentException(text);
                    }
                    return text;
                });
    }

    static OptionType<Boolean> bool() {
        return new OptionType<>(
                "true or false",
                text ->
                        switch (text.toLowerCase(Locale.ROOT)) {
                            case "true", "1", "on", "yes" -> true;
                            case "false", "0", "off", "no" -> false;
                            default -> throw new IllegalArgumentException(text);
                        });
    }

    /** An integer in an inclusive range; {@code unit} may be empty. */
    static OptionType<Integer> integer(int min, int max, String unit) {
        String ofUnit = unit.isEmpty() ? "" : " of " + unit;
        return new OptionType<>(
                "a whole number" + ofUnit + ", " + min + " to " + max,
                text -> Math.toIntExact(inRange(Long.parseLong(text), min, max)));
    }

    static OptionType<Long> bytes(long min, long max) {
        return new OptionType<>(
                "a size, "
                        + ByteSize.format(min)
                        + " to "
                        + ByteSize.format(max)
                        + ", in bytes or like \"64KB\", \"256MB\", \"1GB\"",
                text -> inRange(ByteSize.parse(text), min, max));
    }

    static <E extends Enum<E>> OptionType<E> oneOf(Class<E> type) {
        return oneOf(type, constant -> constant.name().toLowerCase(Locale.ROOT));
    }

    static <E extends Enum<E>> OptionType<E> oneOf(Class<E> type, Function<E, String> name) {
        List<E> constants = List.of(type.getEnumConstants());
        return new OptionType<>(
                constants.stream().map(name).collect(Collectors.joining(", ")),
                text ->
                        constants.stream()
                                .filter(constant -> name.apply(constant).equalsIgnoreCase(text))
                                .findFirst()
                                .orElseThrow(() -> new IllegalArgumentException(text)));
    }

    static OptionType<Path> path() {
        return new OptionType<>(
                "a path",
                Set.of(RawSettingValue.Form.TEXT), // as a number, 0100 would name another directory
                text -> {
                    if (text.isEmpty()) {
                        throw new IllegalArgumentException("empty");
                    }
                    return Path.of(text);
                });
    }

    static OptionType<HostAndPort> address() {
        return new OptionType<>(
                "an address and a port like 0.0.0.0:9090 or [::1]:9090", HostAndPort::parse);
    }

    /** Returns a type that accepts a value of {@code type}, or {@value #OFF} for no value. */
    static <T> OptionType<Optional<T>> offOr(OptionType<T> type) {
        return keywordOr(OFF, type);
    }

    /** A cluster address, or empty if the server should choose. The address is parsed on use. */
    static OptionType<Optional<String>> clusterAddress() {
        return new OptionType<>(
                "an address, or \"auto\"",
                text ->
                        ClusterAddressParser.isAutomatic(text)
                                ? Optional.empty()
                                : Optional.of(text));
    }

    /** A list of cluster addresses: an array in files, comma-separated elsewhere. */
    static OptionType<List<HostAndPort>> clusterAddresses() {
        return new OptionType<>(
                "a list of addresses like " + CLUSTER_ADDRESSES,
                TEXT_OR_LIST,
                text ->
                        text.isEmpty()
                                ? List.of()
                                : Stream.of(text.split(",", -1))
                                        .map(String::strip)
                                        .map(ClusterAddressParser::parse)
                                        .toList());
    }

    /** Returns the type of an optional path. An empty string means no path. */
    static OptionType<Optional<Path>> pathOrNone() {
        OptionType<Path> path = path();
        return new OptionType<>(
                path.allowed(),
                path.forms(),
                text -> text.isEmpty() ? Optional.empty() : Optional.of(path.parse(text)));
    }

    /** Returns the type of an optional secret, never displayed. An empty string means none. */
    static OptionType<Optional<String>> secret() {
        return new OptionType<>(
                "a string",
                Set.of(RawSettingValue.Form.TEXT), // a number would lose its original spelling
                text -> text.isEmpty() ? Optional.empty() : Optional.of(text));
    }

    /** A set of words: an array in files, comma-separated elsewhere. */
    static OptionType<Set<String>> words() {
        return new OptionType<>(
                "a list of words",
                TEXT_OR_LIST,
                text ->
                        text.isEmpty()
                                ? Set.of()
                                : Stream.of(text.split(",", -1))
                                        .map(String::strip)
                                        .collect(Collectors.toUnmodifiableSet()));
    }

    /** A list of ids: an array in files, comma-separated elsewhere. */
    static OptionType<List<Integer>> ids() {
        OptionType<Integer> id = integer(0, 65_535, "");
        return new OptionType<>(
                "a list of ids, 0 to 65535",
                Set.of(
                        RawSettingValue.Form.TEXT,
                        RawSettingValue.Form.LITERAL,
                        RawSettingValue.Form.LIST),
                text ->
                        text.isEmpty()
                                ? List.of()
                                : Stream.of(text.split(",", -1)).map(id::parse).toList());
    }

    /** Returns a type that accepts a value of {@code type}, or {@value #AUTO} for no value. */
    static <T> OptionType<Optional<T>> autoOr(OptionType<T> type) {
        return keywordOr(AUTO, type);
    }

    private static <T> OptionType<Optional<T>> keywordOr(String keyword, OptionType<T> type) {
        return new OptionType<>(
                type.allowed() + ", or \"" + keyword + "\"",
                type.forms(),
                text ->
                        text.equalsIgnoreCase(keyword)
                                ? Optional.empty()
                                : Optional.of(type.parse(text)));
    }

    private static long inRange(long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(value + " is not in " + min + " to " + max);
        }
        return value;
    }
}
