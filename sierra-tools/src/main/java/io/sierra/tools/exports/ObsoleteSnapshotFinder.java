package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Finds snapshots that a client stored just after their stream was deleted. Clients ignore such a
 * snapshot, but after an import it would resurrect the deleted state, so export omits it.
 */
final class ObsoleteSnapshotFinder {
    private record Snapshot(RespValue event, StreamRef base, long coveredVersion) {}

    private ObsoleteSnapshotFinder() {}

    static Set<RespValue> in(List<RespValue.Dictionary> events, ReconnectingClient link)
            throws IOException {
        List<Snapshot> snapshots = new ArrayList<>();
        for (RespValue.Dictionary event : events) {
            String stream = event.text("stream_id");
            if (StreamRef.isSnapshotStream(stream)) {
                UUID key = UUID.fromString(event.text("partition_key"));
                StreamRef base = new StreamRef(stream, key).base();
                SnapshotStreamNaming.Header header =
                        SnapshotStreamNaming.parseHeader(event.bytes("metadata"));
                if (base != null && header != null) {
                    snapshots.add(new Snapshot(event, base, header.coveredVersion()));
                }
            }
        }
        Set<RespValue> obsolete = Collections.newSetFromMap(new IdentityHashMap<>());
        if (snapshots.isEmpty()) {
            return obsolete;
        }
        List<StreamRef> streams = snapshots.stream().map(Snapshot::base).toList();
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(streams, link);
        for (Snapshot snapshot : snapshots) {
            long begins = Objects.requireNonNull(bounds.get(snapshot.base())).begins();
            if (begins > 0 && snapshot.coveredVersion() < begins) {
                obsolete.add(snapshot.event());
            }
        }
        return obsolete;
    }
}
