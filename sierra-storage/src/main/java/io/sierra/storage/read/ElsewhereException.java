package io.sierra.storage.read;

import java.io.IOException;

/** The requested data is not on this node, and the reader must not wait for another one. */
public final class ElsewhereException extends IOException {
    private static final long serialVersionUID = 1;

    /** Says that another node has to be asked. */
    public ElsewhereException() {
        super("the read must be served by another node");
    }

    /** Omits the stack trace: the read is begun again where it may wait. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
