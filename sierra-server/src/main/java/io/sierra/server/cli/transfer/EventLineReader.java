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
import io.sierra.storage.internal.HeapPlan;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of JSON into an event. The JSON of {@code payload} and {@code metadata} is stored
 * verbatim, except that a string is stored as its contents and null as no bytes. Binary data uses
 * {@code payload_base64} and {@code metadata_base64}.
 */
final class EventLineReader {
    /** The field that holds the original name of an erased event. */
    static final String ERASED = "erased";

    /** Informational fields that export writes; the target server assigns its own values. */
    private static final Set<String> EXPORT_FIELDS =
            Set.of("stream_version", "partition_id", "partition_sequence", ERASED);

    /** The fields that only a deadline's line has. */
    private static final Set<String> DEADLINE_FIELDS = Set.of("deadline", "due", "after_event_id");

    /** A string may take a quarter of the heap, at two bytes per character before encoding. */
    private static final int MAX_STRING_LENGTH =
            (int) Math.min(Integer.MAX_VALUE, HeapPlan.CURRENT.heapBytes() / 8);

    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .disable(JsonFactory.Feature.CHARSET_DETECTION) // lines are UTF-8
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(
                                            JsonText.MAX_DEPTH + 1) // +1 for the line itself
                                    .maxStringLength(MAX_STRING_LENGTH)
                                    .maxNumberLength(Integer.MAX_VALUE)
                                    .maxNameLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private static final Base64Variant BASE64 =
            Base64Variants.MIME_NO_LINEFEEDS.withReadPadding(
                    Base64Variant.PaddingReadBehaviour.PADDING_ALLOWED);

    private static final int MAX_NAME_BYTES = 255;
    private static final byte[] NO_BYTES = new byte[0];

    private final ChunkedBuffer line;
    private final JsonParser parser;
    private final @Nullable TimestampUnit timestampUnit;
    private final Set<String> seen = new HashSet<>();

    private @Nullable String stream;
    private @Nullable String name;
    private @Nullable UUID eventId;
    private @Nullable UUID partitionKey;
    private @Nullable UUID afterEventId;
    private @Nullable String timestamp;
    private byte[] payload = NO_BYTES;
    private byte[] metadata = NO_BYTES;
    private long streamVersion = -1;
    private long partitionId = -1;
    private long partitionSequence;

    private EventLineReader(
            ChunkedBuffer line, JsonParser parser, @Nullable TimestampUnit timestampUnit) {
        this.line = line;
        this.parser = parser;
        this.timestampUnit = timestampUnit;
    }

    /** Parses a line. Without a unit, a numeric timestamp must be plausible as milliseconds. */
    static EventLine read(ChunkedBuffer line, @Nullable TimestampUnit timestampUnit)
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
                                    JsonErrorFormatter.of(e),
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
            case "name", "deadline" -> name = string(field);
            case "event_id" -> eventId = uuid(field);
            case "partition_key" -> partitionKey = uuid(field);
            case "after_event_id" -> afterEventId = uuid(field);
            case "timestamp", "due" -> timestamp = timestampText();
            case "payload" -> payload = data(field);
            case "metadata" -> metadata = data(field);
            case "payload_base64" -> payload = base64(field);
            case "metadata_base64" -> metadata = base64(field);
            case "stream_version" -> streamVersion = readPosition(streamVersion);
            case "partition_id" -> partitionId = readPosition(partitionId);
            case "partition_sequence" -> partitionSequence = readPosition(partitionSequence);
            default -> {
                if (!EXPORT_FIELDS.contains(field)) {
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
        if (!Collections.disjoint(seen, DEADLINE_FIELDS)
                && (!seen.containsAll(DEADLINE_FIELDS)
                        || eventId == null
                        || seen.contains("name")
                        || seen.contains("timestamp"))) {
            throw new BadLineException(
                    "a deadline needs the fields deadline, due, event_id and after_event_id, and"
                            + " has no name or timestamp");
        }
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
                partitionSequence,
                afterEventId);
    }

    /** Reads a position field written by export; any value but an integer is ignored. */
    private long readPosition(long fallback) throws IOException {
        boolean isNumber =
                parser.hasToken(JsonToken.VALUE_NUMBER_INT)
                        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
        parser.skipChildren();
        return isNumber ? parser.getLongValue() : fallback;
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
            // Fall through to the error below.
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
        boolean isExported =
                afterEventId != null || seen.stream().anyMatch(EXPORT_FIELDS::contains);
        TimestampUnit unit = isExported ? TimestampUnit.MILLISECONDS : timestampUnit;
        String unitProblem = unit == null ? TimestampParser.unitProblemOf(timestamp) : null;
        if (unitProblem != null) {
            throw new BadLineException("timestamp " + unitProblem + TimestampParser.UNIT_HINT);
        }
        try {
            return TimestampParser.parse(
                    timestamp, unit == null ? TimestampUnit.MILLISECONDS : unit);
        } catch (IllegalArgumentException e) {
            throw new BadLineException("timestamp " + e.getMessage(), e);
        }
    }

    private byte[] data(String field) throws IOException, BadLineException {
        if (parser.hasToken(JsonToken.VALUE_STRING)) {
            ChunkedBuffer bytes = new ChunkedBuffer();
            try (Writer text = new OutputStreamWriter(bytes, StandardCharsets.UTF_8.newEncoder())) {
                parser.getText(text);
            }
            return bytes.copy(0, bytes.lengthBytes());
        }
        if (parser.hasToken(JsonToken.VALUE_NULL)) {
            return NO_BYTES;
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
        ChunkedBuffer bytes = new ChunkedBuffer();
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
