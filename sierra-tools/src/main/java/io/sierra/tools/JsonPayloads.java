package io.sierra.tools;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.sierra.server.text.ByteSearch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Helpers for putting event payloads into JSON output: strict UTF-8 conversion, and checks for
 * whether a payload can be embedded as a JSON value.
 */
public final class JsonPayloads {
    /** A Jackson factory without limits on the length of strings and numbers. */
    public static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .maxNumberLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    /** Maximum nesting depth that {@link #standsForItself} accepts, which is Jackson's limit. */
    public static final int MAX_DEPTH = StreamReadConstraints.DEFAULT_MAX_DEPTH;

    private JsonPayloads() {}

    /** Decodes UTF-8, or returns empty if the bytes are not valid UTF-8. */
    public static Optional<String> decode(byte[] bytes) {
        try {
            return Optional.of(
                    StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException _) {
            return Optional.empty();
        }
    }

    /** Encodes a string as UTF-8; throws on an unpaired surrogate, which JSON can express. */
    public static byte[] encode(String text) throws CharacterCodingException {
        byte[] lenient = text.getBytes(StandardCharsets.UTF_8);
        if (ByteSearch.indexOf('?', lenient, 0, lenient.length) == lenient.length) {
            return lenient; // no character was replaced
        }
        ByteBuffer buffer = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    /**
     * Returns true if the text is a JSON value that can be embedded verbatim in a line of JSON and
     * read back unchanged. Strings and null do not qualify: an embedded string represents its
     * contents, and null represents an absent value.
     */
    public static boolean standsForItself(String text) {
        if (text.indexOf('\n') >= 0
                || text.indexOf('\r') >= 0
                || !text.strip().equals(text)
                || text.isEmpty()) {
            return false;
        }
        return !text.startsWith("\"") && !text.equals("null") && isValue(text);
    }

    /** Returns true if the text is exactly one JSON value. */
    public static boolean isValue(String text) {
        try (JsonParser parser = FACTORY.createParser(text)) {
            if (parser.nextToken() == null) {
                return false;
            }
            parser.skipChildren();
            return parser.nextToken() == null;
        } catch (IOException _) {
            return false;
        }
    }
}
