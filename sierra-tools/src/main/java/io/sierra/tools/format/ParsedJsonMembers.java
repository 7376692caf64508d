package io.sierra.tools.format;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.JsonPayloads;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Reads any line with Jackson, which streams long values and explains errors. */
final class ParsedJsonMembers implements JsonMembers {
    /** A string may take a quarter of the heap, at two bytes per character before encoding. */
    static final int MAX_STRING_LENGTH =
            (int) Math.min(Integer.MAX_VALUE, HeapBudgetPlan.CURRENT.heapBytes() / 8);

    static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .disable(JsonFactory.Feature.CHARSET_DETECTION) // lines are UTF-8
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(
                                            JsonPayloads.MAX_DEPTH + 1) // +1 for the line itself
                                    .maxStringLength(MAX_STRING_LENGTH)
                                    .maxNumberLength(Integer.MAX_VALUE)
                                    .maxNameLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private static final Base64Variant BASE64 =
            Base64Variants.MIME_NO_LINEFEEDS.withReadPadding(
                    Base64Variant.PaddingReadBehaviour.PADDING_ALLOWED);

    private final ChunkedBuffer line;
    private final JsonParser parser;
    private boolean isInObject;

    ParsedJsonMembers(ChunkedBuffer line) throws IOException, BadLineException {
        this.line = line;
        parser = line.parser(FACTORY);
        if (parser.nextToken() != JsonToken.START_OBJECT) {
            throw new BadLineException(
                    "a line must hold a JSON object"
                            + (parser.hasToken(JsonToken.START_ARRAY)
                                    ? ", not an array (convert it with jq -c '.[]')"
                                    : ""));
        }
    }

    @Override
    public @Nullable String nextName() throws IOException, BadLineException {
        if (isInObject) {
            parser.skipChildren();
        }
        isInObject = true;
        if (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            parser.nextToken();
            return name;
        }
        if (parser.nextToken() != null) {
            boolean hasReturn = parser.currentTokenLocation().getLineNr() > 1; // Jackson counts CR
            throw new BadLineException(
                    "unexpected text after the JSON object"
                            + (hasReturn
                                    ? ": lines must end with LF, not with CR alone (convert them"
                                            + " with tr '\\r' '\\n')"
                                    : ""));
        }
        return null;
    }

    @Override
    public JsonToken token() {
        return parser.currentToken();
    }

    @Override
    public String text() throws IOException {
        return parser.getText();
    }

    @Override
    public boolean isAtMost(int length) throws IOException {
        return parser.getTextLength() <= length;
    }

    @Override
    public long wholeNumber() throws IOException {
        return parser.hasToken(JsonToken.VALUE_NUMBER_INT)
                        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER
                ? Math.max(-1, parser.getLongValue())
                : -1;
    }

    @Override
    public byte[] stringBytes() throws IOException {
        if (line.isShort()) {
            return JsonPayloads.encode(parser.getText());
        }
        ChunkedBuffer bytes = new ChunkedBuffer(); // avoids a second copy of the characters
        try (Writer text = new OutputStreamWriter(bytes, StandardCharsets.UTF_8.newEncoder())) {
            parser.getText(text);
        }
        return bytes.copy(0, bytes.lengthBytes());
    }

    @Override
    public byte[] verbatim() throws IOException {
        if (parser.currentToken().isNumeric()) {
            return JsonPayloads.encode(parser.getText());
        }
        int start = (int) parser.currentTokenLocation().getByteOffset();
        parser.finishToken();
        parser.skipChildren();
        return line.copy(start, (int) parser.currentLocation().getByteOffset());
    }

    @Override
    public byte[] base64() throws IOException {
        return base64Of(parser);
    }

    static byte[] base64Of(JsonParser string) throws IOException {
        ChunkedBuffer bytes = new ChunkedBuffer();
        string.readBinaryValue(BASE64, bytes);
        return bytes.copy(0, bytes.lengthBytes());
    }

    @Override
    public JsonMembers restart() throws IOException, BadLineException {
        return new ParsedJsonMembers(line);
    }

    @Override
    public void close() throws IOException {
        parser.close();
    }
}
