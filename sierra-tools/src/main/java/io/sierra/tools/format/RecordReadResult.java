package io.sierra.tools.format;

/** The outcome of reading the next record of an import. */
public sealed interface RecordReadResult {
    /** A complete record, numbered as by {@link RecordReader#lineNumber}. */
    record Line(long number, ChunkedBuffer text) implements RecordReadResult {}

    /** A malformed record. Reading can continue. */
    record BadLine(long number, String reason) implements RecordReadResult {}

    /** The pipe has no further record for now, so the next read may block indefinitely. */
    record Pause() implements RecordReadResult {}

    /** The input has ended. */
    record End() implements RecordReadResult {}
}
