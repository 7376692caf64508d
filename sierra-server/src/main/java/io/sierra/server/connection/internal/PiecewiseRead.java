package io.sierra.server.connection.internal;

import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * A read whose reply may be too large for memory. It writes one piece, and leaves a gap for another
 * read, which runs after the socket has accepted everything before the gap. If that read fails, the
 * connection is closed, because an error cannot follow part of a reply.
 */
public interface PiecewiseRead extends Read.Listing {
    /**
     * Reads and writes a piece of the reply. May run again if it moves to another thread.
     *
     * @param gap accepts at most one read, whose output belongs at the current position of {@code
     *     out}. No large value may follow that position.
     */
    void answer(ReadContext context, RespWriter out, Consumer<PiecewiseRead> gap)
            throws IOException;

    @Override
    default void answer(ReadContext context, RespWriter out) throws IOException {
        throw new UnsupportedOperationException("a piecewise read needs a receiver for its gap");
    }
}
