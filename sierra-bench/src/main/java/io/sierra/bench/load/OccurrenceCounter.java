package io.sierra.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;

/**
 * Counts occurrences of a string in a connection's input, eight bytes at a time. Counting is
 * cheaper than parsing, so the client does not limit the benchmark.
 */
final class OccurrenceCounter {
    private static final int BUFFER_BYTES = 256 << 10;
    private static final long ONES = 0x0101_0101_0101_0101L;
    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;

    private final ReadableByteChannel channel;
    private final byte[] wanted;
    private final long first;
    private final ByteBuffer input = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private long receivedBytes;

    OccurrenceCounter(ReadableByteChannel channel, String wanted) {
        this.channel = channel;
        this.wanted = wanted.getBytes(StandardCharsets.US_ASCII);
        this.first = this.wanted[0] * ONES;
    }

    /** Reads until the given number of matches, and no further than needed. */
    void await(long occurrences) throws IOException {
        long found = 0;
        while (found < occurrences) {
            int read = channel.read(input);
            if (read < 0) {
                throw new EOFException("the server closed the connection");
            }
            receivedBytes += read;
            input.flip();
            found += count();
            input.compact();
        }
    }

    long receivedBytes() {
        return receivedBytes;
    }

    /** Counts the matches in the buffer, and keeps a possible partial match for the next read. */
    private int count() {
        int found = 0;
        int at = input.position();
        int end = input.limit() - wanted.length + 1;
        while (at < end) {
            if (at + Long.BYTES <= end && !mayHaveFirst(input.getLong(at))) {
                at += Long.BYTES;
            } else if (isAt(at)) {
                found++;
                at += wanted.length;
            } else {
                at++;
            }
        }
        input.position(Math.max(at, input.position()));
        return found;
    }

    /** Returns true if any of the eight bytes can start a match (Hacker's Delight 6-1). */
    private boolean mayHaveFirst(long bytes) {
        long zeroWhereEqual = bytes ^ first;
        return ((zeroWhereEqual - ONES) & ~zeroWhereEqual & HIGH_BITS) != 0;
    }

    private boolean isAt(int at) {
        for (int i = 0; i < wanted.length; i++) {
            if (input.get(at + i) != wanted[i]) {
                return false;
            }
        }
        return true;
    }
}
