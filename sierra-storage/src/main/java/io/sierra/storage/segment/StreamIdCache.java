package io.sierra.storage.segment;

import io.sierra.protocol.id.StreamId;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Cache of streams that were recently read in frames. Making a {@link StreamId} takes a SHA-1, and
 * a reader of a log meets the same streams again and again. Not for use by several threads.
 */
final class StreamIdCache {
    /** A power of two. At 100 bytes or so each they are no burden to a reader that lives long. */
    private static final int PLACES = 1024;

    /** Streams by place: each has one, and the last one that was met there has it. */
    private final @Nullable StreamId[] met = new StreamId[PLACES];

    /** The stream with this name; the array belongs to it from then on. */
    StreamId of(byte[] utf8) {
        int hash = Arrays.hashCode(utf8);
        int place = (hash ^ (hash >>> 16)) & (PLACES - 1);
        StreamId known = met[place];
        if (known == null || !Arrays.equals(known.utf8(), utf8)) {
            known = StreamId.ofUtf8(utf8);
            met[place] = known;
        }
        return known;
    }
}
