package io.sierra.server.info;

import io.sierra.protocol.id.StreamId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the XADD commands whose trim option ({@code MAXLEN} or {@code MINID}) was ignored. Their
 * applications expect a bounded stream, so operators need to know that it keeps growing.
 * Thread-safe.
 */
public final class IgnoredTrimOptionCounter {
    private static final Logger LOG = LoggerFactory.getLogger(IgnoredTrimOptionCounter.class);

    /** Maximum number of stream names to log. INFO omits them, as its users may lack permission. */
    private static final int MAX_LOGGED = 20;

    /** Maximum number of streams to track. Appends to further streams are still counted. */
    private static final int MAX_STREAMS = 10_000;

    private final Set<StreamId> streams = ConcurrentHashMap.newKeySet();
    private final LongAdder appends = new LongAdder();

    public void add(StreamId stream) {
        appends.increment();
        boolean isNew =
                !streams.contains(stream) && streams.size() < MAX_STREAMS && streams.add(stream);
        if (isNew && streams.size() <= MAX_LOGGED) {
            LOG.info(
                    "ignoring the trim option of XADD for stream {}: to enable it, set the"
                            + " retention policy ERETAIN <pattern> ASKED",
                    stream);
        }
    }

    void stats(InfoWriter out) {
        out.field("untrimmed_streams", streams.size());
        out.field("untrimmed_appends", appends.sum());
    }
}
