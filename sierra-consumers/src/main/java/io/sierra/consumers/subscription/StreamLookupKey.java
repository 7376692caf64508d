package io.sierra.consumers.subscription;

import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A stream id as a hash map key that supports allocation-free lookups for each new event. */
final class StreamLookupKey {
    private byte[] utf8;
    private int lengthBytes;
    private int hash;

    private StreamLookupKey(byte[] utf8, int lengthBytes) {
        this.utf8 = utf8;
        this.lengthBytes = lengthBytes;
        this.hash = hashOf(utf8, lengthBytes);
    }

    /** Creates an immutable key. */
    static StreamLookupKey of(byte[] utf8) {
        return new StreamLookupKey(utf8, utf8.length);
    }

    /** Creates a reusable lookup key, to be filled with {@link #set}. */
    static StreamLookupKey probe() {
        return new StreamLookupKey(new byte[0], 0);
    }

    StreamLookupKey set(EventView event) {
        lengthBytes = event.streamIdLengthBytes();
        if (utf8.length < lengthBytes) {
            utf8 = new byte[lengthBytes];
        }
        event.copyStreamId(ByteBuffer.wrap(utf8, 0, lengthBytes).slice());
        hash = hashOf(utf8, lengthBytes);
        return this;
    }

    private static int hashOf(byte[] bytes, int lengthBytes) {
        int hash = 1;
        for (int i = 0; i < lengthBytes; i++) {
            hash = 31 * hash + bytes[i];
        }
        return hash;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StreamLookupKey that
                && Arrays.equals(utf8, 0, lengthBytes, that.utf8, 0, that.lengthBytes);
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
