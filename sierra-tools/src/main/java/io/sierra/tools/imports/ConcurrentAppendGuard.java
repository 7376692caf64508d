package io.sierra.tools.imports;

import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.agrona.collections.Long2LongHashMap;

/**
 * Stops an import if another writer has appended to a stream since the import compared its lines
 * with the store. That writer may be a second import that has stored the same lines under other
 * event ids.
 */
final class ConcurrentAppendGuard {
    /** Bounds the memory. Further streams are not guarded. */
    private static final long MAX_STREAMS = ImportFileValidator.TABLE_BYTES / 64;

    private final ImportOptions options;
    private final ImportFileSummary prescan;

    /** By stream hash, the position of the next append; 0 for a stream without events. */
    private final Long2LongHashMap ends = new Long2LongHashMap(0);

    ConcurrentAppendGuard(ImportOptions options, ImportFileSummary prescan) {
        this.options = options;
        this.prescan = prescan;
    }

    void expect(long hash, long end) {
        if (isTracked(hash)) {
            ends.put(hash, end);
        }
    }

    private boolean isTracked(long hash) {
        return ends.size() < MAX_STREAMS || ends.containsKey(hash);
    }

    void onStored(EventLine line, long position) {
        if (options.checksVersionOf(line)
                || (prescan.hasVersions() && !options.ignoresVersions())) {
            long hash = line.streamHash();
            expect(hash, Math.max(ends.get(hash), position + 1));
        }
    }

    /** Throws if another writer has appended after the comparison. */
    void check(List<ImportBatch.Item> items, Map<StreamRef, Long> versions, ReconnectingClient link)
            throws IOException {
        if (items.stream().noneMatch(item -> isGuarded(item) && hasGrown(item, versions))) {
            return;
        }
        // An append whose reply was lost, or another import of this file, also extends a stream.
        List<Long> positions =
                ExistingEventIdProbe.versionsOf(
                        items.stream().map(ImportBatch.Item::event).toList(), link);
        for (int i = 0; i < items.size(); i++) {
            ImportBatch.Item item = items.get(i);
            if (positions.get(i) != ExistingEventIdProbe.MISSING) {
                onStored(item.event(), positions.get(i));
            } else if (isGuarded(item) && hasGrown(item, versions)) {
                throw new CommandFailedException(
                        "%s: another client appended to stream %s during the import; run the import again to compare the file with the new events"
                                .formatted(item.location(), item.event().stream()));
            }
        }
    }

    private boolean isGuarded(ImportBatch.Item item) {
        return options.checksVersionOf(item.event());
    }

    private boolean hasGrown(ImportBatch.Item item, Map<StreamRef, Long> versions) {
        long hash = item.event().streamHash();
        return isTracked(hash)
                && Objects.requireNonNull(versions.get(item.event().streamRef())) >= ends.get(hash);
    }
}
