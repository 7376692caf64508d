package io.sierra.tools.format;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Splits one JSON array into its elements. A parser would not return their bytes unchanged. */
public final class JsonArrayReader implements RecordReader {
    private final InputStream in;
    private final int maxElementBytes;
    private long elements;
    private int depth;

    public JsonArrayReader(InputStream in, int maxElementBytes) {
        this.in = new BufferedInputStream(in);
        this.maxElementBytes = maxElementBytes;
    }

    @Override
    public @Nullable ChunkedBuffer next() throws IOException {
        elements++;
        int next = skipWhitespace();
        if (depth == 0) {
            if (next < 0) {
                return null;
            }
            if (next != '[') {
                throw new IOException("there is text outside the JSON array");
            }
            depth++;
            next = skipWhitespace();
        }
        ChunkedBuffer element = new ChunkedBuffer();
        boolean isInString = false;
        while (isInString || depth > 1 || (next != ',' && next != ']')) {
            if (next < 0 || element.lengthBytes() > maxElementBytes) {
                throw new IOException(
                        "the element does not end, or exceeds the memory limit"
                                + (element.doubledBackslashes() > 0
                                        ? "; " + EventLineReader.COPY_HINT
                                        : ""));
            }
            element.write(next);
            if (next == '"') {
                isInString = !isInString;
            } else if (isInString && next == '\\') {
                element.write(in.read());
            } else if (!isInString && (next == '{' || next == '[')) {
                depth++;
            } else if (!isInString && depth > 1 && (next == '}' || next == ']')) {
                depth--;
            }
            // Space after an element must not change the id that is derived from the element.
            next = isInString || depth > 1 ? in.read() : skipWhitespace();
        }
        depth = next == ']' ? 0 : 1;
        return element;
    }

    private int skipWhitespace() throws IOException {
        int next = in.read();
        while (next >= 0 && " \t\r\n".indexOf(next) >= 0) {
            next = in.read();
        }
        return next;
    }

    @Override
    public long lineNumber() {
        return elements;
    }
}
