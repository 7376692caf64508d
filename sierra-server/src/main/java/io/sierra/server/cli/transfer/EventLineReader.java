package io.sierra.server.cli.transfer;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.tool.JsonText;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of JSON. {@code payload} and {@code metadata} are stored exactly as they stand in
 * the line, whatever JSON they are. However, a string is stored as the text within, and null as
 * nothing. Other bytes come as {@code payload_base64} and {@code metadata_base64}.
 */
final class EventLineReader {
    /** Field with the former name of an erased event. */
    static final String ERASED = "erased";

    /** Fields that an export adds for people; the server determines them anew. */
    private static final Set<String> OF_EXPORT =
            Set.of("stream_version", "partition_id", "partition_sequence", ERASED);

    /** Longest string: a quarter of the memory, as characters of two bytes before it is encoded. */
    private static final int MAX_STRING_LENGTH =
            (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 8);

    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .disable(JsonFactory.Feature.CHARSET_DETECTION) // lines are UTF-8
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(JsonText.MAX_DEPTH + 1) // plus the line's own
                                    .maxStringLength(MAX_STRING_LENGTH)
                                    .maxNumberLength(Integer.MAX_VALUE)
                                    .maxNameLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private static final Base64Variant BASE64 =
            Base64Variants.MIME_NO_LINEFEEDS.withReadPadding(
                    Base64Variant.PaddingReadBehaviour.PADDING_ALLOWED);

    private static final int MAX_NAME_BYTES = 255;
    private static final byte[] NOTHING = new byte[0];

    private final ByteBlocks line;
    private final JsonParser parser;
    private final @Nullable TimestampUnit timestampUnit;
    private final Set<String> seen = new HashSet<>();

    private @Nullable String stream;
    private @Nullable String name;
    private @Nullable UUID eventId;
    private @Nullable UUID partitionKey;
    private @Nullable String timestamp;
    private byte[] payload = NOTHING;
    private byte[] metadata = NOTHING;
    private long streamVersion = -1;
    private long partitionId = -1;
    private long partitionSequence;

    private EventLineReader(
            ByteBlocks line, JsonParser parser, @Nullable TimestampUnit timestampUnit) {
        this.line = line;
        this.parser = parser;
        this.timestampUnit = timestampUnit;
    }

    /**
     * Reads the event in a line.
     *
     * @param timestampUnit of timestamps that are numbers; null if not given: then they are
     *     milliseconds, unless that is implausible
     * @throws BadLineException with the reason if there is no event
     */
    static EventLine read(ByteBlocks line, @Nullable TimestampUnit timestampUnit)
            throws BadLineException {
        if (!line.isUtf8()) {
            throw new BadLineException("the line is not UTF-8");
        }
        try (JsonParser parser = FACTORY.createParser(line.stream())) {
            return new EventLineReader(line, parser, timestampUnit).read();
        } catch (StreamConstraintsException e) {
            throw new BadLineException(
                    "a string exceeds the memory limit of %,d characters;"
                                    .formatted(MAX_STRING_LENGTH)
                            + " increase the heap, for example with SIERRA_HEAP=2g",
                    e);
        } catch (JsonProcessingException e) {
            throw new BadLineException(
                    "not JSON: %s, column %d"
                            .formatted(
                                    JsonProblem.of(e),
                                    line.countCharacters(e.getLocation().getColumnNr())),
                    e);
        } catch (CharacterCodingException e) {
            throw new BadLineException("a string contains an unpaired UTF-16 surrogate", e);
        } catch (IOException e) {
            throw new BadLineException(String.valueOf(e.getMessage()), e);
        }
    }

    private EventLine read() throws IOException, BadLineException {
        if (parser.nextToken() != JsonToken.START_OBJECT) {
            throw new BadLineException(
                    "a line must hold a JSON object"
                            + (parser.hasToken(JsonToken.START_ARRAY)
                                    ? ", not an array (convert it with jq -c '.[]')"
                                    : ""));
        }
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String field = parser.currentName();
            if (!seen.add(field.replace("_base64", ""))) {
                throw new BadLineException(field + " is given twice");
            }
            parser.nextToken();
            readField(field);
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
        return event();
    }

    private void readField(String field) throws IOException, BadLineException {
        switch (field) {
            case "stream" -> stream = string(field);
            case "name" -> name = string(field);
            case "event_id" -> eventId = uuid(field);
            case "partition_key" -> partitionKey = uuid(field);
            case "timestamp" -> timestamp = timestampText();
            case "payload" -> payload = data(field);
            case "metadata" -> metadata = data(field);
            case "payload_base64" -> payload = base64(field);
            case "metadata_base64" -> metadata = base64(field);
            case "stream_version" -> streamVersion = place(streamVersion);
            case "partition_id" -> partitionId = place(partitionId);
            case "partition_sequence" -> partitionSequence = place(partitionSequence);
            default -> {
                if (!OF_EXPORT.contains(field)) {
                    throw new BadLineException(
                            "unknown field %s; the valid fields are stream, name, timestamp, payload, metadata,"
                                            .formatted(field)
                                    + " event_id and partition_key");
                }
                parser.skipChildren();
            }
        }
    }

    private EventLine event() throws IOException, BadLineException {
        if (stream == null || name == null) {
            throw new BadLineException((stream == null ? "stream" : "name") + " is missing");
        }
        String problem = StreamId.problemWith(JsonText.encode(stream));
        if (problem != null) {
            throw new BadLineException(problem);
        }
        if (JsonText.encode(name).length > MAX_NAME_BYTES) {
            throw new BadLineException("name is longer than " + MAX_NAME_BYTES + " bytes");
        }
        return new EventLine(
                stream,
                name,
                eventId,
                partitionKey,
                timestampMillis(),
                payload,
                metadata,
                streamVersion,
                (int) partitionId,
                partitionSequence);
    }

    /** Reads a number of an export; whatever else people write there says nothing. */
    private long place(long otherwise) throws IOException {
        boolean isNumber =
                parser.hasToken(JsonToken.VALUE_NUMBER_INT)
                        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
        parser.skipChildren();
        return isNumber ? parser.getLongValue() : otherwise;
    }

    private String string(String field) throws IOException, BadLineException {
        if (!parser.hasToken(JsonToken.VALUE_STRING)) {
            throw new BadLineException(field + " must be a string");
        }
        return parser.getText();
    }

    private UUID uuid(String field) throws IOException, BadLineException {
        String text = string(field);
        try {
            UUID uuid = UUID.fromString(text);
            // The JDK also accepts UUIDs with shorter groups.
            if (uuid.toString().equals(text.toLowerCase(Locale.ROOT))) {
                return uuid;
            }
        } catch (IllegalArgumentException _) {
            // The exception below covers this too.
        }
        throw new BadLineException(field + " must be a UUID, not " + text);
    }

    private String timestampText() throws IOException, BadLineException {
        if (!parser.currentToken().isNumeric() && !parser.hasToken(JsonToken.VALUE_STRING)) {
            throw new BadLineException("timestamp must be a number or a string");
        }
        return parser.getText();
    }

    private @Nullable Long timestampMillis() throws BadLineException {
        if (timestamp == null) {
            return null;
        }
        boolean isExported = seen.stream().anyMatch(OF_EXPORT::contains);
        TimestampUnit unit = isExported ? TimestampUnit.MILLISECONDS : timestampUnit;
        String doubt = unit == null ? Timestamps.doubtAbout(timestamp) : null;
        if (doubt != null) {
            throw new BadLineException("timestamp " + doubt + Timestamps.UNITS);
        }
        try {
            return Timestamps.parse(timestamp, unit == null ? TimestampUnit.MILLISECONDS : unit);
        } catch (IllegalArgumentException e) {
            throw new BadLineException("timestamp " + e.getMessage(), e);
        }
    }

    private byte[] data(String field) throws IOException, BadLineException {
        if (parser.hasToken(JsonToken.VALUE_STRING)) {
            ByteBlocks bytes = new ByteBlocks();
            try (Writer text = new OutputStreamWriter(bytes, StandardCharsets.UTF_8.newEncoder())) {
                parser.getText(text);
            }
            return bytes.copy(0, bytes.lengthBytes());
        }
        if (parser.hasToken(JsonToken.VALUE_NULL)) {
            return NOTHING;
        }
        if (parser.currentToken().isNumeric()) {
            return JsonText.encode(parser.getText());
        }
        int start = (int) parser.currentTokenLocation().getByteOffset();
        try {
            parser.skipChildren();
        } catch (StreamConstraintsException e) {
            throw new BadLineException(
                    "%s is nested deeper than %,d levels; encode it as a string instead"
                            .formatted(field, JsonText.MAX_DEPTH),
                    e);
        }
        return line.copy(start, (int) parser.currentLocation().getByteOffset());
    }

    private byte[] base64(String field) throws IOException, BadLineException {
        if (!parser.hasToken(JsonToken.VALUE_STRING)) {
            throw new BadLineException(field + " must be a string");
        }
        ByteBlocks bytes = new ByteBlocks();
        try {
            parser.readBinaryValue(BASE64, bytes);
        } catch (JsonEOFException e) {
            throw e; // the line ends too early
        } catch (JsonParseException | IllegalArgumentException e) {
            throw new BadLineException(field + " is not base64", e);
        }
        return bytes.copy(0, bytes.lengthBytes());
    }
}
