package io.sierra.consumers.streamgroups;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning if an {@code XADD} was dropped as a duplicate of an entry that a consumer group
 * has delivered but not seen acknowledged. This suggests that a consumer added the entry again in
 * order to retry it. The server cannot tell that from a producer that repeats its append, so the
 * retry is lost.
 */
record DeduplicatedRequeueWarning(TrackedEntry entry) implements MonitoringCall {
    private static final Logger LOG = LoggerFactory.getLogger(DeduplicatedRequeueWarning.class);

    /** Checks while planning, because an XACK in the same batch would remove the entry. */
    @Override
    public @Nullable GroupRequest planRequest(CallBatch round) {
        LoadedConsumerGroups groups = round.groups();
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
    public void reply(CallBatch round) {}

    @Override
    public void fail(String error) {}
}
