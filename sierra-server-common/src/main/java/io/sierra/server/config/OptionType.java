package io.sierra.server.config;

import java.util.Set;

/**
 * Parses and describes the values of an option. Every source supplies text, so a value means the
 * same in a file, in the environment and on the command line.
 */
interface OptionType<T> {

    /** Parses a value; throws {@link IllegalArgumentException} if the value is not allowed. */
    T parse(String text);

    Set<RawSettingValue.Form> forms();

    /** Describes the allowed values, for an error message of the form "x must be ...". */
    String allowed();
}
