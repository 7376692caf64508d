package io.sierra.storage.catalogue;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import java.io.IOException;
import java.util.BitSet;
import java.util.Map;
import java.util.function.Predicate;
import org.agrona.collections.Int2IntHashMap;

/**
 * Marks where streams begin in a store with expiry. Version 0 does not tell it there: the stream
 * may have lost its first events, or all of an earlier life.
 */
final class StreamStartMarker {
    private StreamStartMarker() {}

    /**
     * The rows of events that follow those in files.
     *
     * @param isKnown tells streams with rows between the files and these
     */
    static RowCursor marked(
            EventRowAggregator rows, CatalogueFileSet.Held files, Predicate<CatalogueRow> isKnown, BucketReader reader)
            throws IOException {
        Map<Integer, Long> ends = files.sequenceEnds();
        StreamRowProbe earlier = new StreamRowProbe(files.files());
        BitSet begins = new BitSet();
        Int2IntHashMap added = new Int2IntHashMap(0);
        try (FrameCursor frames = reader.cursor()) {
            RowCursor all = rows.cursor();
            int n = 0;
            for (CatalogueRow row = all.next(); row != null; row = all.next(), n++) {
                if (row.kind() != RowKind.STREAM || row.begins() || isKnown.test(row)) continue;
                int partitionId = row.partitionId();
                // Most streams go on from an event that is there, which is quicker to find.
                boolean goesOn =
                        reader.isStoredBefore(
                                frames,
                                partitionId,
                                StreamId.ofUtf8(row.name()),
                                row.lastVersion() - row.events(),
                                ends.getOrDefault(partitionId, 0L));
                if (!goesOn && !earlier.have(row)) {
                    begins.set(n);
                    added.put(partitionId, added.get(partitionId) + 1);
                }
            }
        }
        RowCursor all = rows.cursor();
        int[] next = {0};
        return () -> {
            CatalogueRow row = all.next();
            if (row != null && row.kind() == RowKind.PARTITION) {
                row = row.copy();
                row.setValue(2, row.value(2) + added.get(row.partitionId()));
            } else if (row != null && begins.get(next[0])) {
                row = row.copy();
                row.setWeight(row.events(), /* begins= */ true);
            }
            next[0]++;
            return row;
        };
    }
}
