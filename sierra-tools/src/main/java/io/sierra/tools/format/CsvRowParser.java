package io.sierra.tools.format;

import com.fasterxml.jackson.core.ErrorReportConfiguration;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.io.ContentReference;
import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.core.util.BufferRecycler;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import java.io.IOException;
import java.io.Reader;
import org.jspecify.annotations.Nullable;

/**
 * Reads CSV cell by cell. Jackson's token stream ends a row only after it has seen the next row,
 * which would hold back the last row of a pipe.
 */
final class CsvRowParser extends CsvParser {
    CsvRowParser(Reader in, boolean trimsSpaces, int maxCellLength) {
        super(
                new IOContext(
                        StreamReadConstraints.builder().maxStringLength(maxCellLength).build(),
                        StreamWriteConstraints.defaults(),
                        ErrorReportConfiguration.defaults(),
                        new BufferRecycler(),
                        ContentReference.unknown(),
                        /* managedResource= */ false),
                JsonParser.Feature.collectDefaults(),
                CsvParser.Feature.collectDefaults()
                        | (trimsSpaces ? CsvParser.Feature.TRIM_SPACES.getMask() : 0),
                /* codec= */ null,
                in);
    }

    /** Returns false at the end of the input. */
    boolean nextRow() throws IOException {
        return _reader.startNewLine();
    }

    /** Returns null at the end of the row. */
    @Nullable String nextCell() throws IOException {
        return _reader.nextString();
    }
}
