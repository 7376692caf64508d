package io.sierra.tools.format;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Splits an import file into records, and returns each record as the text of a JSON object. */
public interface RecordReader {
    /** Returns the next record, or null at the end. Reading can continue after a bad record. */
    @Nullable ChunkedBuffer next() throws IOException, BadLineException;

    /** Returns the 1-based number of the last record's first line, or its index in an array. */
    long lineNumber();

    /** Returns the number that precedes the record which could not be read. */
    default long completeLines() {
        return lineNumber() - 1;
    }
}
