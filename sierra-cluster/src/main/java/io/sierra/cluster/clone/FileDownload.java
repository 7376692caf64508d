package io.sierra.cluster.clone;

import io.sierra.storage.clone.CloneFileInfo;
import io.sierra.storage.clone.ReceivedFileWriter;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Downloads one data file from another node to disk, in chunks, with several requests in flight.
 */
final class FileDownload implements AutoCloseable {
    static final int WINDOW_CHUNKS = 16;

    private final CloneFileInfo file;
    private final ReceivedFileWriter target;
    private final LongFunction<PendingRequests.Call> read;
    private final LongConsumer onWritten;
    private final Deque<PendingRequests.Call> window = new ArrayDeque<>();
    private long requestedBytes;
    private long writtenBytes;
    private long dataEnd;
    private CloneReply.@Nullable Rejection rejection;

    /** Takes ownership of {@code target}. {@code read} requests the chunk at an offset. */
    FileDownload(
            CloneFileInfo file,
            ReceivedFileWriter target,
            LongFunction<PendingRequests.Call> read,
            LongConsumer onWritten) {
        this.file = file;
        this.target = target;
        this.read = read;
        this.onWritten = onWritten;
    }

    /** Returns true once the file is durable, or the donor has sent a {@link #rejection}. */
    boolean advance() throws IOException, CloneDonorException {
        while (writtenBytes < file.lengthBytes()) {
            while (window.size() < WINDOW_CHUNKS && requestedBytes < file.lengthBytes()) {
                window.add(read.apply(requestedBytes));
                requestedBytes += CloneRequest.CHUNK_BYTES;
            }
            CloneReply reply = window.getFirst().reply();
            if (reply == null) {
                return false;
            }
            if (reply instanceof CloneReply.Rejection rejected) {
                rejection = rejected;
                return true;
            }
            window.removeFirst();
            write((CloneReply.Chunk) reply);
        }
        target.finish();
        return true;
    }

    private void write(CloneReply.Chunk chunk) throws IOException, CloneDonorException {
        long expected = Math.min(CloneRequest.CHUNK_BYTES, file.lengthBytes() - writtenBytes);
        if (chunk.bytes().remaining() != expected) {
            throw new CloneDonorException(
                    "expected %d bytes of %s, but got %d"
                            .formatted(expected, file.name(), chunk.bytes().remaining()));
        }
        if (writtenBytes == 0) {
            dataEnd = chunk.dataEnd();
        }
        target.append(chunk.bytes());
        writtenBytes += expected;
        onWritten.accept(expected);
    }

    CloneFileInfo file() {
        return file;
    }

    /** Returns the end of a segment's frames. */
    long dataEnd() {
        return dataEnd;
    }

    CloneReply.@Nullable Rejection rejection() {
        return rejection;
    }

    @Override
    public void close() throws IOException {
        window.forEach(PendingRequests.Call::cancel);
        target.close();
    }
}
