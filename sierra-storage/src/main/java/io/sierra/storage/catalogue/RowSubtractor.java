package io.sierra.storage.catalogue;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a file without expired events, see {@link ExpiryDeltaStore}. A row goes with its last
 * event. A stream that has lost its rows in all earlier files begins in this one.
 */
final class RowSubtractor {
    private final CatalogueFile file;
    private final List<CatalogueFile> toSubtract;
    private final List<CatalogueFile> expired;
    private final List<CatalogueFile> earlier;

    /** Change in the number of streams that begin here, by partition. */
    private final Map<Integer, Long> moreStreams = new HashMap<>();

    /**
     * Finds out what changes.
     *
     * @param toSubtract rows of expired events that the file still counts
     * @param expired those, and those of the earlier files
     * @param earlier all files before it, as they are from now on
     */
    RowSubtractor(
            CatalogueFile file, List<CatalogueFile> toSubtract, List<CatalogueFile> expired, List<CatalogueFile> earlier)
            throws IOException {
        this.file = file;
        this.toSubtract = toSubtract;
        this.expired = expired;
        this.earlier = earlier;
        CatalogueFile.Finder finder = file.new Finder();
        Pass pass = new Pass();
        RowCursor keys = merged(expired);
        for (CatalogueRow key = keys.next(); key != null; key = keys.next()) {
            CatalogueRow row = key.kind() == RowKind.STREAM ? finder.find(key) : null;
            if (row == null) continue;
            CatalogueRow left = pass.thin(row);
            long more = (left == null ? 0 : left.streams()) - row.streams();
            if (more != 0) moreStreams.merge(row.partitionId(), more, Long::sum);
        }
    }

    private static RowCursor merged(List<CatalogueFile> files) throws IOException {
        return new MergingRowCursor(files.stream().map(CatalogueFile::rows).toList());
    }

    /** Whether they are those of the file. */
    boolean areUnchanged() {
        return toSubtract.isEmpty() && moreStreams.isEmpty();
    }

    RowCursor cursor() throws IOException {
        RowCursor gone = merged(toSubtract);
        RowCursor counts =
                () -> {
                    CatalogueRow row = gone.next();
                    return row != null && row.kind() == RowKind.EXPIRED ? row : null;
                };
        RowCursor all = new MergingRowCursor(List.of(file.rows(), counts));
        Pass pass = new Pass();
        return () -> {
            for (CatalogueRow row = all.next(); row != null; row = all.next()) {
                CatalogueRow left = pass.thin(row);
                if (left != null) return left;
            }
            return null;
        };
    }

    /** Takes rows of the file in ascending order. */
    private final class Pass {
        private final Search gone = new Search(merged(toSubtract));
        private final Search concerned = new Search(merged(expired));
        private final StreamRowProbe before = new StreamRowProbe(earlier);

        Pass() throws IOException {}

        /** What is left of a row; null if nothing is. */
        @Nullable CatalogueRow thin(CatalogueRow row) throws IOException {
            CatalogueRow less = gone.find(row);
            return switch (row.kind()) {
                case EXPIRED, SEGMENT, SUM -> row;
                case PARTITION -> {
                    CatalogueRow left = row.copy();
                    left.setValue(1, row.value(1) - (less == null ? 0 : less.value(1)));
                    left.setValue(
                            2, row.value(2) + moreStreams.getOrDefault(row.partitionId(), 0L));
                    yield left;
                }
                case NAME, DAY -> {
                    CatalogueRow left = row.copy();
                    left.setValue(0, row.value(0) - (less == null ? 0 : less.value(0)));
                    yield left.value(0) > 0 ? left : null;
                }
                case STREAM -> thinStream(row, row.events() - (less == null ? 0 : less.events()));
            };
        }

        private @Nullable CatalogueRow thinStream(CatalogueRow row, long events) throws IOException {
            if (events <= 0) return null;
            if (concerned.find(row) == null) return row;
            CatalogueRow left = row.copy();
            left.setWeight(events, row.begins() || !before.have(row));
            return left;
        }
    }

    /** Finds rows of a cursor by ascending keys. */
    private static final class Search {
        private final RowCursor rows;
        private @Nullable CatalogueRow row;

        Search(RowCursor rows) throws IOException {
            this.rows = rows;
            this.row = rows.next();
        }

        @Nullable CatalogueRow find(CatalogueRow key) throws IOException {
            while (row != null && row.compareTo(key) < 0) row = rows.next();
            return row != null && row.hasKeyOf(key) ? row : null;
        }
    }
}
