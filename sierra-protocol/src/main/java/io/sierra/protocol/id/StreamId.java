package io.sierra.protocol.id;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The name of a stream: 1 to {@value #MAX_LENGTH_BYTES} bytes of UTF-8 without a zero byte. Its
 * lazily computed version 5 UUID is the index key and usually the partition key ({@link
 * PartitionKeyRule}).
 */
public final class StreamId {
    /** Longest name, in bytes of UTF-8. */
    public static final int MAX_LENGTH_BYTES = 255;

    /** Maximum length in bytes for releases that predate store features. */
    public static final int MAX_SHORT_LENGTH_BYTES = 64;

    private final byte[] utf8;

    /** Computed lazily; the race is benign, because all threads compute the same value. */
    private @Nullable PartitionKey defaultPartitionKey;

    private StreamId(byte[] utf8) {
        this.utf8 = utf8;
    }

    /** Creates a stream id; throws {@link IllegalArgumentException} if the name is invalid. */
    public static StreamId of(String name) {
        return ofUtf8(name.getBytes(StandardCharsets.UTF_8));
    }

    /** Wraps valid UTF-8, which must not be modified later; throws if the id is invalid. */
    public static StreamId ofUtf8(byte[] utf8) {
        String problem = problemWith(utf8);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
        return new StreamId(utf8);
    }

    /** Returns the error message for clients if the bytes are not a valid stream id; else null. */
    public static @Nullable String problemWith(byte[] utf8) {
        if (utf8.length < 1 || utf8.length > MAX_LENGTH_BYTES) {
            return "stream id must be between 1 and 255 bytes in length, but got "
                    + utf8.length
                    + " for '"
                    + TextExcerpt.of(utf8)
                    + "'";
        }
        for (byte b : utf8) {
            if (b == 0) {
                return "stream id cannot contain null bytes";
            }
        }
        return null;
    }

    /** Length of the name in bytes, 1 to {@value #MAX_LENGTH_BYTES}. */
    public int lengthBytes() {
        return utf8.length;
    }

    /** Returns true if this id is too long for older releases, and so needs a store feature. */
    public boolean isLong() {
        return utf8.length > MAX_SHORT_LENGTH_BYTES;
    }

    /** Returns the internal array of UTF-8 bytes, which must not be modified. */
    public byte[] utf8() {
        return utf8;
    }

    /**
     * Returns the version 5 UUID of the name. This is the stream's partition key unless the client
     * specifies another key or the name has a tag; see {@link PartitionKeyRule}.
     */
    public PartitionKey defaultPartitionKey() {
        PartitionKey known = defaultPartitionKey;
        if (known == null) {
            known = NameBasedUuid.of(utf8, 0, utf8.length);
            defaultPartitionKey = known;
        }
        return known;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StreamId that && Arrays.equals(utf8, that.utf8);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(defaultPartitionKey().leastSignificantBits());
    }

    @Override
    public String toString() {
        return new String(utf8, StandardCharsets.UTF_8);
    }
}
