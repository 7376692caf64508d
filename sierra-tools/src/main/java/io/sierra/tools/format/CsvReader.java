package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import io.sierra.tools.CommandFailedException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads CSV with a header. Bytes pass through as ISO 8859-1, and are validated with the record. */
public final class CsvReader implements RecordReader {
    /** The length of the start of a file from which its format is detected. */
    public static final int HEAD_BYTES = 1 << 15;

    /** Added to a byte that had a backslash before it. */
    private static final int ESCAPED = 0x100;

    private static final String BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";
    private static final String ESCAPED_OBJECT = "\"{\\\"";
    private static final Pattern UNDERLINE = Pattern.compile("[-=_+: ]*");
    private static final Pattern BACKSLASH = Pattern.compile("\\\\[\\\\nrt0\"]");

    private final CsvRowParser parser;
    private final char separator;
    private boolean hasEscapes;

    /** The text so far, while the head of a slow pipe has not shown how it escapes. */
    private @Nullable StringBuilder undecided;

    /** True if the file may have escapes, although the user has not said so. */
    private boolean isAmbiguous;

    private final boolean isDetected;
    private final String headerHint;
    private List<String> header = List.of();
    private List<String> columns = List.of();

    /** Null until the header has been read. */
    private @Nullable CsvRecordWriter records;

    private boolean hasRows;
    private long lineNumber;
    private long nextLineNumber = 1;

    /** Creates a reader that detects the separator, and without a format also the escapes. */
    public CsvReader(
            InputStream raw,
            String head,
            ImportParsingOptions syntax,
            @Nullable ImportFormat format,
            int maxBytes,
            Consumer<String> notes)
            throws IOException {
        InputStream in = new BufferedInputStream(raw);

        CsvHeader found = CsvHeader.find(head, syntax);
        in.skipNBytes(found.above().length());
        nextLineNumber += found.above().lines().count();
        if (!found.above().matches("\\s*(sep=.\\s*)?")) { // Excel names the separator
            notes.accept(
                    "skipped %d lines above the header in line %d"
                            .formatted(nextLineNumber - 1, nextLineNumber));
        }
        headerHint =
                found.hasRequiredColumns(syntax)
                        ? ""
                        : "; no row has the columns stream and name; select them with --map";
        String first = found.row();
        separator = found.separator();
        isDetected = format == null;
        hasEscapes = format == ImportFormat.MYSQL;
        if (isDetected && !detectEscapes(head) && !isComplete(head)) {
            undecided = new StringBuilder();
        }
        parser =
                new CsvRowParser(
                        hasEscapes || undecided != null
                                ? maskingEscapes(in)
                                : new InputStreamReader(in, ISO_8859_1),
                        /* trimsSpaces= */ first.contains(separator + " "),
                        maxBytes / 8);
        CsvSchema schema = CsvSchema.emptySchema().withColumnSeparator(separator);
        boolean isUnquoted = hasEscapes && separator == '\t' && !first.startsWith("\"");
        parser.setSchema(isUnquoted ? schema.withoutQuoteChar() : schema);
    }

    /** Decodes the first bytes of a file, without a byte-order mark. */
    public static String textOf(byte[] head) {
        return new String(head, ISO_8859_1).replaceFirst("^" + BYTE_ORDER_MARK, "");
    }

    /** Returns true if the text shows a style of quoting, by the start of a quoted JSON object. */
    private boolean detectEscapes(String text) {
        boolean doublesQuotes = text.contains("\"{\"\"");
        isAmbiguous = separator == '\t' && !doublesQuotes;
        hasEscapes = text.contains(separator + ESCAPED_OBJECT);
        return hasEscapes || doublesQuotes;
    }

    private static boolean isComplete(CharSequence head) {
        return head.length() >= HEAD_BYTES - BYTE_ORDER_MARK.length();
    }

    /**
     * Reads ahead at the first backslash, so that the pauses of a pipe do not change its meaning.
     */
    private void watchForEscapes(StringBuilder head, int next, InputStream in) throws IOException {
        head.append((char) next);
        if (next == '\\' || head.length() == HEAD_BYTES) {
            in.mark(HEAD_BYTES);
            int from = 0;
            int ahead;
            while (!detectEscapes(head.substring(from))
                    && !isComplete(head)
                    && (ahead = in.read()) >= 0) {
                from = Math.max(0, head.length() - ESCAPED_OBJECT.length());
                head.append((char) ahead);
            }
            in.reset();
            undecided = null;
        }
    }

    /** Hides escaped bytes from the parser, whose own unescaping would turn a null into "N". */
    private Reader maskingEscapes(InputStream in) {
        return new InputStreamReader(in, ISO_8859_1) {
            @Override
            public int read(char[] target, int offset, int length) throws IOException {
                for (int i = 0; i < length; i++) {
                    int next = in.read();
                    if (next < 0) {
                        return i == 0 ? -1 : i;
                    }
                    if (undecided != null) {
                        watchForEscapes(undecided, next, in);
                    }
                    target[offset + i] =
                            (char) (hasEscapes && next == '\\' ? ESCAPED + in.read() : next);
                    if (next == '\n') {
                        return i + 1; // a pipe may pause after any row
                    }
                }
                return length;
            }
        };
    }

    private static String unescaped(String value) {
        if (value.equals(Character.toString(ESCAPED + 'N'))) {
            return "";
        }
        StringBuilder text = new StringBuilder();
        value.chars()
                .forEach(next -> {
                    int control = "0bfnrtvZ".indexOf(next - ESCAPED);
                    text.append(
                            control < 0
                                    ? (char) (next % ESCAPED)
                                    : "\0\b\f\n\r\t\13\32".charAt(control));
                });
        return text.toString();
    }

    @Override
    public @Nullable ChunkedBuffer next() throws IOException, BadLineException {
        List<String> row = readRow();
        if (row == null) {
            if (!hasRows && !header.isEmpty() && !headerHint.isEmpty()) {
                hasRows = true;
                throw new BadLineException(
                        "the file is neither JSON nor CSV with a header and rows");
            }
            return null;
        }
        boolean namesSeparator = lineNumber == 1 && row.contains("sep="); // Excel
        if (namesSeparator || isBlank(row)) {
            return new ChunkedBuffer();
        }
        if (records == null) {
            header = row;
            columns = row.stream().map(CsvReader::columnOf).toList();
            records = new CsvRecordWriter(row.stream().map(CsvHeader::columnOf).toList());
            return new ChunkedBuffer();
        }
        if (repeatsHeader(row)) {
            return new ChunkedBuffer();
        }
        hasRows = true;
        if (isUnderline(row)) {
            throw new BadLineException(
                    "the line has only dashes, like the underline of a header; remove the line");
        }
        if (row.size() != header.size()) {
            throw new BadLineException(
                    "the row has %d values, but the header has the columns %s%s"
                            .formatted(
                                    row.size(),
                                    new String(header.toString().getBytes(ISO_8859_1), UTF_8),
                                    headerHint));
        }
        isAmbiguous |= isDetected && row.contains("\\N");
        if (isAmbiguous && !hasEscapes && row.stream().anyMatch(CsvReader::mayHaveEscape)) {
            throw new BadLineException(
                    "a backslash may be an escape, as MySQL and the text format of \\copy write it;"
                            + " specify --format mysql, or --format csv to keep backslashes");
        }
        return records.recordOf(row);
    }

    private static boolean isBlank(List<String> row) {
        return row.isEmpty()
                || (row.getFirst().isBlank() && row.stream().allMatch(String::isBlank));
    }

    /** Also recognizes the lines of psql and of Markdown: {@code ---+---} and {@code |:--|--:|}. */
    private static boolean isUnderline(List<String> row) {
        String first = row.getFirst();
        if (!first.isEmpty() && Character.isLetterOrDigit(first.charAt(0))) {
            return false;
        }
        return row.stream().allMatch(UNDERLINE.asMatchPredicate())
                && row.stream().anyMatch(cell -> cell.strip().length() > 1);
    }

    private static boolean mayHaveEscape(String cell) {
        return cell.indexOf('\\') >= 0 && BACKSLASH.matcher(cell).find();
    }

    /** Returns true for the header of a concatenated file. Throws if its order differs. */
    private boolean repeatsHeader(List<String> row) {
        if (row.size() != columns.size() || !columns.contains(columnOf(row.getFirst()))) {
            return false;
        }
        List<String> names = row.stream().map(CsvReader::columnOf).toList();
        if (!names.equals(columns) && names.containsAll(columns)) {
            // Not a bad line to skip, because the following rows would be misread.
            throw new CommandFailedException(
                    "line %d repeats the header with the columns in another order; import each part as a separate file"
                            .formatted(lineNumber));
        }
        return names.equals(columns);
    }

    /** Also removes a byte-order mark, after which the parser keeps the quotation marks. */
    private static String columnOf(String cell) {
        return CsvHeader.columnOf(
                cell.startsWith(BYTE_ORDER_MARK)
                        ? cell.substring(BYTE_ORDER_MARK.length()).replace("\"", "")
                        : cell);
    }

    private @Nullable List<String> readRow() throws IOException {
        lineNumber = nextLineNumber++;
        try {
            if (!parser.nextRow()) {
                return null;
            }
            List<String> row = new ArrayList<>();
            for (String value = parser.nextCell(); value != null; value = parser.nextCell()) {
                if (value.indexOf('\n') >= 0 || value.indexOf(ESCAPED + '\n') >= 0) {
                    nextLineNumber += value.chars().filter(next -> next % ESCAPED == '\n').count();
                }
                row.add(hasEscapes ? unescaped(value) : value);
            }
            return row;
        } catch (JsonProcessingException e) {
            throw new IOException(
                    "not CSV: %s; if backslashes escape the quotation marks, specify --format mysql"
                            .formatted(e.getOriginalMessage()),
                    e);
        }
    }

    @Override
    public long lineNumber() {
        return lineNumber;
    }
}
