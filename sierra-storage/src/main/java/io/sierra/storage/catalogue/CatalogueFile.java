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
 * A file of a catalogue, which never changes. Open as long as the catalogue or a reader has it; may
 * be read by any number of threads.
 */
final class CatalogueFile extends RefCounted {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogueFile.class);

    /** Limit of the fences, which take about 100 KB. */
    private static final int MAX_FENCES = 1_000;

    private final CatalogueFileHeader header;
    private final DeviceFile file;

    /** Rows of its segments and of its partitions, which are asked for all the time. */
    private final List<CatalogueRow> heads;

    /** Blocks from one fence to the next. */
    private final long fenceStep;

    /**
     * First rows of some blocks, each kept once it was read, so that most of a look-up reads
     * nothing. Threads may read the same one at the same time, which does no harm.
     */
    private final @Nullable CatalogueRow[] fences;

    private CatalogueFile(CatalogueFileHeader header, DeviceFile file) throws IOException {
        super(1);
        this.fenceStep = header.blockCount() / MAX_FENCES + 1;
        this.fences = new @Nullable CatalogueRow[(int) (header.blockCount() / fenceStep) + 1];
        this.header = header;
        this.file = file;
        this.heads = readHeads();
    }

    /**
     * Opens a file.
     *
     * @throws CorruptCatalogueException if it is not whole
     */
    static CatalogueFile open(Device device, CatalogueFileId id) throws IOException {
        return open(device, id, id.path());
    }

    /** The same for one that has another name. */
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
        return CatalogueFileHeader.LENGTH + blockNumber * RowBlock.LENGTH;
    }

    CatalogueFileId id() {
        return header.id();
    }

    CatalogueFileHeader header() {
        return header;
    }

    /** Rows of its segments, then of its partitions. */
    List<CatalogueRow> heads() {
        return heads;
    }

    private List<CatalogueRow> readHeads() throws IOException {
        List<CatalogueRow> rows = new ArrayList<>();
        RowCursor cursor = new BlockCursor(0);
        for (CatalogueRow row = cursor.next();
                row != null && row.kind().compareTo(RowKind.PARTITION) <= 0;
                row = cursor.next()) {
            rows.add(row.copy());
        }
        return List.copyOf(rows);
    }

    /** Number of a segment's events that had expired when these rows were made. */
    long expiredIn(int segment) {
        return heads.stream()
                .filter(row -> row.kind() == RowKind.EXPIRED && row.number() == segment)
                .mapToLong(row -> row.value(0))
                .sum();
    }

    /** Finds rows by ascending keys, and reads no block twice for that. */
    final class Finder {
        private BlockCursor cursor = new BlockCursor(0);

        /** First row that is not before the last key; null at the end. */
        private @Nullable CatalogueRow row = CatalogueRow.firstOf(RowKind.EXPIRED);

        @Nullable CatalogueRow find(CatalogueRow key) throws IOException {
            while (row != null && row.compareTo(key) < 0) {
                if (!cursor.block.hasRemaining())
                    cursor = new BlockCursor(Math.max(cursor.nextBlock, blockOf(key)));
                row = cursor.next();
            }
            return row != null && row.hasKeyOf(key) ? row : null;
        }
    }

    /** All rows but the sums. */
    RowCursor rows() {
        return withoutSums(new BlockCursor(0));
    }

    /** Ends a cursor before the sums, which are not merged. */
    static RowCursor withoutSums(RowCursor all) {
        return () -> {
            CatalogueRow row = all.next();
            return row == null || row.kind() == RowKind.SUM ? null : row;
        };
    }

    /** Adds the streams from one row up to another, exclusive, and their events. */
    void count(CatalogueRow first, CatalogueRow end, RowCountAccumulator tally) throws IOException {
        int partitions = (int) heads.stream().filter(r -> r.kind() == RowKind.PARTITION).count();
        long groupBlocks = PrefixSumBuilder.groupBlocks(partitions);
        long firstBlock = blockOf(first);
        long firstGroup = firstBlock / groupBlocks + 1; // the first one that begins in the range
        long lastGroup = blockOf(end) / groupBlocks;
        boolean hasSums = firstGroup < lastGroup;
        BlockCursor rows = new BlockCursor(firstBlock);
        if (hasSums) rows.endBlock = firstGroup * groupBlocks;
        rows.skipTo(first);
        if (hasSums) {
            tally.addStreams(rows, end);
            tally.addSums(
                    rowsFrom(PrefixSumBuilder.firstOf(firstGroup)), PrefixSumBuilder.firstOf(firstGroup + 1), -1);
            tally.addSums(rowsFrom(PrefixSumBuilder.firstOf(lastGroup)), PrefixSumBuilder.firstOf(lastGroup + 1), 1);
            rows = new BlockCursor(lastGroup * groupBlocks);
        }
        tally.addStreams(rows, end);
    }

    /** Rows from this one on, or from where it would be. */
    RowCursor rowsFrom(CatalogueRow first) throws IOException {
        BlockCursor cursor = new BlockCursor(blockOf(first));
        cursor.skipTo(first);
        return cursor;
    }

    /** The block in which a row is or would be. */
    private long blockOf(CatalogueRow first) throws IOException {
        long blocks = header.blockCount();
        long fence = lastUpTo(first, 0, (blocks + fenceStep - 1) / fenceStep, fenceStep);
        long low = fence * fenceStep;
        long high = Math.min(low + fenceStep, blocks);
        return lastUpTo(first, low, high, /* step= */ 1);
    }

    /**
     * Last block that begins at the row or before it; the first one if there is none.
     *
     * @param first number of the first one, in steps
     * @param end exclusive, in steps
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
        CatalogueRow row = Objects.requireNonNull(RowBlock.next(read(blockNumber))); // no block is empty
        if (isFence) fences[fence] = row.copy();
        return row;
    }

    /** Gives a reference back. */
    void release() {
        if (!releaseReference()) return;
        try {
            file.close();
        } catch (IOException e) {
            LOG.info("cannot close {}: {}", id().path(), e.toString());
        }
    }

    /** Reads into a new buffer, which its rows may keep. */
    private ByteBuffer read(long number) throws IOException {
        ByteBuffer block = RowBlock.newBuffer().clear();
        if (file.read(block, offsetOf(number)) != RowBlock.LENGTH) {
            throw new CorruptCatalogueException(id(), "block " + number + " is truncated");
        }
        RowBlock.open(block, id(), number);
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
            return RowBlock.next(block);
        }
    }
}
