package io.sierra.server.config;

import java.nio.file.InvalidPathException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Values of the options that were set, and the problems with them. */
final class OptionValues {
    private final Map<String, RawValue> raw;
    private final List<String> problems;
    private final Map<Option<?>, Object> parsed = new HashMap<>();

    /**
     * Reads the values of all options.
     *
     * @param raw by key; options that were not set are absent
     * @param problems receives what is wrong, one line each
     */
    OptionValues(Map<String, RawValue> raw, List<String> problems) {
        this.raw = raw;
        this.problems = problems;
        Options.ALL.values().forEach(this::parse);
    }

    private <T> void parse(Option<T> option) {
        // The default also replaces a wrong value, so that the other problems are found as well.
        parsed.put(option, option.defaultValue());
        RawValue value = raw.get(option.key());
        if (value == null) {
            return;
        }
        ValueType<T> type = option.type();
        if (!type.forms().contains(value.form())) {
            String quotes = value.form() == RawValue.Form.LITERAL ? " in quotes" : "";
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
            // The allowed values make clear what is wrong with the text.
            problem(
                    option,
                    "must be "
                            + type.allowed()
                            + UnusualCharacters.hintFor("the value", value.text()));
        }
    }

    /** Whether somebody has written a value, even if it is the default. */
    boolean isSet(Option<?> option) {
        return raw.containsKey(option.key());
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // parse() has put the value of the option's type
    <T> T get(Option<T> option) {
        return (T) parsed.get(option);
    }

    /** The value as it was written, or the default. */
    String textOf(Option<?> option) {
        RawValue value = raw.get(option.key());
        return value == null ? option.defaultText() : value.text();
    }

    /** Reports a problem with an option's value; the text follows key, value and origin. */
    void problem(Option<?> option, String text) {
        problems.add(describe(option) + ": " + text);
    }

    /** Describes an option by its value and the value's origin. */
    String describe(Option<?> option) {
        RawValue value =
                raw.getOrDefault(option.key(), new RawValue(option.defaultText(), "default"));
        String shown = option.isSecret() ? "(hidden)" : value.text();
        return option.key() + " = " + shown + " (" + value.origin() + ")";
    }

    boolean hasProblems() {
        return !problems.isEmpty();
    }
}
