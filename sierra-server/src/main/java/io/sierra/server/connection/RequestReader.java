package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ProtocolException;
import io.sierra.server.resp.RequestDecoder;
import io.sierra.server.resp.RequestMemoryBudget;
import io.sierra.server.resp.RespLimits;
import io.sierra.storage.concurrent.OwnedBy;
import org.jspecify.annotations.Nullable;

/** Buffers a client's input and decodes it into requests. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class RequestReader {
    private final InputBuffer buffer;
    private final RequestDecoder decoder;

    /** True if the next buffered byte starts a new request. */
    private boolean betweenRequests = true;

    /** The next request after {@link #rejectRest}, until it is taken. */
    private @Nullable Arguments rejectedRest;

    private long receivedBytes;

    RequestReader(ByteBufAllocator allocator, RespLimits limits, RequestMemoryBudget memory) {
        this.buffer = new InputBuffer(allocator);
        this.decoder = new RequestDecoder(limits, memory);
    }

    /** Appends {@code bytes} and takes ownership of them. */
    void add(ByteBuf bytes) {
        receivedBytes += bytes.readableBytes();
        buffer.add(bytes);
    }

    /** Consumes up to {@code limit} consecutive PINGs, and returns their number. */
    int takePings(int limit) {
        ByteBuf bytes = buffer.bytes();
        return bytes != null && betweenRequests ? PingFastPath.take(bytes, limit) : 0;
    }

    /** Returns the next request, or null if it has not fully arrived. */
    @Nullable Arguments take() throws ProtocolException {
        ByteBuf bytes = buffer.bytes();
        if (bytes == null || !bytes.isReadable()) {
            Arguments rejected = rejectedRest;
            rejectedRest = null;
            return rejected;
        }
        Arguments request = decoder.decode(bytes);
        betweenRequests = request != null;
        return request;
    }

    int lengthBytes() {
        return buffer.lengthBytes();
    }

    /** Returns the memory used by the buffer and any partially decoded request. */
    long heldBytes() {
        return buffer.lengthBytes() + decoder.heldBytes();
    }

    /** Returns the memory used by a request that has not fully arrived. */
    long partialRequestBytes() {
        return decoder.partialRequestBytes();
    }

    long receivedBytes() {
        return receivedBytes;
    }

    /** Returns the memory used by the most recently decoded request. */
    long takenBytes() {
        return decoder.lastRequestBytes();
    }

    /** See {@link RequestDecoder#rejectPartialRequest}. */
    void rejectPartialRequest() {
        decoder.rejectPartialRequest();
    }

    /** Replaces the remaining input of a client that has stopped sending with one rejection. */
    void rejectRest(String rejection) {
        decoder.rejectPartialRequest();
        buffer.discard();
        rejectedRest = Arguments.rejected(rejection);
    }

    /** Releases unused buffer capacity. */
    void trim() {
        buffer.trim();
    }

    void discard() {
        buffer.discard();
    }
}
