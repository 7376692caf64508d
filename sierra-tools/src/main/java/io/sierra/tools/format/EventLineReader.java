package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.sierra.protocol.argument.TimestampUnit;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.format.ImportParsingOptions.Column;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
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

    private static final int MAX_NAME_BYTES = 255;
    private static final int MAX_PARTITION_ID = 0xFFFF;
    private static final int MAX_DASH_LENGTH = 32;
    private static final int USUAL_COLUMNS = 12;
    private static final byte[] NO_BYTES = new byte[0];

    private final JsonMembers members;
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
            JsonMembers members,
            ImportParsingOptions syntax,
            ServerReplyFieldMapping reply,
            Consumer<String> notes,
            Consumer<String> onField) {
        this.onField = onField;
        this.members = members;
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
        try (JsonMembers members = JsonMembers.of(line)) {
            EventLineReader reader =
                    new EventLineReader(
                            members, syntax, ServerReplyFieldMapping.NONE, notes, onField);
            reader.readFields();
            return reader.stream == null || reader.name == null
                    ? reader.readAsReply()
                    : reader.event();
        } catch (StreamConstraintsException e) {
            throw new BadLineException(
                    "a string exceeds the memory limit of %,d characters;"
                                    .formatted(ParsedJsonMembers.MAX_STRING_LENGTH)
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
            try (JsonMembers encodings = members.restart()) {
                mapping = ServerReplyFieldMapping.read(aliases, encodings);
            }
        }
        try (JsonMembers fields = members.restart()) {
            EventLineReader reader = new EventLineReader(fields, syntax, mapping, notes, onField);
            reader.readFields();
            return reader.event();
        }
    }

    private List<String> columnNames() {
        return columns.stream().map(Column::name).toList();
    }

    private void readFields() throws IOException, BadLineException {
        for (String next = members.nextName(); next != null; next = members.nextName()) {
            Column column = syntax.column(next);
            columns.add(column);
            ImportField field = reply.fieldOf(column);
            if (field != ImportField.UNKNOWN) {
                onField.accept(field.toString());
                if (!seen.add(field.target())) {
                    throw new BadLineException(field + " is given twice");
                }
            }
            // A table has null where a line would omit the field.
            boolean isAbsent =
                    members.token() == JsonToken.VALUE_NULL
                            && syntax.isTable()
                            && !isVerbatim(field);
            if (!isAbsent && !column.isIgnored()) {
                readField(column, field);
            }
        }
    }

    private void readField(Column column, ImportField field) throws IOException, BadLineException {
        if (syntax.isCsv()
                && !syntax.isLiteral()
                && field != ImportField.UNKNOWN
                && members.isAtMost(MAX_DASH_LENGTH)) {
            ForeignValues.rejectDash(field, members.text());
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
            case PARTITION_ID -> partitionId = members.wholeNumber();
            case PARTITION_SEQUENCE -> partitionSequence = members.wholeNumber();
            case ERASED, UNKNOWN -> {
                if (!reply.ignores(column.name())) {
                    unknown.add(column);
                }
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
        if (!isExported() && !syntax.isLiteral() && !ExportedStreamGroups.hasNames(stream, name)) {
            ForeignValues.rejectPadding(ImportField.STREAM, stream);
            ForeignValues.rejectPadding(ImportField.NAME, name);
            ForeignValues.rejectFormattedId(stream, syntax.isCsv());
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
        if (members.token() == JsonToken.VALUE_STRING
                || members.token() == JsonToken.VALUE_NUMBER_INT) {
            return members.text();
        }
        throw new BadLineException(
                ForeignValues.isRounded(members.text())
                        ? ForeignValues.rounded(ImportField.STREAM, members.text())
                        : "stream must be a string or an integer");
    }

    /** Returns -1 if the line has no version. */
    private long readVersion() throws IOException, BadLineException {
        long version = members.wholeNumber();
        return version >= 0 || members.token() == JsonToken.VALUE_NULL
                ? version
                : ForeignValues.version(members.text());
    }

    private String string(ImportField field) throws IOException, BadLineException {
        if (members.token() != JsonToken.VALUE_STRING) {
            throw new BadLineException(field + " must be a string");
        }
        return members.text();
    }

    private UUID uuid(ImportField field) throws IOException, BadLineException {
        return ForeignValues.uuid(
                field, members.token().isNumeric() ? members.text() : string(field));
    }

    private void readTimestamp() throws IOException, BadLineException {
        if (!members.token().isNumeric() && members.token() != JsonToken.VALUE_STRING) {
            throw new BadLineException("timestamp must be a number or a string");
        }
        timestampNumber = members.wholeNumber();
        if (timestampNumber < 0) {
            timestampText = members.text().strip();
            timestampNumber = ForeignValues.wholeNumber(timestampText);
        }
    }

    private @Nullable Long timestampMillis() throws BadLineException {
        TimestampUnit unit =
                syntax.unit() == null && isExported() ? TimestampUnit.MILLISECONDS : syntax.unit();
        if (timestampNumber >= 0) {
            return TimestampParser.parse(timestampNumber, unit, syntax);
        }
        return timestampText == null ? null : TimestampParser.parse(timestampText, unit, syntax);
    }

    /** Returns true if even a string or null is to be stored as JSON. */
    private boolean isVerbatim(ImportField field) {
        return reply.isJson(field) && !syntax.isCsv();
    }

    private byte[] data(ImportField field) throws IOException, BadLineException {
        if (reply.isBase64(field)) {
            return base64(field);
        }
        if (members.token() == JsonToken.VALUE_STRING && !isVerbatim(field)) {
            return members.stringBytes();
        }
        if (members.token() == JsonToken.VALUE_NULL && !isVerbatim(field)) {
            return NO_BYTES;
        }
        try {
            return members.verbatim();
        } catch (StreamConstraintsException e) {
            throw new BadLineException(
                    "%s is nested deeper than %,d levels; encode it as a string instead"
                            .formatted(field, JsonPayloads.MAX_DEPTH),
                    e);
        }
    }

    private byte[] base64(ImportField field) throws IOException, BadLineException {
        if (members.token() != JsonToken.VALUE_STRING) {
            throw new BadLineException(field + " must be a string");
        }
        try {
            return members.base64();
        } catch (JsonEOFException e) {
            throw e; // the line ends too early
        } catch (JsonParseException | IllegalArgumentException e) {
            throw new BadLineException(field + " is not base64", e);
        }
    }
}
