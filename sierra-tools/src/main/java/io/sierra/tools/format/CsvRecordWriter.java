package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Converts the rows of a CSV file to JSON objects. Event ids derive from these bytes, so their form
 * must never change. Each character of a row stands for one byte of the file.
 */
final class CsvRecordWriter {
    private static final Set<String> NULLS = Set.of("", "NULL", "\\N");
    private static final int MAX_NULL_LENGTH = 4;
    private static final int MAX_ESCAPE_BYTES = 6;
    private static final int BUFFER_BYTES = 1 << 13;

    /** The form of each character in a JSON string, up to the last one that has an escape. */
    private static final byte[][] ESCAPES =
            IntStream.rangeClosed(0, '\\')
                    .mapToObj(next ->
                            JsonStringEncoder.getInstance().quoteAsUTF8(Character.toString(next)))
                    .toArray(byte[][]::new);

    private static final byte[] QUOTE = {'"'};
    private static final byte[] NULL = "null".getBytes(ISO_8859_1);
    private static final byte[] END = {'}'};

    /** For each column, the text between the previous value and its own. */
    private final byte[][] prefixes;

    /** Collects a typical record, so that it gets an array of exactly its size. */
    private final byte[] buffer = new byte[BUFFER_BYTES];

    private int length;

    CsvRecordWriter(List<String> columns) {
        prefixes = new byte[columns.size()][];
        for (int i = 0; i < prefixes.length; i++) {
            String name = new String(JsonStringEncoder.getInstance().quoteAsString(columns.get(i)));
            prefixes[i] = ((i == 0 ? "{\"" : ",\"") + name + "\":").getBytes(ISO_8859_1);
        }
    }

    ChunkedBuffer recordOf(List<String> row) {
        ChunkedBuffer record = new ChunkedBuffer();
        for (int i = 0; i < prefixes.length; i++) {
            String value = row.get(i);
            write(prefixes[i], record);
            if (value.length() <= MAX_NULL_LENGTH && NULLS.contains(value)) {
                write(NULL, record);
            } else {
                write(QUOTE, record);
                writeEscaped(value, record);
                write(QUOTE, record);
            }
        }
        write(END, record);
        flush(record);
        return record;
    }

    private void writeEscaped(String value, ChunkedBuffer record) {
        for (int next = 0; next < value.length(); ) {
            if (length > BUFFER_BYTES / 2) {
                flush(record);
            }
            int end = Math.min(value.length(), next + (BUFFER_BYTES - length) / MAX_ESCAPE_BYTES);
            int at = length;
            for (; next < end; next++) {
                char character = value.charAt(next);
                if (character >= ' ' && character != '"' && character != '\\') {
                    buffer[at++] = (byte) character;
                } else {
                    for (byte part : ESCAPES[character]) {
                        buffer[at++] = part;
                    }
                }
            }
            length = at;
        }
    }

    private void write(byte[] bytes, ChunkedBuffer record) {
        if (length + bytes.length > BUFFER_BYTES) {
            flush(record);
            record.write(bytes, 0, bytes.length);
        } else {
            System.arraycopy(bytes, 0, buffer, length, bytes.length);
            length += bytes.length;
        }
    }

    private void flush(ChunkedBuffer record) {
        record.write(buffer, 0, length);
        length = 0;
    }
}
