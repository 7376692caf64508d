package io.sierra.cluster.remote;

import io.sierra.cluster.remote.ResponseMemoryLimiter.Reservation;
import io.sierra.storage.read.StoredBytes;
import java.nio.ByteBuffer;

/**
 * A range of bytes, such as an event's payload, within a large read response from another node. It
 * keeps the response's memory reserved until it is closed.
 */
final class ResponseSlice implements StoredBytes {
    private final ByteBuffer bytes;
    private final Reservation reservation;
    private boolean isClosed;

    ResponseSlice(ByteBuffer bytes, Reservation reservation) {
        this.bytes = bytes;
        this.reservation = reservation;
        reservation.retain();
    }

    @Override
    public int lengthBytes() {
        return bytes.limit();
    }

    @Override
    public int heapBytes() {
        return bytes.limit();
    }

    @Override
    public void copy(int offset, ByteBuffer target) {
        target.put(bytes.slice(offset, target.remaining()));
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            reservation.release();
        }
    }
}
