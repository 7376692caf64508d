package io.sierra.server.cli.transfer;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import java.util.regex.Pattern;

/** Explains an error in JSON to its author, and not to a programmer. */
final class JsonProblem {
    /** Part of a message about Jackson's settings or its source. */
    private static final Pattern FOR_PROGRAMMERS =
            Pattern.compile("[:(]?[^:(]*(Feature|\\[Source)\\b.*", Pattern.DOTALL);

    private JsonProblem() {}

    /** Message in one line, without the position. */
    static String of(JsonProcessingException e) {
        if (e instanceof JsonEOFException) {
            return "Unexpected end of the line: each event must be on a single line (convert the"
                    + " file with jq -c .)";
        }
        return FOR_PROGRAMMERS.matcher(e.getOriginalMessage()).replaceFirst("").strip();
    }
}
