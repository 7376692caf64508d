package io.sierra.server.config;

import java.util.Set;
import java.util.function.Function;

/**
 * Parses and describes the values of an option. Every source supplies text, so a value means the
 * same in a file, in the environment and on the command line.
 *
 * @param allowed describes the allowed values, for an error message of the form "x must be ..."
 */
record OptionType<T>(String allowed, Set<RawSettingValue.Form> forms, Function<String, T> parser) {
    OptionType(String allowed, Function<String, T> parser) {
        this(allowed, Set.of(RawSettingValue.Form.TEXT, RawSettingValue.Form.LITERAL), parser);
    }

    /** Parses a value; throws {@link IllegalArgumentException} if the value is not allowed. */
    T parse(String text) {
        return parser.apply(text.strip());
    }
}
