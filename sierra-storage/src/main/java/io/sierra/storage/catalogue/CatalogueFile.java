package io.sierra.storage.catalogue;

import io.sierra.storage.concurrent.RefCounted;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One immutable file of the stream catalogue, the sorted list of a bucket's streams and event
 * counts. Reference-counted and thread-safe.
 */
final class CatalogueFile extends RefCounted {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogueFile.class);

    /** Maximum number of cached fence rows, which then take about 100 KB. */
    private static final int MAX_FENCES = 1_000;

    private final CatalogueFileHeader header;
    private final DeviceFile file;

    /** The per-segment and per-partition rows, cached because nearly every request needs them. */
    private final List<CatalogueRow> summaryRows;

    /** Number of blocks between two fence rows. */
    private final long fenceStep;

    /**
     * A lazily filled sparse index: the first row of every {@link #fenceStep}th block. Races are
     * benign, because threads store equal rows.
     */
    private final @Nullable CatalogueRow[] fences;

    private CatalogueFile(CatalogueFileHeader header, DeviceFile file) throws IOException {
        super(1);
        this.fenceStep = header.blockCount() / MAX_FENCES + 1;
        this.fences = new @Nullable CatalogueRow[(int) (header.blockCount() / fenceStep) + 1];
        this.header = header;
        this.file = file;
        this.summaryRows = readSummaryRows();
    }

    /** Opens a file; throws {@link CorruptCatalogueException} if it is incomplete. */
    static CatalogueFile open(Device device, CatalogueFileId id) throws IOException {
        return open(device, id, id.path());
    }

    /** Opens a file that is stored under a path other than its id's. */
    static CatalogueFile open(Device device, CatalogueFileId id, String path) throws IOException {
        DeviceFile file = device.openForReading(path);
        boolean isOpen = false;
        try {
            ByteBuffer first =
                    ByteBuffer.allocate(CatalogueFileHeader.LENGTH).order(ByteOrder.LITTLE_ENDIAN);
            var _ = file.read(first, 0);
            CatalogueFileHeader header = CatalogueFileHeader.decode(id, first.flip());
            if (header == null || file.size() != offsetOf(header.blockCount())) {
                throw new CorruptCatalogueException(
                        id, "the file is incomplete or was written by another release");
            }
            CatalogueFile opened = new CatalogueFile(header, file);
            isOpen = true;
            return opened;
        } finally {
            if (!isOpen) file.close();
        }
    }

    static long offsetOf(long blockNumber) {
        return CatalogueFileHeader.LENGTH + blockNumber * CatalogueRowBlock.LENGTH;
    }

    CatalogueFileId id() {
        return header.id();
    }

    CatalogueFileHeader header() {
        return header;
    }

    List<CatalogueRow> summaryRows() {
        return summaryRows;
    }

    private List<CatalogueRow> readSummaryRows() throws IOException {
        List<CatalogueRow> rows = new ArrayList<>();
        RowCursor cursor = new BlockCursor(0);
        for (CatalogueRow row = cursor.next();
                row != null && row.kind().compareTo(CatalogueRowKind.PARTITION) <= 0;
                row = cursor.next()) {
            rows.add(row.copy());
        }
        return List.copyOf(rows);
    }

    /** Returns the number of a segment's events that had expired when this file was built. */
    long expiredIn(int segment) {
        return summaryRows.stream()
                .filter(row -> row.kind() == CatalogueRowKind.EXPIRED && row.number() == segment)
                .mapToLong(row -> row.value(0))
                .sum();
    }

    boolean hasExpiredEvents() {
        return summaryRows.stream().anyMatch(row -> row.kind() == CatalogueRowKind.EXPIRED);
    }

    /** Looks up rows in ascending key order, reading each block at most once. */
    final class RowFinder {
        private BlockCursor cursor = new BlockCursor(0);

        /** The first row at or after the last key searched for; null at the end of the file. */
        private @Nullable CatalogueRow row = CatalogueRow.firstOf(CatalogueRowKind.EXPIRED);

        @Nullable CatalogueRow find(CatalogueRow key) throws IOException {
            while (row != null && row.compareTo(key) < 0) {
                if (!cursor.block.hasRemaining())
                    cursor = new BlockCursor(Math.max(cursor.nextBlock, blockOf(key)));
                row = cursor.next();
            }
            return row != null && row.hasKeyOf(key) ? row : null;
        }
    }

    /** Returns a cursor over all rows except the prefix sums. */
    RowCursor rows() {
        return withoutSums(new BlockCursor(0));
    }

    /** Ends a cursor before the prefix sums, which are specific to a file and never merged. */
    static RowCursor withoutSums(RowCursor all) {
        return () -> {
            CatalogueRow row = all.next();
            return row == null || row.kind() == CatalogueRowKind.SUM ? null : row;
        };
    }

    /** Adds the streams in [first, end) and their events to a tally. */
    void count(CatalogueRow first, CatalogueRow end, RowCountAccumulator tally) throws IOException {
        int partitions =
                (int)
                        summaryRows.stream()
                                .filter(r -> r.kind() == CatalogueRowKind.PARTITION)
                                .count();
        long groupBlocks = PrefixSumBuilder.groupBlocks(partitions);
        long firstBlock = blockOf(first);
        long firstGroup = firstBlock / groupBlocks + 1; // first group that starts in the range
        long lastGroup = blockOf(end) / groupBlocks;
        boolean hasSums = firstGroup < lastGroup;
        BlockCursor rows = new BlockCursor(firstBlock);
        if (hasSums) rows.endBlock = firstGroup * groupBlocks;
        rows.skipTo(first);
        if (hasSums) {
            tally.addStreams(rows, end);
            tally.addSums(
                    rowsFrom(PrefixSumBuilder.firstOf(firstGroup)),
                    PrefixSumBuilder.firstOf(firstGroup + 1),
                    -1);
            tally.addSums(
                    rowsFrom(PrefixSumBuilder.firstOf(lastGroup)),
                    PrefixSumBuilder.firstOf(lastGroup + 1),
                    1);
            rows = new BlockCursor(lastGroup * groupBlocks);
        }
        tally.addStreams(rows, end);
    }

    /** Returns a cursor over the rows at or after {@code first}. */
    RowCursor rowsFrom(CatalogueRow first) throws IOException {
        BlockCursor cursor = new BlockCursor(blockOf(first));
        cursor.skipTo(first);
        return cursor;
    }

    /** Returns the block that contains a key, or would contain it. */
    private long blockOf(CatalogueRow first) throws IOException {
        long blocks = header.blockCount();
        long fence = lastUpTo(first, 0, (blocks + fenceStep - 1) / fenceStep, fenceStep);
        long low = fence * fenceStep;
        long high = Math.min(low + fenceStep, blocks);
        return lastUpTo(first, low, high, /* step= */ 1);
    }

    /**
     * Binary-searches [first, end), in units of {@code step} blocks, for the last block that starts
     * at or before a row. Returns {@code first} if there is none.
     */
    private long lastUpTo(CatalogueRow row, long first, long end, long step) throws IOException {
        long low = first;
        long high = end;
        while (high - low > 1) {
            long middle = (low + high) >>> 1;
            if (firstRowOf(middle * step).compareTo(row) <= 0) low = middle;
            else high = middle;
        }
        return low;
    }

    private CatalogueRow firstRowOf(long blockNumber) throws IOException {
        boolean isFence = blockNumber % fenceStep == 0;
        int fence = (int) (blockNumber / fenceStep);
        CatalogueRow known = isFence ? fences[fence] : null;
        if (known != null) return known;
        CatalogueRow row =
                Objects.requireNonNull(
                        CatalogueRowBlock.next(read(blockNumber))); // no block is empty
        if (isFence) fences[fence] = row.copy();
        return row;
    }

    /** Drops a reference, and closes the file if it was the last. */
    void release() {
        if (!releaseReference()) return;
        try {
            file.close();
        } catch (IOException e) {
            LOG.info("cannot close {}: {}", id().path(), e.toString());
        }
    }

    /** Reads a block into a new buffer, which the returned rows may retain. */
    private ByteBuffer read(long number) throws IOException {
        ByteBuffer block = CatalogueRowBlock.newBuffer().clear();
        if (file.read(block, offsetOf(number)) != CatalogueRowBlock.LENGTH) {
            throw new CorruptCatalogueException(id(), "block " + number + " is truncated");
        }
        CatalogueRowBlock.open(block, id(), number);
        return block;
    }

    private final class BlockCursor implements RowCursor {
        private ByteBuffer block = ByteBuffer.allocate(0);
        private long endBlock = header.blockCount();
        private long nextBlock;
        private @Nullable CatalogueRow skippedTo;

        BlockCursor(long firstBlock) {
            nextBlock = firstBlock;
        }

        void skipTo(CatalogueRow first) throws IOException {
            CatalogueRow row = next();
            while (row != null && row.compareTo(first) < 0) row = next();
            skippedTo = row;
        }

        @Override
        public @Nullable CatalogueRow next() throws IOException {
            CatalogueRow row = skippedTo;
            if (row != null) {
                skippedTo = null;
                return row;
            }
            if (!block.hasRemaining()) {
                if (nextBlock >= endBlock) return null;
                block = read(nextBlock++);
            }
            return CatalogueRowBlock.next(block);
        }
    }
}
