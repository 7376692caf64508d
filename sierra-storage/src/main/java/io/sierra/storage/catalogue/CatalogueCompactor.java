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
 * Takes {@link ExpiryDeltaStore} off the files of a catalogue. Each file is replaced by itself, the
 * oldest first; after a crash all of it may be done again. No file may be made or merged meanwhile.
 */
final class CatalogueCompactor {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogueCompactor.class);

    private final Device device;
    private final CatalogueFileSet files;
    private final ExpiryDeltaStore expired;
    private final BooleanSupplier cancelled;

    CatalogueCompactor(Device device, CatalogueFileSet files, ExpiryDeltaStore expired, BooleanSupplier cancelled) {
        this.device = device;
        this.files = files;
        this.expired = expired;
        this.cancelled = cancelled;
    }

    /**
     * Takes these off, and deletes them.
     *
     * @param held all files; the segments that have lost events are in no parts
     * @return false if files were dropped instead, to be made again from the frames
     */
    boolean run(List<ExpiryDeltaStore.Id> ids, List<CatalogueFile> held) throws IOException {
        Map<ExpiryDeltaStore.Id, CatalogueFile> opened = new LinkedHashMap<>();
        try {
            for (ExpiryDeltaStore.Id id : ids) opened.put(id, expired.open(id));
            replaceFiles(opened, held);
            expired.delete(ids);
            return true;
        } catch (CorruptCatalogueException e) {
            LOG.warn(
                    "rebuilding a file of the stream list and all later files: {}", e.getMessage());
            // Later files go, too: nothing else tells in which of them streams begin now.
            int first = files.dropFrom(e.id().firstSegment());
            expired.delete(ids.stream().filter(id -> id.segment() >= first).toList());
            return false;
        } finally {
            opened.values().forEach(CatalogueFile::release);
        }
    }

    private void replaceFiles(Map<ExpiryDeltaStore.Id, CatalogueFile> opened, List<CatalogueFile> held)
            throws IOException {
        List<CatalogueFile> earlier = new ArrayList<>();
        List<CatalogueFile> written = new ArrayList<>();
        try {
            for (CatalogueFile file : held) {
                List<CatalogueFile> upToIt =
                        opened.values().stream()
                                .filter(rows -> rows.id().firstSegment() <= file.id().lastSegment())
                                .toList();
                RowSubtractor rows =
                        new RowSubtractor(
                                file, countedIn(file, opened), upToIt, List.copyOf(earlier));
                if (rows.areUnchanged()) {
                    earlier.add(file);
                } else {
                    new CatalogueFileWriter(device, cancelled)
                            .write(file.id(), rows.cursor(), () -> WritePace.STEADY);
                    written.add(CatalogueFile.open(device, file.id()));
                    earlier.add(written.getLast());
                }
            }
        } finally {
            files.replace(written); // at one instant, or a count would miss streams
        }
    }

    /** Those rows of expired events that a file still counts. */
    private static List<CatalogueFile> countedIn(CatalogueFile file, Map<ExpiryDeltaStore.Id, CatalogueFile> opened)
            throws CorruptCatalogueException {
        List<CatalogueFile> counted = new ArrayList<>();
        Map<Integer, Long> known = new HashMap<>();
        for (Map.Entry<ExpiryDeltaStore.Id, CatalogueFile> rows : opened.entrySet()) {
            int segment = rows.getKey().segment();
            if (!file.id().segments().contains(segment)) continue;
            long has = known.computeIfAbsent(segment, file::expiredIn);
            long before = rows.getKey().before();
            long after = before + rows.getValue().expiredIn(segment);
            if (has == before) {
                counted.add(rows.getValue());
                known.put(segment, after);
            } else if (has < after) { // it was made during a rewrite, or of damaged frames
                throw new CorruptCatalogueException(
                        file.id(),
                        "the file records %d expired events in segment %d, expected %d or %d"
                                .formatted(has, segment, before, after));
            }
        }
        return counted;
    }
}
