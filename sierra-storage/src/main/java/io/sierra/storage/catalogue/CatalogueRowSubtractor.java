package io.sierra.storage.catalogue;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the rows of one stream catalogue file after subtracting the counts of events that have
 * expired. A row with no events left is dropped. A stream whose rows in all earlier files were
 * dropped now starts in this file.
 */
final class CatalogueRowSubtractor {
    private final CatalogueFile file;
    private final List<CatalogueFile> toSubtract;
    private final List<CatalogueFile> expired;
    private final List<CatalogueFile> earlier;

    /** Change in the number of streams that start in this file, by partition. */
    private final Map<Integer, Long> streamCountChanges = new HashMap<>();

    /**
     * Computes the changes to the stream counts.
     *
     * @param toSubtract the deltas that still have to be subtracted from this file
     * @param expired all deltas for this file and for the earlier files
     * @param earlier all earlier files, already compacted
     */
    CatalogueRowSubtractor(
            CatalogueFile file,
            List<CatalogueFile> toSubtract,
            List<CatalogueFile> expired,
            List<CatalogueFile> earlier)
            throws IOException {
        this.file = file;
        this.toSubtract = toSubtract;
        this.expired = expired;
        this.earlier = earlier;
        CatalogueFile.RowFinder finder = file.new RowFinder();
        SubtractionPass pass = new SubtractionPass();
        RowCursor keys = merged(expired);
        for (CatalogueRow key = keys.next(); key != null; key = keys.next()) {
            CatalogueRow row = key.kind() == CatalogueRowKind.STREAM ? finder.find(key) : null;
            if (row == null) continue;
            CatalogueRow left = pass.compact(row);
            long change = (left == null ? 0 : left.streams()) - row.streams();
            if (change != 0) streamCountChanges.merge(row.partitionId(), change, Long::sum);
        }
    }

    private static RowCursor merged(List<CatalogueFile> files) throws IOException {
        return new MergingRowCursor(files.stream().map(CatalogueFile::rows).toList());
    }

    /** Returns true if compaction would not change the file. */
    boolean isUnchanged() {
        return toSubtract.isEmpty() && streamCountChanges.isEmpty();
    }

    RowCursor cursor() throws IOException {
        RowCursor deltas = merged(toSubtract);
        RowCursor counts =
                () -> {
                    CatalogueRow row = deltas.next();
                    return row != null && row.kind() == CatalogueRowKind.EXPIRED ? row : null;
                };
        RowCursor all = new MergingRowCursor(List.of(file.rows(), counts));
        SubtractionPass pass = new SubtractionPass();
        return () -> {
            for (CatalogueRow row = all.next(); row != null; row = all.next()) {
                CatalogueRow left = pass.compact(row);
                if (left != null) return left;
            }
            return null;
        };
    }

    /** One pass over the file's rows, which must be supplied in ascending order. */
    private final class SubtractionPass {
        private final ForwardRowSearch deltas = new ForwardRowSearch(merged(toSubtract));
        private final ForwardRowSearch affected = new ForwardRowSearch(merged(expired));
        private final StreamRowExistenceChecker before = new StreamRowExistenceChecker(earlier);

        SubtractionPass() throws IOException {}

        /** Returns a row minus its expired events, or null if no events remain. */
        @Nullable CatalogueRow compact(CatalogueRow row) throws IOException {
            CatalogueRow delta = deltas.find(row);
            return switch (row.kind()) {
                case EXPIRED, SEGMENT, SUM -> row;
                case PARTITION -> {
                    CatalogueRow left = row.copy();
                    left.setValue(1, row.value(1) - (delta == null ? 0 : delta.value(1)));
                    left.setValue(
                            2,
                            row.value(2) + streamCountChanges.getOrDefault(row.partitionId(), 0L));
                    yield left;
                }
                case NAME, DAY -> {
                    CatalogueRow left = row.copy();
                    left.setValue(0, row.value(0) - (delta == null ? 0 : delta.value(0)));
                    yield left.value(0) > 0 ? left : null;
                }
                case STREAM ->
                        compactStream(row, row.events() - (delta == null ? 0 : delta.events()));
            };
        }

        private @Nullable CatalogueRow compactStream(CatalogueRow row, long events)
                throws IOException {
            if (events <= 0) return null;
            if (affected.find(row) == null) return row;
            CatalogueRow left = row.copy();
            left.setWeight(events, row.begins() || !before.contains(row));
            return left;
        }
    }

    /** Looks up the rows of a cursor in ascending key order. */
    private static final class ForwardRowSearch {
        private final RowCursor rows;
        private @Nullable CatalogueRow row;

        ForwardRowSearch(RowCursor rows) throws IOException {
            this.rows = rows;
            this.row = rows.next();
        }

        @Nullable CatalogueRow find(CatalogueRow key) throws IOException {
            while (row != null && row.compareTo(key) < 0) row = rows.next();
            return row != null && row.hasKeyOf(key) ? row : null;
        }
    }
}
