package io.sierra.server.streams;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if a deduplicated {@code XADD} names a pending entry. A consumer that adds an event again
 * to retry it cannot be told from a producer that repeats its append, and loses the retry.
 */
final class RequeueCheck implements ObservingCall {
    private static final Logger LOG = LoggerFactory.getLogger(RequeueCheck.class);

    private final Entry entry;

    RequeueCheck(Entry entry) {
        this.entry = entry;
    }

    /** Checks while planning, because an XACK in the same batch would remove the entry. */
    @Override
    public @Nullable GroupRequest plan(Round round) {
        StoredGroups groups = round.groups();
        for (Map.Entry<String, StreamGroup> named : groups.all().entrySet()) {
            if (named.getValue().pending().find(entry) != null
                    && groups.mayWarn(round.nowMillis())) {
                LOG.warn(
                        "an XADD to stream {} stored nothing, because its event_id is that of entry"
                            + " {}, which is pending in consumer group {}: to retry an entry, use"
                            + " XNACK instead of XADD and XACK",
                        groups.stream().id(),
                        entry.id(),
                        named.getKey());
            }
        }
        return null;
    }

    @Override
    public void answer(Round round) {}

    @Override
    public void fail(String error) {}
}
