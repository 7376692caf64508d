package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.tools.JsonPayloads;
import java.io.IOException;
import java.io.Writer;
import java.util.List;
import java.util.Set;

/**
 * Converts the rows of a CSV file to JSON objects. Event ids derive from these bytes, so their form
 * must never change. Each character of a row stands for one byte of the file.
 */
final class CsvRecordWriter {
    private static final Set<String> NULLS = Set.of("", "NULL", "\\N");
    private static final int MAX_NULL_LENGTH = 4;

    private final List<String> columns;
    private final JsonGenerator json;
    private ChunkedBuffer record = new ChunkedBuffer();

    CsvRecordWriter(List<String> columns) throws IOException {
        this.columns = columns;
        json = JsonPayloads.FACTORY.createGenerator(new RecordOutput());
        json.setRootValueSeparator(null);
    }

    ChunkedBuffer recordOf(List<String> row) throws IOException {
        json.writeStartObject();
        for (int i = 0; i < row.size(); i++) {
            String value = row.get(i);
            boolean isNull = value.length() <= MAX_NULL_LENGTH && NULLS.contains(value);
            json.writeStringField(columns.get(i), isNull ? null : value);
        }
        json.writeEndObject();
        json.flush();
        ChunkedBuffer complete = record;
        record = new ChunkedBuffer();
        return complete;
    }

    /** Writes to the current record, so that all rows share one generator and its buffers. */
    private final class RecordOutput extends Writer {
        @Override
        public void write(char[] text, int offset, int length) {
            byte[] bytes = new String(text, offset, length).getBytes(ISO_8859_1);
            record.write(bytes, 0, bytes.length);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
