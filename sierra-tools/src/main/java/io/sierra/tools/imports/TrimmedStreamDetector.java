package io.sierra.tools.imports;

import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.agrona.collections.LongHashSet;

/**
 * During an import from a pipe, finds the first line whose stream has been trimmed in the store,
 * because such a line may have been imported before and have expired. A stream is checked only at
 * its first line, so that a retention policy does not hold up the pipe that feeds the stream.
 */
final class TrimmedStreamDetector {
    /** Bounds the memory. Further streams are checked at every line. */
    private static final long MAX_STREAMS = ImportFileValidator.TABLE_BYTES / 64;

    private final ReconnectingClient link;
    private final LongHashSet checked = new LongHashSet();

    TrimmedStreamDetector(ReconnectingClient link) {
        this.link = link;
    }

    /** Returns the number of lines before the first line of a trimmed stream. */
    int countUntrimmed(List<ImportBatch.Item> items) throws IOException {
        List<StreamRef> unchecked = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            long hash = item.event().streamHash();
            if (checked.size() < MAX_STREAMS ? checked.add(hash) : !checked.contains(hash)) {
                unchecked.add(item.event().streamRef());
            }
        }
        if (unchecked.isEmpty() || !StreamBounds.canExpire(link)) {
            return items.size();
        }
        Map<StreamRef, StreamBounds> trimmed = StreamBounds.of(unchecked, link);
        trimmed.values().removeIf(bounds -> !bounds.hasLostEvents());
        return (int)
                items.stream()
                        .takeWhile(item -> !trimmed.containsKey(item.event().streamRef()))
                        .count();
    }
}
