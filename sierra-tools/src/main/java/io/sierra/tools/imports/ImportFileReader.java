package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.text.ControlCharacters;
import io.sierra.server.text.NotUtf8Exception;
import io.sierra.server.text.TextFiles;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.CountingInputStream;
import io.sierra.tools.format.CsvHeader;
import io.sierra.tools.format.CsvReader;
import io.sierra.tools.format.DateNormalizer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.EventLineReader;
import io.sierra.tools.format.ImportFormat;
import io.sierra.tools.format.ImportParsingOptions;
import io.sierra.tools.format.JsonArrayReader;
import io.sierra.tools.format.LineReader;
import io.sierra.tools.format.PipeRecordReader;
import io.sierra.tools.format.RecordReadResult;
import io.sierra.tools.format.RecordReader;
import io.sierra.tools.format.StrictGzipInputStream;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads an import file record by record, and parses the records into events. Decompresses gzip if
 * necessary.
 */
public final class ImportFileReader implements AutoCloseable {
    /**
     * A line may take two fifths of the heap, because its contents are also held as characters and
     * as bytes. With the default heap this fits a 32 MiB payload with every byte escaped.
     */
    private static final int MAX_LINE_BYTES =
            (int) Math.min(Integer.MAX_VALUE / 2, HeapBudgetPlan.CURRENT.heapBytes() / 5 * 2);

    /** Invalid UTF-8 within these first bytes rejects the file. Later, it rejects only its line. */
    private static final int ENCODING_CHECK_BYTES = 16;

    private static final int HEAD_BYTES = CsvReader.HEAD_BYTES;
    private static final int MAX_NOTES = 50;

    private final String name;
    private final CountingInputStream counting;
    private final InputStream text;
    private final RecordReader lines;
    private final String recordName;
    private final String label;
    private final ImportParsingOptions syntax;
    private final Set<String> notes = new LinkedHashSet<>();

    /** By column, the fields that {@code --map} assigns and that no line has had so far. */
    private final Map<String, String> absentColumns = new TreeMap<>();

    private boolean hasEvents;
    private final long lengthBytes;
    private @Nullable IOException failure;
    private @Nullable PipeRecordReader pipe;

    private @Nullable RecordReadAhead ahead;

    /** With {@link #ahead}, the bytes up to the record that {@link #readLine} returned last. */
    private long bytesRead;

    /**
     * The number of the record that {@link #readLine} returned last, and its event if that is
     * known.
     */
    private long number;

    private @Nullable EventLine parsed;

    /** The place of a record; {@code label} is the text before the number. */
    public record Location(String label, long lineNumber) {
        @Override
        public String toString() {
            return label + " " + lineNumber;
        }
    }

    private ImportFileReader(
            String name,
            InputStream raw,
            long lengthBytes,
            ImportOptions options,
            DateNormalizer dates)
            throws IOException {
        this.name = name;
        this.lengthBytes = lengthBytes;
        counting = new CountingInputStream(raw);
        text = decompressed(new BufferedInputStream(counting));
        try {
            LineReader input = new LineReader(text, MAX_LINE_BYTES);
            byte[] head = headOf(input, options.syntaxOf(ImportFormat.CSV, dates));
            ImportFormat format =
                    Objects.requireNonNullElseGet(
                            options.format(), () -> ImportFormat.of(textOf(head)));
            syntax = options.syntaxOf(format, dates);
            absentColumns.putAll(syntax.fields());
            lines =
                    switch (format) {
                        case JSONL -> input;
                        case JSON -> new JsonArrayReader(input.remaining(), MAX_LINE_BYTES);
                        case CSV, MYSQL ->
                                new CsvReader(
                                        input.remaining(),
                                        CsvReader.textOf(head),
                                        syntax,
                                        options.format(),
                                        MAX_LINE_BYTES,
                                        notes::add);
                    };
            recordName = format == ImportFormat.JSON ? "element" : "line";
            label = name + ", " + recordName;
        } catch (IOException | RuntimeException e) {
            text.close();
            throw e;
        }
    }

    /** Opens a file; throws CommandFailedException if it does not start with UTF-8 text. */
    static ImportFileReader open(Path file, ImportOptions options, DateNormalizer dates)
            throws IOException {
        return new ImportFileReader(
                file.toString(), Files.newInputStream(file), Files.size(file), options, dates);
    }

    /** Wraps an input stream of unknown length. */
    static ImportFileReader of(
            String name, InputStream in, ImportOptions options, DateNormalizer dates)
            throws IOException {
        return new ImportFileReader(name, in, -1, options, dates);
    }

    private static InputStream decompressed(BufferedInputStream in) throws IOException {
        in.mark(2);
        boolean isGzip = (in.read() | in.read() << Byte.SIZE) == StrictGzipInputStream.GZIP_MAGIC;
        in.reset();
        return isGzip ? StrictGzipInputStream.open(in) : in;
    }

    /** Returns the first bytes. Does not wait for a pipe that has already shown its format. */
    private byte[] headOf(LineReader input, ImportParsingOptions csv) throws IOException {
        try {
            TextFiles.checkEncoding(name, input.peek(ENCODING_CHECK_BYTES));
            while (true) {
                byte[] head = input.peek(Math.min(HEAD_BYTES, input.bufferedBytes()));
                if (head.length == HEAD_BYTES
                        || textOf(head).startsWith("{")
                        || (counting.available() == 0 && showsFormat(head, csv))
                        || input.peek(head.length + 1).length == head.length) {
                    return head;
                }
            }
        } catch (NotUtf8Exception e) {
            throw new CommandFailedException(
                    e.getMessage() + ", uncompressed or compressed with gzip");
        } catch (IOException e) {
            throw unreadable("line 1", e);
        }
    }

    private static boolean showsFormat(byte[] head, ImportParsingOptions csv) {
        if (ImportFormat.of(textOf(head)) == ImportFormat.JSON) {
            return true;
        }
        String raw = CsvReader.textOf(head);
        CsvHeader header = CsvHeader.find(raw, csv);
        return header.hasRequiredColumns(csv)
                && raw.chars().skip(header.above().length()).filter(next -> next == '\n').count()
                        > 1;
    }

    private static String textOf(byte[] head) {
        return new String(head, UTF_8).replace("\ufeff", "").stripLeading();
    }

    /**
     * Makes another thread read and parse lines in advance. Each error is still thrown when its
     * line is reached. The notes and the mapped columns are then valid only after the last line.
     */
    void readAhead() {
        ahead = new RecordReadAhead(this::readAndParse);
    }

    private RecordReadAhead.Parsed readAndParse() {
        ChunkedBuffer line = null;
        EventLine event = null;
        Exception error = null;
        try {
            line = nextLine();
            if (line != null
                    && line.lengthBytes() <= RecordReadAhead.MAX_BYTES
                    && !line.isBlank()) {
                event = parseNow(line);
            }
        } catch (IOException | BadLineException | RuntimeException e) {
            error = line == null ? e : null; // parse() finds its errors again
        }
        return new RecordReadAhead.Parsed(lines.lineNumber(), counting.count(), line, event, error);
    }

    /** Parses the line that {@link #readLine} returned last. */
    EventLine parse(ChunkedBuffer line) throws BadLineException {
        return parsed != null ? parsed : parseNow(line);
    }

    private EventLine parseNow(ChunkedBuffer line) throws BadLineException {
        EventLine event =
                EventLineReader.read(
                        line,
                        syntax,
                        note -> {
                            if (notes.size() < MAX_NOTES) {
                                notes.add(note);
                            }
                        },
                        field -> absentColumns.values().remove(field));
        hasEvents = true;
        return event;
    }

    /** Returns true if events were parsed, but none had one of the columns of {@code --map}. */
    boolean lacksMappedColumn() {
        return hasEvents && !absentColumns.isEmpty();
    }

    /** Throws if a column of {@code --map} is misspelled; call after the last line. */
    void requireMappedColumns() {
        if (lacksMappedColumn()) {
            throw new CommandFailedException(
                    "--map names the column %s, but no event of %s has that column%s"
                            .formatted(
                                    absentColumns.keySet().iterator().next(),
                                    name,
                                    notes.stream()
                                            .map("; "::concat)
                                            .collect(Collectors.joining())));
        }
    }

    /** Returns the distinct warnings about the lines that were parsed. */
    List<String> notes() {
        return notes.stream().map(ControlCharacters::escape).toList();
    }

    boolean isCsv() {
        return lines instanceof CsvReader;
    }

    /** Makes {@link #next} report pauses. No other method may then read records. */
    void detectPauses() {
        pipe = new PipeRecordReader(lines);
    }

    /** Waits until no other thread reads the input; see {@link PipeRecordReader#awaitIdle}. */
    void awaitIdle() {
        try {
            Objects.requireNonNull(pipe).awaitIdle();
        } catch (IOException _) {
            // next() reaches the error after the records that precede the error.
        }
    }

    /**
     * Reads the next record, to which {@link #location} then refers. A read error ends a pipe, so
     * call {@link #requireNoReadError} after the end.
     */
    RecordReadResult next() throws IOException {
        if (pipe != null) {
            return nextOf(pipe);
        }
        try {
            ChunkedBuffer line = readLine();
            return line == null
                    ? new RecordReadResult.End()
                    : new RecordReadResult.Line(number, line);
        } catch (BadLineException e) {
            return new RecordReadResult.BadLine(number, String.valueOf(e.getMessage()));
        }
    }

    private RecordReadResult nextOf(PipeRecordReader reader) {
        try {
            RecordReadResult result = reader.next();
            number =
                    switch (result) {
                        case RecordReadResult.Line line -> line.number();
                        case RecordReadResult.BadLine bad -> bad.number();
                        case RecordReadResult.Pause _, RecordReadResult.End _ -> number;
                    };
            return result;
        } catch (IOException e) {
            var _ = recordFailure(e);
            return new RecordReadResult.End();
        }
    }

    /** Like {@link LineReader#next}, but an I/O error names the file and the line number. */
    @Nullable ChunkedBuffer readLine() throws IOException, BadLineException {
        if (ahead == null) {
            try {
                return nextLine();
            } finally {
                number = lines.lineNumber();
            }
        }
        RecordReadAhead.Parsed current = ahead.next();
        number = current.number();
        bytesRead = current.bytesRead();
        parsed = current.event();
        return switch (current.error()) {
            case IOException e -> throw e;
            case BadLineException e -> throw e;
            case RuntimeException e -> throw e;
            case null, default -> current.line();
        };
    }

    private @Nullable ChunkedBuffer nextLine() throws IOException, BadLineException {
        try {
            return lines.next();
        } catch (IOException e) {
            throw recordFailure(e);
        }
    }

    private IOException recordFailure(IOException cause) {
        failure = unreadable(recordName + " " + (lines.completeLines() + 1), cause);
        return failure;
    }

    /** Throws the error that ended the reading before the end of the file, if there was one. */
    void requireNoReadError() throws IOException {
        if (failure != null) {
            throw failure;
        }
    }

    private IOException unreadable(String place, IOException cause) {
        return new IOException(
                "%s cannot be read from %s on: %s".formatted(name, place, cause.getMessage()),
                cause);
    }

    Location location() {
        return new Location(label, number);
    }

    /** Returns the fraction of the file read so far, or NaN if the length is unknown. */
    double fractionRead() {
        long read = ahead == null ? counting.count() : bytesRead;
        return lengthBytes <= 0 ? Double.NaN : (double) read / lengthBytes;
    }

    @Override
    public void close() throws IOException {
        if (pipe != null) {
            pipe.close();
        }
        if (ahead != null) {
            ahead.close();
        }
        text.close();
    }
}
