package io.sierra.consumers.gaps;

import io.sierra.protocol.id.StreamId;
import java.util.List;

/** The streams that a consumer's user may read. Prefixes are in UTF-8. */
public interface ReadableStreams {
    boolean mayRead(StreamId stream);

    /** Returns true if all streams with this prefix are readable. */
    boolean mayReadAllWithPrefix(byte[] prefix);

    /** Returns prefixes that together cover all readable streams that begin with {@code prefix}. */
    List<byte[]> readablePrefixesUnder(byte[] prefix);
}
