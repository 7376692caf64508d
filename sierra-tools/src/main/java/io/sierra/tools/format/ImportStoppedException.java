package io.sierra.tools.format;

/**
 * Thrown if a signal such as SIGINT stops an import that is reading from a pipe. {@link
 * InterruptiblePipeInput} reports the signal to the user.
 */
public final class ImportStoppedException extends RuntimeException {
    ImportStoppedException() {
        super("a signal has stopped the import");
    }
}
