package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks whether the server already has events with given ids. A probe is an append with an
 * impossible expected version. It stores nothing, and unlike {@code EGET} it also finds expired
 * events that are not yet compacted.
 */
final class ExistingEventIdProbe {
    static final long IMPOSSIBLE_VERSION = Long.MAX_VALUE;

    /** The result for an event that is not stored. */
    static final long MISSING = -2;

    /** The result for an id that is stored with different contents but cannot be read. */
    static final long UNKNOWN_VERSION = -1;

    private ExistingEventIdProbe() {}

    /** Returns each event's stored version, {@link #MISSING} or {@link #UNKNOWN_VERSION}. */
    static List<Long> versionsOf(List<EventLine> events, ReconnectingClient link)
            throws IOException {
        List<RespValue> replies = probe(events, link);
        List<Long> versions = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            if (replies.get(i) instanceof RespValue.Failed error) {
                boolean isStored = error.code().equals(ImportBatch.ID_CONFLICT);
                versions.add(isStored ? versionOfId(events.get(i), link) : MISSING);
            } else {
                versions.add(replies.get(i).asDictionary().number("stream_version"));
            }
        }
        return versions;
    }

    /** Looks up the version of an event whose id is stored with different contents. */
    static long versionOfId(EventLine event, ReconnectingClient link) throws IOException {
        RespValue reply = link.call(event.lookup(), "NOPERM");
        if (!(reply instanceof RespValue.Dictionary stored)) {
            return UNKNOWN_VERSION;
        }
        return stored.text("stream_id").equals(event.stream())
                ? stored.number("stream_version")
                : MISSING;
    }

    static List<RespValue> probe(List<EventLine> events, ReconnectingClient link)
            throws IOException {
        List<List<Object>> commands =
                events.stream()
                        .map(event -> ImportBatch.append(event, IMPOSSIBLE_VERSION))
                        .toList();
        List<RespValue> replies = link.callAll(commands, ImportBatch.rejections());
        for (RespValue reply : replies) {
            if (reply instanceof RespValue.Failed error
                    && !ImportBatch.isVersionConflict(error)
                    && !ImportBatch.affectsOnlyThisEvent(error)) {
                throw RespValue.unexpected(error);
            }
        }
        return replies;
    }
}
