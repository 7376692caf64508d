package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import java.util.regex.Pattern;

/** Rewrites Jackson's parse errors for the author of the file. */
final class JsonErrorFormatter {
    /** Matches the tail of a message that mentions Jackson's features or input source. */
    private static final Pattern JACKSON_DETAILS =
            Pattern.compile("[:(]?[^:(]*(Feature|\\[Source)\\b.*", Pattern.DOTALL);

    private JsonErrorFormatter() {}

    /** Returns a one-line message without the error's location. */
    static String of(JsonProcessingException e) {
        if (e instanceof JsonEOFException) {
            return "Unexpected end of the line: each event must be on a single line (convert the"
                    + " file with jq -c .)";
        }
        return JACKSON_DETAILS.matcher(e.getOriginalMessage()).replaceFirst("").strip();
    }
}
