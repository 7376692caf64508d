package io.sierra.server.connection;

import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * A read whose reply may be too large for memory, and is therefore produced in pieces. Each piece
 * may leave a placeholder for a further read, which runs once the socket has accepted everything
 * before it. If that read fails, the connection is closed, because an error cannot follow part of a
 * reply.
 */
public interface ChunkedReadRequest extends ClientReadRequest.Listing {
    /**
     * Reads and writes a piece of the reply. May run again if it moves to another thread.
     *
     * @param gap accepts at most one read, whose output belongs at the current position of {@code
     *     out}. No large value may follow that position.
     */
    void writeReply(ReadContext context, RespWriter out, Consumer<ChunkedReadRequest> gap)
            throws IOException;

    @Override
    default void writeReply(ReadContext context, RespWriter out) throws IOException {
        throw new UnsupportedOperationException("a piecewise read needs a receiver for its gap");
    }
}
