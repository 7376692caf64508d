package io.sierra.storage.catalogue;

import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expired events from the counts in the stream catalogue's files, by subtracting the rows
 * that {@link ExpiredRowFileStore} has recorded. Files are replaced one by one, oldest first, and
 * the work can be repeated after a crash. No file may be built or merged concurrently.
 */
record CatalogueCompactor(
        Device device,
        CatalogueFileSet files,
        ExpiredRowFileStore expired,
        BooleanSupplier cancelled) {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogueCompactor.class);

    /**
     * Applies and deletes the deltas; returns false if files were dropped for a rebuild instead.
     *
     * @param held all catalogue files; the compacted segments must not be in part files
     */
    boolean run(List<ExpiredRowFileStore.DeltaId> ids, List<CatalogueFile> held)
            throws IOException {
        Map<ExpiredRowFileStore.DeltaId, CatalogueFile> opened = new LinkedHashMap<>();
        try {
            for (ExpiredRowFileStore.DeltaId id : ids) opened.put(id, expired.open(id));
            replaceFiles(opened, held);
            expired.delete(ids);
            return true;
        } catch (CorruptCatalogueException e) {
            LOG.warn(
                    "rebuilding a file of the stream list and all later files: {}", e.getMessage());
            // Drop the later files too, because their stream start flags cannot be corrected.
            int first = files.dropFrom(e.id().firstSegment());
            expired.delete(ids.stream().filter(id -> id.segment() >= first).toList());
            return false;
        } finally {
            opened.values().forEach(CatalogueFile::release);
        }
    }

    private void replaceFiles(
            Map<ExpiredRowFileStore.DeltaId, CatalogueFile> opened, List<CatalogueFile> held)
            throws IOException {
        List<CatalogueFile> earlier = new ArrayList<>();
        List<CatalogueFile> written = new ArrayList<>();
        try {
            for (CatalogueFile file : held) {
                List<CatalogueFile> deltasSoFar =
                        opened.values().stream()
                                .filter(rows -> rows.id().firstSegment() <= file.id().lastSegment())
                                .toList();
                CatalogueRowSubtractor rows =
                        new CatalogueRowSubtractor(
                                file,
                                unappliedDeltas(file, opened),
                                deltasSoFar,
                                List.copyOf(earlier));
                if (rows.isUnchanged()) {
                    earlier.add(file);
                } else {
                    new CatalogueFileWriter(device, cancelled)
                            .write(file.id(), rows.cursor(), () -> WritePace.STEADY);
                    written.add(CatalogueFile.open(device, file.id()));
                    earlier.add(written.getLast());
                }
            }
        } finally {
            files.replace(written); // atomically, or a count would miss streams
        }
    }

    /** Returns the deltas that have not yet been subtracted from a file. */
    private static List<CatalogueFile> unappliedDeltas(
            CatalogueFile file, Map<ExpiredRowFileStore.DeltaId, CatalogueFile> opened)
            throws CorruptCatalogueException {
        List<CatalogueFile> counted = new ArrayList<>();
        Map<Integer, Long> known = new HashMap<>();
        for (Map.Entry<ExpiredRowFileStore.DeltaId, CatalogueFile> rows : opened.entrySet()) {
            int segment = rows.getKey().segment();
            if (!file.id().segments().contains(segment)) continue;
            long recorded = known.computeIfAbsent(segment, file::expiredIn);
            long before = rows.getKey().before();
            long after = before + rows.getValue().expiredIn(segment);
            if (recorded == before) {
                counted.add(rows.getValue());
                known.put(segment, after);
            } else if (recorded < after) { // built during a compaction, or from corrupt frames
                throw new CorruptCatalogueException(
                        file.id(),
                        "the file records %d expired events in segment %d, expected %d or %d"
                                .formatted(recorded, segment, before, after));
            }
        }
        return counted;
    }
}
