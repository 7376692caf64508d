package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import java.io.IOException;

/**
 * A large value in a reply, such as an event's payload, that is read and encoded in chunks while
 * the reply is sent, instead of being buffered. Not thread-safe.
 */
public interface StreamedValue extends AutoCloseable {
    long lengthBytes();

    /** Returns the heap memory that the value holds until it is closed. */
    default int heapBytes() {
        return 0;
    }

    /** Writes the next chunk: about {@code wantedBytes} bytes, and at least one. */
    void writeNext(ByteBuf out, int wantedBytes) throws IOException;

    @Override
    void close();
}
