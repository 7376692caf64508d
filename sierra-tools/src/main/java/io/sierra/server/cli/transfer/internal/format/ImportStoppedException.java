package io.sierra.server.cli.transfer.internal.format;

/** Thrown by a read of a pipe after a signal. {@link PipeInput} reports the signal to the user. */
public final class ImportStoppedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ImportStoppedException() {
        super("a signal has stopped the import");
    }
}
