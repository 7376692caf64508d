package io.sierra.storage.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Reads event and stream counts directly from a bucket's catalogue files, for {@code sierradb
 * stats}, which runs outside the server.
 */
public final class CatalogueTotals {
    private final Map<Integer, Long> ends = new HashMap<>();
    private final Map<Integer, Long> events = new HashMap<>();
    private long hiddenStreams;
    private CatalogueFileId.FilePosition end = CatalogueFileId.FilePosition.FIRST;

    private CatalogueTotals() {}

    /** Reads the files up to the first that is missing or corrupt. */
    public static CatalogueTotals read(Device device, UUID storeId, int bucketId)
            throws IOException {
        CatalogueTotals totals = new CatalogueTotals();
        List<CatalogueFileId> ids =
                device.list(CatalogueFileId.directory(bucketId)).stream()
                        .flatMap(name -> CatalogueFileId.parse(storeId, bucketId, name).stream())
                        .sorted(
                                Comparator.comparingInt(CatalogueFileId::firstSegment)
                                        .thenComparingInt(id -> -id.lastSegment())
                                        .thenComparingInt(CatalogueFileId::part))
                        .toList();
        try {
            for (CatalogueFileId id : ids) {
                if (id.start().equals(totals.end)) {
                    totals.addAndClose(CatalogueFile.open(device, id));
                }
            }
        } catch (CorruptCatalogueException | NoSuchFileException _) {
            // The totals end before this file.
        }
        return totals;
    }

    private void addAndClose(CatalogueFile file) throws IOException {
        Map<Integer, Long> hidden = new HashMap<>();
        long streams = 0;
        try {
            for (SystemStreamKind kind : SystemStreamKind.values()) {
                if (SystemStreamKind.Reader.SUBSCRIPTION.omits(kind)) {
                    streams += count(file, kind.id().getBytes(UTF_8), hidden);
                }
            }
        } finally {
            file.release();
        }
        for (CatalogueRow row : file.summaryRows()) {
            if (row.kind() == CatalogueRowKind.PARTITION) {
                int id = row.partitionId();
                ends.put(id, row.value(0));
                events.merge(id, row.value(1) - hidden.getOrDefault(id, 0L), Long::sum);
            }
        }
        hiddenStreams += streams;
        end = file.id().end();
    }

    /** Adds the events of a prefix by partition, and returns the number of its streams. */
    private static long count(CatalogueFile file, byte[] prefix, Map<Integer, Long> found)
            throws IOException {
        StreamNameRange range = new StreamNameRange(prefix, CatalogueRow.NO_NAME);
        RowCursor rows = file.rowsFrom(CatalogueRow.of(CatalogueRowKind.STREAM, prefix, 0));
        long streams = 0;
        for (var row = rows.next(); row != null && range.hasPrefix(row.name()); row = rows.next()) {
            found.merge(row.partitionId(), row.events(), Long::sum);
            streams += row.streams();
        }
        return streams;
    }

    /** Returns the first segment that the files do not cover completely. */
    public int endSegment() {
        return end.segment();
    }

    /** Returns the exclusive end of the sequences that the files cover. */
    public long endSequence(int partitionId) {
        return ends.getOrDefault(partitionId, 0L);
    }

    /**
     * Returns the number of events, without the hidden records and those that compaction removed.
     */
    public long eventCount(int partitionId) {
        return events.getOrDefault(partitionId, 0L);
    }

    public long hiddenStreamCount() {
        return hiddenStreams;
    }
}
