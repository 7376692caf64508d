package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A cursor over the members of the JSON object in a line. */
sealed interface JsonMembers extends AutoCloseable permits ParsedJsonMembers, PlainJsonMembers {
    /** Opens a line, which must be UTF-8. */
    static JsonMembers of(ChunkedBuffer line) throws IOException, BadLineException {
        JsonMembers plain = PlainJsonMembers.of(line);
        return plain != null ? plain : new ParsedJsonMembers(line);
    }

    /** Moves to the next member, and returns its name; null after the last member. */
    @Nullable String nextName() throws IOException, BadLineException;

    /** Returns the first token of the value. */
    JsonToken token();

    /** Returns the contents of a string, or else the text of the first token. */
    String text() throws IOException;

    /** Returns true if {@link #text} is certain to be no longer than this. */
    boolean isAtMost(int length) throws IOException;

    /** Returns the value if it is an integer from 0 to 2^63 - 1, or else -1. */
    long wholeNumber() throws IOException;

    /** Returns the contents of a string as UTF-8. */
    byte[] stringBytes() throws IOException;

    /** Returns the JSON of the value, as it is in the line. */
    byte[] verbatim() throws IOException;

    /** Decodes a string, with the exceptions of {@link JsonParser#readBinaryValue}. */
    byte[] base64() throws IOException;

    /** Returns a cursor for the same line, before its first member. */
    JsonMembers restart() throws IOException, BadLineException;

    @Override
    void close() throws IOException;
}
