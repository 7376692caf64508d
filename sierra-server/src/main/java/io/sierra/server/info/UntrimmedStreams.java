package io.sierra.server.info;

import io.sierra.protocol.id.StreamId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends since the start that asked for a stream to be trimmed, in vain. Their programs expect a
 * short stream, so the operator has to learn that it grows. Any thread.
 */
public final class UntrimmedStreams {
    private static final Logger LOG = LoggerFactory.getLogger(UntrimmedStreams.class);

    /** Streams that the log names; INFO names none, since its users may not read all streams. */
    private static final int MAX_LOGGED = 20;

    /** Streams that are told apart; further ones count only as appends. */
    private static final int MAX_STREAMS = 10_000;

    private final Set<StreamId> streams = ConcurrentHashMap.newKeySet();
    private final LongAdder appends = new LongAdder();

    /** Counts an append. */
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
