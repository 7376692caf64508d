package io.sierra.tools.format;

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
import io.sierra.protocol.argument.TimestampUnit;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.format.ImportParsingOptions.Column;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of JSON into an event. The JSON of {@code payload} and {@code metadata} is stored
 * verbatim, except that a string is stored as its contents and null as no bytes. Binary data uses
 * {@code payload_base64} and {@code metadata_base64}. Several threads may read lines at a time.
 */
public final class EventLineReader {
    /** The field that holds the original name of an erased event. */
    public static final String ERASED = "erased";

    public static final String COPY_HINT =
            "the text format of PostgreSQL's \\copy doubles each backslash; export with FORMAT csv,"
                    + " or with psql -At";

    /** The fields that only a deadline's line has. */
    private static final Set<ImportField> DEADLINE_FIELDS =
            EnumSet.of(ImportField.DEADLINE, ImportField.DUE, ImportField.AFTER_EVENT_ID);

    /** A string may take a quarter of the heap, at two bytes per character before encoding. */
    private static final int MAX_STRING_LENGTH =
            (int) Math.min(Integer.MAX_VALUE, HeapBudgetPlan.CURRENT.heapBytes() / 8);

    private static final JsonFactory FACTORY =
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

    private static final int MAX_NAME_BYTES = 255;
    private static final int MAX_PARTITION_ID = 0xFFFF;
    private static final int MAX_DASH_LENGTH = 8;
    private static final int USUAL_COLUMNS = 12;
    private static final byte[] NO_BYTES = new byte[0];

    private final ChunkedBuffer line;
    private final JsonParser parser;
    private final ImportParsingOptions syntax;
    private final ServerReplyFieldMapping reply;
    private final Consumer<String> notes;
    private final Consumer<String> onField;
    private final List<Column> columns = new ArrayList<>(USUAL_COLUMNS);
    private final List<Column> unknown = new ArrayList<>();
    private final Set<ImportField> seen = EnumSet.noneOf(ImportField.class);

    private @Nullable String stream;
    private @Nullable String name;
    private @Nullable UUID eventId;
    private @Nullable UUID partitionKey;
    private @Nullable UUID afterEventId;

    /** The timestamp if it is a whole number, or else -1. */
    private long timestampNumber = -1;

    private @Nullable String timestampText;
    private byte[] payload = NO_BYTES;
    private byte[] metadata = NO_BYTES;
    private long streamVersion = -1;
    private long partitionId = -1;
    private long partitionSequence = -1;

    private EventLineReader(
            ChunkedBuffer line,
            JsonParser parser,
            ImportParsingOptions syntax,
            ServerReplyFieldMapping reply,
            Consumer<String> notes,
            Consumer<String> onField) {
        this.onField = onField;
        this.line = line;
        this.parser = parser;
        this.syntax = syntax;
        this.reply = reply;
        this.notes = notes;
    }

    /**
     * Parses a line. Reports to {@code notes} the columns that {@code --map} excludes, and to
     * {@code onField} each field that the line has.
     */
    public static EventLine read(
            ChunkedBuffer line,
            ImportParsingOptions syntax,
            Consumer<String> notes,
            Consumer<String> onField)
            throws BadLineException {
        if (!line.isUtf8()) {
            throw new BadLineException("the line is not UTF-8: save the file as UTF-8");
        }
        try (JsonParser parser = line.parser(FACTORY)) {
            EventLineReader reader =
                    new EventLineReader(
                            line, parser, syntax, ServerReplyFieldMapping.NONE, notes, onField);
            reader.readFields();
            return reader.stream == null || reader.name == null
                    ? reader.readAsReply()
                    : reader.event();
        } catch (StreamConstraintsException e) {
            throw new BadLineException(
                    "a string exceeds the memory limit of %,d characters;"
                                    .formatted(MAX_STRING_LENGTH)
                            + " increase the heap, for example with SIERRA_HEAP=2g",
                    e);
        } catch (JsonProcessingException e) {
            throw new BadLineException(
                    "not JSON: %s, column %d%s"
                            .formatted(
                                    JsonErrorFormatter.of(e),
                                    line.countCharacters(e.getLocation().getColumnNr()),
                                    line.doubledBackslashes() > 0 ? "; " + COPY_HINT : ""),
                    e);
        } catch (CharacterCodingException e) {
            throw new BadLineException("a string contains an unpaired UTF-16 surrogate", e);
        } catch (IOException e) {
            throw new BadLineException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Reads the line again, because a reply's last fields determine the meaning of the others. */
    private EventLine readAsReply() throws IOException, BadLineException {
        List<String> names = columnNames();
        Map<String, String> aliases = ServerReplyFieldMapping.aliasesIn(names, syntax);
        if (aliases.isEmpty()) {
            return event();
        }
        ServerReplyFieldMapping mapping = new ServerReplyFieldMapping(aliases, Map.of());
        if (ServerReplyFieldMapping.hasEncodings(names)) {
            try (JsonParser encodings = line.parser(FACTORY)) {
                mapping = ServerReplyFieldMapping.read(aliases, encodings);
            }
        }
        try (JsonParser fields = line.parser(FACTORY)) {
            EventLineReader reader =
                    new EventLineReader(line, fields, syntax, mapping, notes, onField);
            reader.readFields();
            return reader.event();
        }
    }

    private List<String> columnNames() {
        return columns.stream().map(Column::name).toList();
    }

    private void readFields() throws IOException, BadLineException {
        if (parser.nextToken() != JsonToken.START_OBJECT) {
            throw new BadLineException(
                    "a line must hold a JSON object"
                            + (parser.hasToken(JsonToken.START_ARRAY)
                                    ? ", not an array (convert it with jq -c '.[]')"
                                    : ""));
        }
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            Column column = syntax.column(parser.currentName());
            columns.add(column);
            ImportField field = reply.fieldOf(column);
            if (field != ImportField.UNKNOWN) {
                onField.accept(field.toString());
                if (!seen.add(field.target())) {
                    throw new BadLineException(field + " is given twice");
                }
            }
            // A table has null where a line would omit the field.
            boolean isNull = parser.nextToken() == JsonToken.VALUE_NULL;
            if (column.isIgnored() || (isNull && syntax.isTable() && !isVerbatim(field))) {
                parser.skipChildren();
            } else {
                readField(column, field);
            }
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
    }

    private void readField(Column column, ImportField field) throws IOException, BadLineException {
        if (syntax.isCsv()
                && !syntax.isLiteral()
                && field != ImportField.UNKNOWN
                && parser.getTextLength() <= MAX_DASH_LENGTH) {
            ForeignValues.rejectDash(field, parser.getText());
        }
        switch (field) {
            case STREAM -> stream = readStream();
            case NAME, DEADLINE -> name = string(field);
            case EVENT_ID -> eventId = uuid(field);
            case PARTITION_KEY -> partitionKey = uuid(field);
            case AFTER_EVENT_ID -> afterEventId = uuid(field);
            case TIMESTAMP, DUE -> readTimestamp();
            case PAYLOAD -> payload = data(field);
            case METADATA -> metadata = data(field);
            case PAYLOAD_BASE64 -> payload = base64(field);
            case METADATA_BASE64 -> metadata = base64(field);
            case STREAM_VERSION -> streamVersion = readVersion();
            case PARTITION_ID -> partitionId = readPosition();
            case PARTITION_SEQUENCE -> partitionSequence = readPosition();
            case ERASED, UNKNOWN -> {
                if (!reply.ignores(column.name())) {
                    unknown.add(column);
                }
                parser.skipChildren();
            }
        }
    }

    private EventLine event() throws IOException, BadLineException {
        checkDeadline();
        if (stream == null || name == null) {
            ImportField field = stream == null ? ImportField.STREAM : ImportField.NAME;
            throw new BadLineException(
                    seen.contains(field)
                            ? field + " has no value"
                            : "%s is missing; the columns are %s; select a column with --map %s=COLUMN"
                                    .formatted(field, columnNames(), field));
        }
        checkUnknownColumns();
        byte[] streamId = JsonPayloads.encode(stream);
        String problem = StreamId.problemWith(streamId);
        if (problem != null) {
            throw new BadLineException(problem);
        }
        if (!isExported() && !syntax.isLiteral() && ForeignValues.isRounded(stream)) {
            throw new BadLineException(
                    ForeignValues.rounded(ImportField.STREAM, stream)
                            + ", or pass --literal if that is the whole id");
        }
        if (JsonPayloads.encode(name).length > MAX_NAME_BYTES) {
            throw new BadLineException("name is longer than " + MAX_NAME_BYTES + " bytes");
        }
        return new EventLine(
                stream,
                StreamId.ofUtf8(streamId),
                name,
                eventId,
                partitionKey,
                timestampMillis(),
                decoded(ImportField.PAYLOAD, payload),
                decoded(ImportField.METADATA, metadata),
                streamVersion,
                hasPosition() ? (int) partitionId : -1,
                hasPosition() ? partitionSequence : -1,
                afterEventId);
    }

    private void checkDeadline() throws BadLineException {
        boolean isDeadline =
                seen.contains(ImportField.DEADLINE)
                        || seen.contains(ImportField.DUE)
                        || seen.contains(ImportField.AFTER_EVENT_ID);
        if (isDeadline
                && (!seen.containsAll(DEADLINE_FIELDS)
                        || eventId == null
                        || seen.contains(ImportField.NAME)
                        || seen.contains(ImportField.TIMESTAMP))) {
            throw new BadLineException(
                    "a deadline needs the fields deadline, due, event_id and after_event_id, and"
                            + " has no name or timestamp");
        }
    }

    private void checkUnknownColumns() throws BadLineException {
        for (Column column : unknown) {
            if (column.field() == ImportField.ERASED
                    && (isExported() || Tombstone.ERASED_NAME.equals(name))) {
                continue;
            }
            ImportField resembled = column.resembledField();
            if (resembled != ImportField.UNKNOWN && !seen.contains(resembled.target())) {
                throw new BadLineException(
                        "unknown field %s; to import it as %s, pass --map '%2$s=%1$s'"
                                .formatted(column.name(), resembled));
            }
            if (syntax.fields().isEmpty()) {
                throw new BadLineException(
                        "unknown field %s; the valid fields are %s; rename the column with --map FIELD=COLUMN, or ignore unknown columns with --map stream=%s"
                                .formatted(
                                        column.name(),
                                        String.join(", ", ImportParsingOptions.MAPPABLE),
                                        reply.aliases().containsValue("stream")
                                                ? "stream_id"
                                                : "stream"));
            }
            notes.accept(column.note());
        }
    }

    /** Decodes bytea, unless the line says how its data is encoded. */
    private byte[] decoded(ImportField field, byte[] data) throws BadLineException {
        if (data.length == 0
                || data[0] != '\\'
                || isExported()
                || reply.encodings().containsKey(field.toString())
                || columns.stream().noneMatch(column -> column.field() == field)) {
            return data;
        }
        return ForeignValues.bytea(field, data, syntax.bytea());
    }

    /** Returns true if export or dump wrote the line, so that its values are exact. */
    private boolean isExported() {
        return hasPosition() || afterEventId != null;
    }

    /** Another system may use some of these names, but its numbers mean nothing to this store. */
    private boolean hasPosition() {
        return partitionSequence >= 0
                && partitionId >= 0
                && partitionId <= MAX_PARTITION_ID
                && streamVersion >= 0
                && eventId != null
                && partitionKey != null;
    }

    private String readStream() throws IOException, BadLineException {
        if (parser.hasToken(JsonToken.VALUE_STRING)
                || parser.hasToken(JsonToken.VALUE_NUMBER_INT)) {
            return parser.getText();
        }
        throw new BadLineException(
                ForeignValues.isRounded(parser.getText())
                        ? ForeignValues.rounded(ImportField.STREAM, parser.getText())
                        : "stream must be a string or an integer");
    }

    /** Returns -1 if the line has no version. */
    private long readVersion() throws IOException, BadLineException {
        long version = wholeNumber();
        return version >= 0 || parser.hasToken(JsonToken.VALUE_NULL)
                ? version
                : ForeignValues.version(parser.getText());
    }

    /** Reads a position field, which is never stored; -1 unless it is as export writes it. */
    private long readPosition() throws IOException {
        long position = wholeNumber();
        parser.skipChildren();
        return position;
    }

    /** Returns the current value if it is a JSON integer from 0 to 2^63 - 1, or else -1. */
    private long wholeNumber() throws IOException {
        return parser.hasToken(JsonToken.VALUE_NUMBER_INT)
                        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER
                ? Math.max(-1, parser.getLongValue())
                : -1;
    }

    private String string(ImportField field) throws IOException, BadLineException {
        if (!parser.hasToken(JsonToken.VALUE_STRING)) {
            throw new BadLineException(field + " must be a string");
        }
        return parser.getText();
    }

    private UUID uuid(ImportField field) throws IOException, BadLineException {
        return ForeignValues.uuid(
                field, parser.currentToken().isNumeric() ? parser.getText() : string(field));
    }

    private void readTimestamp() throws IOException, BadLineException {
        if (!parser.currentToken().isNumeric() && !parser.hasToken(JsonToken.VALUE_STRING)) {
            throw new BadLineException("timestamp must be a number or a string");
        }
        timestampNumber = wholeNumber();
        if (timestampNumber < 0) {
            timestampText = parser.getText().strip();
            timestampNumber = ForeignValues.wholeNumber(timestampText);
        }
    }

    private @Nullable Long timestampMillis() throws BadLineException {
        TimestampUnit unit =
                syntax.unit() == null && isExported() ? TimestampUnit.MILLISECONDS : syntax.unit();
        if (timestampNumber >= 0) {
            return TimestampParser.parse(timestampNumber, unit, syntax);
        }
        if (timestampText == null) {
            return null;
        }
        if (ForeignValues.isRounded(timestampText)) {
            throw new BadLineException(ForeignValues.rounded(ImportField.TIMESTAMP, timestampText));
        }
        return TimestampParser.parse(timestampText, unit, syntax);
    }

    /** Returns true if even a string or null is to be stored as JSON. */
    private boolean isVerbatim(ImportField field) {
        return reply.isJson(field) && !syntax.isCsv();
    }

    private byte[] data(ImportField field) throws IOException, BadLineException {
        if (reply.isBase64(field)) {
            return base64(field);
        }
        if (parser.hasToken(JsonToken.VALUE_STRING) && !isVerbatim(field)) {
            return line.isShort() ? JsonPayloads.encode(parser.getText()) : longString();
        }
        if (parser.hasToken(JsonToken.VALUE_NULL) && !isVerbatim(field)) {
            return NO_BYTES;
        }
        if (parser.currentToken().isNumeric()) {
            return JsonPayloads.encode(parser.getText());
        }
        int start = (int) parser.currentTokenLocation().getByteOffset();
        try {
            parser.finishToken();
            parser.skipChildren();
        } catch (StreamConstraintsException e) {
            throw new BadLineException(
                    "%s is nested deeper than %,d levels; encode it as a string instead"
                            .formatted(field, JsonPayloads.MAX_DEPTH),
                    e);
        }
        return line.copy(start, (int) parser.currentLocation().getByteOffset());
    }

    /** Encodes the current string without a second copy of its characters. */
    private byte[] longString() throws IOException {
        ChunkedBuffer bytes = new ChunkedBuffer();
        try (Writer text = new OutputStreamWriter(bytes, StandardCharsets.UTF_8.newEncoder())) {
            parser.getText(text);
        }
        return bytes.copy(0, bytes.lengthBytes());
    }

    private byte[] base64(ImportField field) throws IOException, BadLineException {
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
