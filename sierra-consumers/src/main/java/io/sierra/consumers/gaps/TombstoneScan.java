package io.sierra.consumers.gaps;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.tombstoneOf;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tombstones of a partition from the newest back to a sequence. Earlier tombstones cover
 * only earlier events. After an exception, the scan can continue, and repeats its last page.
 */
final class TombstoneScan {
    private static final int PAGE_TOMBSTONES = 256;

    /** The pages that a scan reads before other reads get their turn. */
    private static final int SLICE_PAGES = 16;

    private final int partitionId;
    private final long firstSequence;
    private final long watermark;
    private long nextNumber;
    private int pages;

    /** Receives the tombstones between two reads, so it may read too. */
    @FunctionalInterface
    interface Visitor {
        /** Returns false to end the scan. */
        boolean onTombstone(StoredTombstone tombstone) throws IOException;
    }

    /** Selects tombstones, and may read to do so. */
    @FunctionalInterface
    interface Selector {
        boolean selects(StoredTombstone tombstone) throws IOException;
    }

    TombstoneScan(EventReader reader, int partitionId, long firstSequence) {
        this.partitionId = partitionId;
        this.firstSequence = firstSequence;
        this.watermark = reader.watermark(partitionId);
        this.nextNumber = firstSequence < watermark ? Long.MAX_VALUE : ScanRange.NO_MORE;
    }

    /** Runs a whole scan, and returns its watermark. */
    static long visitAll(EventReader reader, int partitionId, long firstSequence, Visitor visitor)
            throws IOException {
        TombstoneScan scan = new TombstoneScan(reader, partitionId, firstSequence);
        while (scan.hasMore()) {
            scan.visitPage(reader, visitor);
        }
        return scan.watermark;
    }

    /** Returns the newest selected tombstone from a sequence on, or null. */
    static @Nullable StoredTombstone findNewest(
            EventReader reader, int partitionId, long firstSequence, Selector selector)
            throws IOException {
        List<StoredTombstone> found = new ArrayList<>();
        var _ =
                visitAll(
                        reader,
                        partitionId,
                        firstSequence,
                        tombstone -> {
                            if (selector.selects(tombstone)) {
                                found.add(tombstone);
                            }
                            return found.isEmpty();
                        });
        return found.isEmpty() ? null : found.getFirst();
    }

    long watermark() {
        return watermark;
    }

    boolean hasMore() {
        return nextNumber != ScanRange.NO_MORE;
    }

    void visitPage(EventReader reader, Visitor visitor) throws IOException {
        if (++pages % SLICE_PAGES == 0) {
            ReadCancellation.yieldToOtherReads();
        }
        List<StoredTombstone> page = new ArrayList<>();
        boolean[] continues = {true};
        long next =
                reader.scanStream(
                        Tombstone.STREAM,
                        Tombstone.partitionKeyOf(partitionId),
                        new ScanRange(0, nextNumber, /* isBackwards= */ true),
                        PAGE_TOMBSTONES,
                        watermark,
                        event -> {
                            continues[0] = event.partitionSequence() >= firstSequence;
                            if (continues[0]) {
                                collect(event, page);
                            }
                            return continues[0];
                        });
        for (StoredTombstone tombstone : page) {
            if (!visitor.onTombstone(tombstone)) {
                continues[0] = false;
                break;
            }
        }
        nextNumber = continues[0] ? next : ScanRange.NO_MORE;
    }

    private static void collect(EventView event, List<StoredTombstone> page) {
        Tombstone tombstone = tombstoneOf(event);
        if (tombstone != null) {
            page.add(new StoredTombstone(tombstone, event.partitionSequence(), payloadOf(event)));
        }
    }
}
