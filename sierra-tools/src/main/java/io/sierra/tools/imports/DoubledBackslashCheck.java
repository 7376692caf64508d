package io.sierra.tools.imports;

import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.EventLineReader;
import io.sierra.tools.format.ExportedStreamGroups;
import org.jspecify.annotations.Nullable;

/**
 * Detects JSON that PostgreSQL's {@code \copy} has escaped once more. Such text is often still
 * valid JSON, but has no single backslash. Naming the format with {@code --format} ends the check.
 */
final class DoubledBackslashCheck {
    static final String PROBLEM =
            "all backslashes in the input are doubled, which may have altered its text: "
                    + EventLineReader.COPY_HINT
                    + "; if the input is correct, add --format jsonl";

    private boolean isCleared;
    private ImportFileReader.@Nullable Location first;

    DoubledBackslashCheck(ImportOptions options) {
        isCleared = options.format() != null;
    }

    /** Takes the line that was just read. */
    void add(EventLine event, ChunkedBuffer text, ImportFileReader file) {
        if (!isCleared
                && !event.isExported()
                && !file.isCsv()
                && !ExportedStreamGroups.isIn(event)) {
            int pairs = text.doubledBackslashes();
            isCleared = pairs < 0;
            if (pairs > 0 && first == null) {
                first = file.location();
            }
        }
    }

    /** Returns the first suspect line so far, or null if there is none. */
    ImportFileReader.@Nullable Location firstSuspect() {
        return isCleared ? null : first;
    }
}
