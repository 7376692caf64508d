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
 * Flags the catalogue row that holds the first remaining events of each stream, in a store with
 * expired events. Looking for version 0 is not enough there, because a stream's first events or
 * earlier generations may have expired.
 */
final class FirstStreamRowFlagger {
    private FirstStreamRowFlagger() {}

    /**
     * Returns the rows with their start flags set. {@code isKnown} matches the streams that have
     * in-memory rows between the files and these rows.
     */
    static RowCursor mark(
            EventRowAggregator rows,
            CatalogueFileSet.FileSetView files,
            Predicate<CatalogueRow> isKnown,
            BucketReader reader)
            throws IOException {
        Map<Integer, Long> ends = files.sequenceEnds();
        StreamRowExistenceChecker earlier = new StreamRowExistenceChecker(files.files());
        BitSet begins = new BitSet();
        Int2IntHashMap added = new Int2IntHashMap(0);
        try (FrameCursor frames = reader.cursor()) {
            RowCursor all = rows.cursor();
            int n = 0;
            for (CatalogueRow row = all.next(); row != null; row = all.next(), n++) {
                if (row.kind() != CatalogueRowKind.STREAM || row.begins() || isKnown.test(row))
                    continue;
                int partitionId = row.partitionId();
                // Fast path: most streams continue from a stored event, which is cheaper to find.
                boolean continues =
                        reader.isStoredBefore(
                                frames,
                                partitionId,
                                StreamId.ofUtf8(row.name()),
                                row.lastVersion() - row.events(),
                                ends.getOrDefault(partitionId, 0L));
                if (!continues && !earlier.contains(row)) {
                    begins.set(n);
                    added.put(partitionId, added.get(partitionId) + 1);
                }
            }
        }
        RowCursor all = rows.cursor();
        int[] next = {0};
        return () -> {
            CatalogueRow row = all.next();
            if (row != null && row.kind() == CatalogueRowKind.PARTITION) {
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
