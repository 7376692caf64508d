package io.sierra.storage.read;

import java.util.Arrays;

/**
 * The range of stream names to list, in the order of their UTF-8 bytes.
 *
 * @param prefix the prefix that all names must have; empty for any name
 * @param after exclusive lower bound of the names; empty to start with the first name
 */
public record StreamNameRange(byte[] prefix, byte[] after) {
    private static final byte[] NONE = {};

    public static final StreamNameRange ALL = new StreamNameRange(NONE, NONE);

    /** Returns the remainder of this range after a name. */
    public StreamNameRange after(byte[] name) {
        return new StreamNameRange(prefix, name);
    }

    /** Returns true if {@code after}, and not the prefix, determines where the range starts. */
    public boolean hasExclusiveStart() {
        return after.length > 0 && Arrays.compareUnsigned(after, prefix) >= 0;
    }

    public boolean hasPrefix(byte[] name) {
        return name.length >= prefix.length
                && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StreamNameRange(byte[] otherPrefix, byte[] otherAfter)
                && Arrays.equals(prefix, otherPrefix)
                && Arrays.equals(after, otherAfter);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(prefix) + Arrays.hashCode(after);
    }
}
