package io.sierra.tools.exports;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Replaces the escapes of unpaired UTF-16 surrogates, which strict JSON parsers reject. */
final class UnpairedSurrogateReplacer {
    private static final String HIGH = "\\\\u[dD][89abAB]\\p{XDigit}{2}";
    private static final String LOW = "\\\\u[dD][c-fC-F]\\p{XDigit}{2}";
    private static final String BACKSLASH = "\\\\\\\\";
    private static final String REPLACEMENT = "\\ufffd";

    /** Also matches pairs and escaped backslashes, so that no match starts inside them. */
    private static final Pattern ESCAPE =
            Pattern.compile(
                    BACKSLASH + "|" + HIGH + LOW + "|(?<unpaired>" + HIGH + "|" + LOW + ")");

    private UnpairedSurrogateReplacer() {}

    /** Returns the JSON with U+FFFD in place of each unpaired surrogate. */
    static String replaceIn(String json) {
        return ESCAPE.matcher(json)
                .replaceAll(escape ->
                        Matcher.quoteReplacement(
                                escape.group("unpaired") == null ? escape.group() : REPLACEMENT));
    }
}
