package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.agrona.collections.Long2LongHashMap;

/**
 * Before an export file is imported, reports the file's events that can no longer be appended in
 * order, because the target store lacks them but already has later events of their stream. Unlike
 * {@link ImportVersionConflictCheck}, it relies only on event ids, because versions may decrease in
 * concatenated exports.
 */
final class MissingEarlierEventCheck {
    private final ReconnectingClient link;
    private final ImportProgressReporter log;

    /** By the hash of a stream and its source partition, the version of the first new line. */
    private final Long2LongHashMap firstNew = new Long2LongHashMap(Long.MAX_VALUE);

    MissingEarlierEventCheck(ReconnectingClient link, ImportProgressReporter log) {
        this.link = link;
        this.log = log;
    }

    static boolean appliesTo(EventLine line) {
        return line.isExported()
                && line.streamVersion() >= 0
                && StreamRef.hasApplicationEvents(line.stream());
    }

    void compare(List<ImportBatch.Item> batch) throws IOException {
        List<ImportBatch.Item> items = new ArrayList<>(batch);
        items.removeIf(item -> !appliesTo(item.event()));
        Map<StreamRef, StreamBounds> bounds =
                StreamBounds.of(
                        items.stream().map(item -> item.event().streamRef()).toList(), link);
        // In a trimmed stream, ReimportDetector skips the lines before a stored line.
        bounds.values().removeIf(stream -> !stream.exists() || stream.hasLostEvents());
        items.removeIf(item -> !bounds.containsKey(item.event().streamRef()));
        Iterator<RespValue> probes =
                ExistingEventIdProbe.probe(
                                items.stream().map(ImportBatch.Item::event).toList(), link)
                        .iterator();
        for (ImportBatch.Item item : items) {
            EventLine line = item.event();
            RespValue probe = probes.next();
            long hash = line.streamHash() + line.partitionId();
            if (ImportBatch.isVersionConflict(probe)) {
                firstNew.putIfAbsent(hash, line.streamVersion());
            } else if (probe instanceof RespValue.Dictionary
                    && firstNew.get(hash) < line.streamVersion()) {
                log.problem(
                        item.location(),
                        "version %d of stream %s is not in the store, but the later version in this line is"
                                .formatted(firstNew.remove(hash), line.stream()));
            }
        }
    }
}
