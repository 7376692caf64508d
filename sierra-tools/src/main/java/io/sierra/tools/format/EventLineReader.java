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
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.JsonPayloads;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of JSON into an event. The JSON of {@code payload} and {@code metadata} is stored
 * verbatim, except that a string is stored as its contents and null as no bytes. Binary data uses
 * {@code payload_base64} and {@code metadata_base64}.
 */
public final class EventLineReader {
    /** The field that holds the original name of an erased event. */
    public static final String ERASED = "erased";

    private static final Pattern BYTEA = Pattern.compile("\\\\{1,2}x\\p{XDigit}*");
    private static final Pattern VERSION = Pattern.compile("\\s*(\\d{1,18})(\\.0*)?\\s*");

    public static final String COPY_HINT =
            "the text format of PostgreSQL's \\copy doubles each backslash; export with FORMAT csv,"
                    + " or with psql -At";

    /** The fields that only a deadline's line has. */
    private static final Set<String> DEADLINE_FIELDS = Set.of("deadline", "due", "after_event_id");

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
    private static final byte[] NO_BYTES = new byte[0];

    private final ChunkedBuffer line;
    private final JsonParser parser;
    private final ImportParsingOptions syntax;
    private final ServerReplyFieldMapping reply;
    private final Consumer<String> notes;
    private final Consumer<String> onField;
    private final List<String> columns = new ArrayList<>();
    private final List<String> unknown = new ArrayList<>();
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
     * Parses a line. Reports to {@code notes} what may not be read as intended, and to {@code
     * onField} each field that the line has.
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
        Map<String, String> aliases = ServerReplyFieldMapping.aliasesIn(columns, syntax);
        if (aliases.isEmpty()) {
            return event();
        }
        try (JsonParser encodings = line.parser(FACTORY);
                JsonParser fields = line.parser(FACTORY)) {
            EventLineReader reader =
                    new EventLineReader(
                            line,
                            fields,
                            syntax,
                            ServerReplyFieldMapping.read(aliases, encodings),
                            notes,
                            onField);
            reader.readFields();
            return reader.event();
        }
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
            String column = parser.currentName();
            columns.add(column);
            String field = reply.aliases().getOrDefault(column, syntax.fieldOf(column));
            onField.accept(field);
            if (!field.isEmpty() && !seen.add(field.replace("_base64", ""))) {
                throw new BadLineException(field + " is given twice");
            }
            parser.nextToken();
            // A table has null where a line would omit the field.
            if (!syntax.isTable() || !parser.hasToken(JsonToken.VALUE_NULL) || isVerbatim(field)) {
                readField(field);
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

    private void readField(String field) throws IOException, BadLineException {
        switch (field) {
            case "stream" ->
                    stream =
                            parser.hasToken(JsonToken.VALUE_NUMBER_INT)
                                            && !syntax.fields().isEmpty()
                                    ? parser.getText()
                                    : string(field);
            case "name", "deadline" -> name = string(field);
            case "event_id" -> eventId = uuid(field);
            case "partition_key" -> partitionKey = uuid(field);
            case "after_event_id" -> afterEventId = uuid(field);
            case "timestamp", "due" -> timestamp = timestampText();
            case "payload" -> payload = data(field);
            case "metadata" -> metadata = data(field);
            case "payload_base64" -> payload = base64(field);
            case "metadata_base64" -> metadata = base64(field);
            case "stream_version" -> streamVersion = readVersion();
            case "partition_id" -> partitionId = readPosition(partitionId);
            case "partition_sequence" -> partitionSequence = readPosition(partitionSequence);
            case ERASED -> parser.skipChildren();
            default -> {
                if (!reply.ignores(parser.currentName())) {
                    unknown.add(parser.currentName());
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
            String field = stream == null ? "stream" : "name";
            throw new BadLineException(
                    seen.contains(field)
                            ? field + " has no value"
                            : "%s is missing; the columns are %s; select a column with --map %s=COLUMN"
                                    .formatted(field, columns, field));
        }
        checkColumns();
        byte[] streamId = JsonPayloads.encode(stream);
        String problem = StreamId.problemWith(streamId);
        if (problem != null) {
            throw new BadLineException(problem);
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
                decoded("payload", payload),
                decoded("metadata", metadata),
                streamVersion,
                (int) partitionId,
                partitionSequence,
                afterEventId);
    }

    private void checkColumns() throws BadLineException {
        if (!unknown.isEmpty() && syntax.fields().isEmpty()) {
            throw new BadLineException(
                    "unknown field %s; the valid fields are %s; rename the column with --map FIELD=COLUMN, or ignore unknown columns with --map stream=stream"
                            .formatted(
                                    unknown.getFirst(),
                                    String.join(", ", ImportParsingOptions.MAPPABLE)));
        }
        unknown.forEach(column -> notes.accept("the column " + column + " is not imported"));
    }

    /** Decodes PostgreSQL's hexadecimal format of bytea, such as {@code \x7b7d}. */
    private byte[] decoded(String field, byte[] data) throws BadLineException {
        if (data.length < 2
                || data[0] != '\\'
                || isExported()
                || reply.encodings().containsKey(field)
                || syntax.bytea() == ImportParsingOptions.Bytea.KEEP
                || columns.stream().map(syntax::fieldOf).noneMatch(field::equals)) {
            return data;
        }
        String text = new String(data, StandardCharsets.ISO_8859_1);
        String digits = text.substring(text.indexOf('x') + 1);
        if (!BYTEA.matcher(text).matches() || digits.length() % 2 != 0) {
            return data;
        }
        boolean isDoubled = data[1] == '\\';
        if (syntax.bytea() != null && !isDoubled) {
            return HexFormat.of().parseHex(digits);
        }
        String problem =
                "%s looks like a bytea value of PostgreSQL: %s; to store the text, add --bytea keep"
                        .formatted(field, isDoubled ? COPY_HINT : "add --bytea decode");
        if (syntax.bytea() != null
                || (!mayBeDumped() && digits.startsWith("7b") && digits.endsWith("7d"))) {
            throw new BadLineException(problem);
        }
        notes.accept(problem);
        return data;
    }

    /** Returns true if the line has the fields of dump before 0.5.0, which wrote no sequence. */
    private boolean mayBeDumped() {
        return !syntax.isTable() && eventId != null && partitionKey != null;
    }

    private boolean isExported() {
        return afterEventId != null
                || partitionId >= 0
                || partitionSequence >= 0
                || seen.contains(ERASED);
    }

    /** Reads a version, which CSV and many JSON writers give as a string; -1 if there is none. */
    private long readVersion() throws IOException {
        if (parser.hasToken(JsonToken.VALUE_NUMBER_INT)
                && parser.getNumberType() == JsonParser.NumberType.INT
                && parser.getIntValue() > 0) {
            return parser.getIntValue();
        }
        Matcher number = VERSION.matcher(parser.getText());
        parser.skipChildren();
        if (number.matches()) {
            return Long.parseLong(number.group(1));
        }
        if (!parser.hasToken(JsonToken.VALUE_NULL)) {
            notes.accept(
                    "some values of stream_version are not whole numbers from 0, so their order is"
                            + " not checked");
        }
        return -1;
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
        return parser.getText().strip();
    }

    private @Nullable Long timestampMillis() throws BadLineException {
        if (timestamp == null) {
            return null;
        }
        boolean isDumped = streamVersion >= 0 && mayBeDumped();
        TimestampUnit unit =
                isExported() || (isDumped && syntax.unit() == null)
                        ? TimestampUnit.MILLISECONDS
                        : syntax.unit();
        if ((unit == null || unit == TimestampUnit.MILLISECONDS)
                && TimestampParser.isPlainMillis(timestamp)) {
            return Long.parseLong(timestamp);
        }
        String unitProblem = unit == null ? TimestampParser.unitProblemOf(timestamp) : null;
        if (unitProblem != null) {
            throw new BadLineException(
                    "timestamp " + unitProblem + TimestampParser.hintFor(timestamp));
        }
        String iso = syntax.dates().toIso(timestamp);
        try {
            return TimestampParser.parse(
                    iso, unit == null ? TimestampUnit.MILLISECONDS : unit, syntax.zone());
        } catch (IllegalArgumentException e) {
            String problem = String.valueOf(e.getMessage());
            if (!iso.equals(timestamp) && problem.contains(", not ")) {
                problem = problem.split("(?<=, not )", 2)[0] + TextExcerpt.of(timestamp);
            }
            String hint =
                    problem.startsWith("must have an offset")
                            ? "; specify the zone, for example with --timezone UTC"
                            : "";
            throw new BadLineException("timestamp " + problem + hint, e);
        }
    }

    /** Returns true if even a string or null is to be stored as JSON. */
    private boolean isVerbatim(String field) {
        return reply.isJson(field) && !syntax.isCsv();
    }

    private byte[] data(String field) throws IOException, BadLineException {
        if (reply.isBase64(field)) {
            return base64(field);
        }
        if (parser.hasToken(JsonToken.VALUE_STRING) && !isVerbatim(field)) {
            ChunkedBuffer bytes = new ChunkedBuffer();
            try (Writer text = new OutputStreamWriter(bytes, StandardCharsets.UTF_8.newEncoder())) {
                parser.getText(text);
            }
            return bytes.copy(0, bytes.lengthBytes());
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
