package io.sierra.server.config;

import java.nio.file.InvalidPathException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The parsed values of all options, and the validation errors found so far. */
final class ParsedOptionValues {
    private final Map<String, RawSettingValue> raw;
    private final List<String> problems;
    private final Map<ConfigOption<?>, Object> parsed = new HashMap<>();

    /** Parses the options set in {@code raw}, adding one line per error to {@code problems}. */
    ParsedOptionValues(Map<String, RawSettingValue> raw, List<String> problems) {
        this.raw = raw;
        this.problems = problems;
        ConfigOptions.ALL.values().forEach(this::parse);
    }

    private <T> void parse(ConfigOption<T> option) {
        // An invalid value keeps the default, so that validation can continue and find more errors.
        parsed.put(option, option.defaultValue());
        RawSettingValue value = raw.get(option.key());
        if (value == null) {
            return;
        }
        OptionType<T> type = option.type();
        if (!type.forms().contains(value.form())) {
            String quotes = value.form() == RawSettingValue.Form.LITERAL ? " in quotes" : "";
            problem(option, "must be " + type.allowed() + quotes);
            return;
        }
        try {
            parsed.put(option, type.parse(value.text()));
        } catch (InvalidPathException e) {
            String encoding = System.getProperty("sun.jnu.encoding");
            problem(
                    option,
                    "is not a valid path in the file name encoding "
                            + encoding
                            + ": "
                            + e.getReason());
        } catch (IllegalArgumentException e) {
            // The exception's message is not needed: listing the allowed values explains the error.
            problem(
                    option,
                    "must be "
                            + type.allowed()
                            + UnusualCharacterHints.hintFor("the value", value.text()));
        }
    }

    /** Returns true if the option was set explicitly, even to its default. */
    boolean isSet(ConfigOption<?> option) {
        return raw.containsKey(option.key());
    }

    /** Returns true if the option was set, but not by a key of the configuration file. */
    boolean isSetOutsideFile(ConfigOption<?> option) {
        RawSettingValue value = raw.get(option.key());
        return value != null && !value.isFromFile();
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // parse() stored a value of the option's type
    <T> T get(ConfigOption<T> option) {
        return (T) parsed.get(option);
    }

    /** Returns the value as written, or the default. */
    String textOf(ConfigOption<?> option) {
        RawSettingValue value = raw.get(option.key());
        return value == null ? option.defaultText() : value.text();
    }

    /** Records an error for an option. The message is prefixed with the key, value and origin. */
    void problem(ConfigOption<?> option, String text) {
        problems.add(describe(option) + ": " + text);
    }

    /** Formats an option as {@code key = value (origin)}. */
    String describe(ConfigOption<?> option) {
        RawSettingValue value =
                raw.getOrDefault(
                        option.key(), new RawSettingValue(option.defaultText(), "default"));
        String shown = option.isSecret() ? "(hidden)" : value.text();
        return option.key() + " = " + shown + " (" + value.origin() + ")";
    }

    boolean hasProblems() {
        return !problems.isEmpty();
    }
}
