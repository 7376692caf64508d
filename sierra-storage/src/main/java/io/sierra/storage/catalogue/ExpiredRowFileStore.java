package io.sierra.storage.catalogue;

import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.FrameCursor;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stores the pending corrections of the stream catalogue (the list of streams and event counts).
 * Each correction, an <i>expiry delta</i>, is a file with the catalogue rows of the expired events
 * that compaction removes from one segment. It is written before the compaction, while the events
 * are readable, and deleted once it has been subtracted from the catalogue files. No other segment
 * has to be read.
 *
 * <p>A delta's name includes the number of events that had already expired in its segment.
 * Catalogue files record the same number, so no delta is subtracted twice.
 */
final class ExpiredRowFileStore {
    /** Maximum number of frames per file, because their rows are buffered on the heap. */
    private static final int MAX_FRAMES = 200_000;

    private static final Pattern NAME = Pattern.compile("(\\d{10})\\.expired-(\\d{1,18})\\.cidx");

    private final Device device;
    private final UUID storeId;
    private final int bucketId;

    /**
     * The deltas on disk, or null at first and after a failure. Listing the directory each time
     * would take longer with every segment, because each has a selection file there.
     */
    private @Nullable Set<DeltaId> known;

    /** Identifies a delta; {@code before} counts the segment's previously expired events. */
    record DeltaId(int segment, long before) {}

    ExpiredRowFileStore(Device device, UUID storeId, int bucketId) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
    }

    /**
     * Writes deltas for the events that the tombstones expire, replacing any deltas left by an
     * aborted compaction. Returns the number of events already removed from the segment.
     *
     * @param frames all frames of the segment, in ascending order
     */
    long write(
            int segment,
            long[] frames,
            FrameCursor cursor,
            TombstoneSet tombstones,
            BooleanSupplier cancelled)
            throws IOException {
        long expired =
                new SegmentCatalogueRowBuilder(segment, cancelled).countExpired(frames, cursor);
        delete(
                list().stream()
                        .filter(id -> id.segment == segment && id.before >= expired)
                        .toList());
        long before = expired;
        for (int first = 0; first < frames.length; first += MAX_FRAMES) {
            long[] batch =
                    Arrays.copyOfRange(frames, first, Math.min(frames.length, first + MAX_FRAMES));
            EventRowAggregator rows =
                    new SegmentCatalogueRowBuilder(segment, cancelled)
                            .readExpiring(batch, cursor, tombstones);
            CatalogueRow count = rows.cursor().next();
            if (count == null) continue;
            DeltaId id = new DeltaId(segment, before);
            write(id, rows.cursor(), cancelled);
            before += count.value(0);
        }
        return expired;
    }

    private void write(DeltaId id, RowCursor rows, BooleanSupplier cancelled) throws IOException {
        try {
            new CatalogueFileWriter(device, cancelled)
                    .write(fileId(id), pathOf(id), rows, () -> WritePace.STEADY);
        } catch (IOException | RuntimeException | Error e) {
            forget(); // the file may exist
            throw e;
        }
        updateKnown(ids -> ids.add(id));
    }

    private synchronized void updateKnown(Consumer<Set<DeltaId>> change) {
        if (known != null) change.accept(known);
    }

    private synchronized void forget() {
        known = null;
    }

    /** Returns all deltas, in the order in which they must be applied. */
    synchronized List<DeltaId> list() throws IOException {
        if (known == null) known = new HashSet<>(listDirectory());
        return known.stream()
                .sorted(
                        Comparator.comparingInt(DeltaId::segment)
                                .thenComparingLong(DeltaId::before))
                .toList();
    }

    private List<DeltaId> listDirectory() throws IOException {
        return device.list(CatalogueFileId.directory(bucketId)).stream()
                .map(NAME::matcher)
                .filter(Matcher::matches)
                .filter(name -> Long.parseLong(name.group(1)) <= Integer.MAX_VALUE)
                .map(name ->
                        new DeltaId(Integer.parseInt(name.group(1)), Long.parseLong(name.group(2))))
                .toList();
    }

    CatalogueFile open(DeltaId id) throws IOException {
        try {
            return CatalogueFile.open(device, fileId(id), pathOf(id));
        } catch (IOException e) {
            forget(); // the file may be missing
            throw e;
        }
    }

    void delete(List<DeltaId> ids) throws IOException {
        for (DeltaId id : ids) delete(id);
        if (!ids.isEmpty()) device.syncDirectory(CatalogueFileId.directory(bucketId));
    }

    private synchronized void delete(DeltaId id) throws IOException {
        device.delete(pathOf(id));
        updateKnown(ids -> ids.remove(id));
    }

    private CatalogueFileId fileId(DeltaId id) {
        return new CatalogueFileId(storeId, bucketId, id.segment, id.segment);
    }

    private String pathOf(DeltaId id) {
        return String.format(
                Locale.ROOT,
                "%s/%010d.expired-%d.cidx",
                CatalogueFileId.directory(bucketId),
                id.segment,
                id.before);
    }
}
