package io.sierra.server.cli.transfer.internal.format;

/** The outcome of reading the next record of an import. */
public sealed interface ReadResult {
    /** A complete record, numbered as by {@link RecordReader#lineNumber}. */
    record Line(long number, ChunkedBuffer text) implements ReadResult {}

    /** A malformed record. Reading can continue. */
    record BadLine(long number, String reason) implements ReadResult {}

    /** The pipe has no further record for now, so the next read may block indefinitely. */
    record Pause() implements ReadResult {}

    /** The input has ended. */
    record End() implements ReadResult {}
}
