package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;

/**
 * A {@link StreamedValue} that sends an event's stored payload or metadata as it is, without
 * further encoding.
 */
public final class RawStreamedValue implements StreamedValue {
    private final StoredBytes bytes;
    private int offset;

    /** Wraps {@code bytes} and takes ownership of them. */
    public RawStreamedValue(StoredBytes bytes) {
        this.bytes = bytes;
    }

    @Override
    public long lengthBytes() {
        return bytes.lengthBytes();
    }

    @Override
    public int heapBytes() {
        return bytes.heapBytes();
    }

    @Override
    public void writeNext(ByteBuf out, int wantedBytes) throws IOException {
        int length = Math.min(wantedBytes, bytes.lengthBytes() - offset);
        out.ensureWritable(length);
        bytes.copy(offset, out.internalNioBuffer(out.writerIndex(), length));
        out.writerIndex(out.writerIndex() + length);
        offset += length;
    }

    @Override
    public void close() {
        bytes.close();
    }
}
