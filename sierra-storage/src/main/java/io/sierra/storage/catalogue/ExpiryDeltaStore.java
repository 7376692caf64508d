package io.sierra.storage.catalogue;

import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.FrameCursor;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Files with the rows of events that a rewrite takes out of a segment. They are written before it,
 * while the events can be read, and deleted when the catalogue has taken them off its own files. So
 * no other segment has to be read for that.
 *
 * <p>A file is named by how many events of its segment had expired before these. Each file of the
 * catalogue has that number, too, so nothing is taken off twice.
 */
final class ExpiryDeltaStore {
    /** Frames of one file, whose rows are on the heap until it is written. */
    private static final int MAX_FRAMES = 200_000;

    private static final Pattern NAME = Pattern.compile("(\\d{10})\\.expired-(\\d{1,18})\\.cidx");

    private final Device device;
    private final UUID storeId;
    private final int bucketId;

    /**
     * Name of one of the files.
     *
     * @param before events of the segment that had expired earlier
     */
    record Id(int segment, long before) {}

    ExpiryDeltaStore(Device device, UUID storeId, int bucketId) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
    }

    /**
     * Writes the rows of a segment's events that these orders let expire, in the place of those
     * that an attempt without a rewrite has left.
     *
     * @param frames all of the segment, ascending
     * @return number of events that have already been removed from the segment
     */
    long write(
            int segment,
            long[] frames,
            FrameCursor cursor,
            Erasures orders,
            BooleanSupplier cancelled)
            throws IOException {
        long expired = new SegmentRowScanner(segment, cancelled).countExpired(frames, cursor);
        delete(
                list().stream()
                        .filter(id -> id.segment == segment && id.before >= expired)
                        .toList());
        long before = expired;
        for (int first = 0; first < frames.length; first += MAX_FRAMES) {
            long[] some =
                    Arrays.copyOfRange(frames, first, Math.min(frames.length, first + MAX_FRAMES));
            EventRowAggregator rows = new SegmentRowScanner(segment, cancelled).readExpiring(some, cursor, orders);
            CatalogueRow count = rows.cursor().next();
            if (count == null) continue;
            Id id = new Id(segment, before);
            new CatalogueFileWriter(device, cancelled)
                    .write(fileId(id), pathOf(id), rows.cursor(), () -> WritePace.STEADY);
            before += count.value(0);
        }
        return expired;
    }

    /** All files, in the order in which they apply. */
    List<Id> list() throws IOException {
        return device.list(CatalogueFileId.directory(bucketId)).stream()
                .map(NAME::matcher)
                .filter(Matcher::matches)
                .filter(name -> Long.parseLong(name.group(1)) <= Integer.MAX_VALUE)
                .map(name -> new Id(Integer.parseInt(name.group(1)), Long.parseLong(name.group(2))))
                .sorted(Comparator.comparingInt(Id::segment).thenComparingLong(Id::before))
                .toList();
    }

    CatalogueFile open(Id id) throws IOException {
        return CatalogueFile.open(device, fileId(id), pathOf(id));
    }

    void delete(List<Id> ids) throws IOException {
        for (Id id : ids) device.delete(pathOf(id));
        if (!ids.isEmpty()) device.syncDirectory(CatalogueFileId.directory(bucketId));
    }

    private CatalogueFileId fileId(Id id) {
        return new CatalogueFileId(storeId, bucketId, id.segment, id.segment);
    }

    private String pathOf(Id id) {
        return String.format(
                Locale.ROOT,
                "%s/%010d.expired-%d.cidx",
                CatalogueFileId.directory(bucketId),
                id.segment,
                id.before);
    }
}
