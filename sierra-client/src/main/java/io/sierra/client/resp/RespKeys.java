package io.sierra.client.resp;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/** Matches the keys of a RESP map against a known list, without allocating strings. */
public final class RespKeys {
    private final byte[][] names;

    /** Creates a matcher for simple-string keys, listed in the order in which they usually come. */
    public RespKeys(String... names) {
        this.names =
                Stream.of(names)
                        .map(name -> name.getBytes(StandardCharsets.US_ASCII))
                        .toArray(byte[][]::new);
    }

    /**
     * Consumes the next key.
     *
     * @param expected the index to try first
     * @return the index of the key, or -1 if the key is unknown
     */
    public int next(RespReader in, int expected) throws IOException {
        if (expected < names.length && in.skipIf(names[expected])) {
            return expected;
        }
        for (int i = 0; i < names.length; i++) {
            if (in.skipIf(names[i])) {
                return i;
            }
        }
        in.skip();
        return -1;
    }
}
