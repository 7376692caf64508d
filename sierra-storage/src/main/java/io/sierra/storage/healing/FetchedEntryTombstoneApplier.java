package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.erase.GoneFramePlanner;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Applies this replica's tombstones (deletion records) to the log entries that it fetches from
 * another replica to repair a corrupt segment, so that erased contents never return. An instance
 * serves one partition.
 *
 * <p>For example, this replica has compacted tombstones 0 to 7 and no longer keeps them in memory,
 * while the donor has compacted only 0 to 4. The filter then reads tombstones 5 to 7 from the local
 * log.
 */
final class FetchedEntryTombstoneApplier {
    /** Bounds the heap. Healing waits for the compaction of a donor that is further behind. */
    private static final int MAX_TOMBSTONES = 20_000;

    private final HealableBucket bucket;
    private final int partitionId;
    private final FrameEraser eraser = new FrameEraser();
    private TombstoneSet compacted = new TombstoneSet();
    private long loadedFirst;
    private long loadedEnd;

    FetchedEntryTombstoneApplier(HealableBucket bucket, int partitionId) {
        this.bucket = bucket;
        this.partitionId = partitionId;
    }

    /** Returns the entries as this replica may store them. Throws if a tombstone is unreadable. */
    List<EncodedEntry> apply(HealingDonors.Reply reply) throws IOException {
        List<EncodedEntry> entries = new ArrayList<>();
        for (EncodedEntry entry : reply.entries()) {
            bucket.trimHorizon().adoptFrom(entry);
            FrameReader frame = entry.reader();
            boolean isErasable = frame.kind().hasEvents() && Tombstone.readFrom(frame) == null;
            if (isErasable) {
                load(
                        reply.firstUncompactedTombstone(),
                        bucket.endOfCompactedTombstones(partitionId));
            }
            entries.add(isErasable ? apply(entry, frame) : entry);
        }
        return entries;
    }

    /** An erasure is compacted early, so the loaded range may include trims that still deliver. */
    private boolean isCompacted(FrameReader event) {
        TombstoneSet pending = bucket.pendingTombstones();
        return compacted.isExpired(event)
                && (!pending.isExpired(event) || pending.isExpiredInCopies(event));
    }

    private EncodedEntry apply(EncodedEntry entry, FrameReader frame) {
        if (SegmentEraser.isAllExpired(frame, this::isCompacted)) {
            // Compaction will not apply these tombstones again, so healing creates the expired run.
            return EncodedEntry.ofExpiredRange(
                    new LostEntries(
                            partitionId,
                            frame.logIndex(),
                            frame.logIndex(),
                            frame.term(),
                            frame.firstSequence(),
                            frame.endSequence(),
                            frame.chainDigest(),
                            frame.digest(),
                            GoneFramePlanner.lastStreamVersionsOf(frame)));
        }
        TombstoneSet pending = bucket.pendingTombstones();
        if (!compacted.coversAnyEvent(frame) && !pending.changesCopyOf(frame)) {
            return entry;
        }
        return eraser.copyErased(
                frame,
                event -> compacted.isErased(event) || pending.isErased(event),
                event -> isCompacted(event) || pending.isExpiredInCopies(event));
    }

    private void load(long first, long end) throws IOException {
        if (first >= end || (first >= loadedFirst && end <= loadedEnd)) {
            return;
        }
        TombstoneSet loaded = new TombstoneSet();
        if (end - first > MAX_TOMBSTONES) {
            throw new IOException("has yet to compact %d tombstones".formatted(end - first));
        }
        long unreadable = read(bucket, partitionId, first, end, loaded::add);
        if (unreadable < end) {
            throw new IOException(
                    "has not compacted tombstone %d, which this node cannot read"
                            .formatted(unreadable));
        }
        compacted = loaded;
        loadedFirst = first;
        loadedEnd = end;
    }

    /**
     * Reads tombstones up to the first that is lost or corrupt, and returns that number or {@code
     * end}.
     */
    static long read(
            HealableBucket bucket,
            int partitionId,
            long first,
            long end,
            Consumer<Tombstone> receiver)
            throws IOException {
        long[] next = {first};
        EventVisitor visitor =
                event -> {
                    if (event.streamVersion() != next[0]) {
                        return false;
                    }
                    Tombstone tombstone =
                            Tombstone.parseEffective(
                                    partitionId,
                                    event.streamVersion(),
                                    /* segmentNumber= */ 0,
                                    event.timestampNanos(),
                                    EventFieldCopier.payloadOf(event));
                    if (tombstone != null) {
                        receiver.accept(tombstone);
                    }
                    next[0]++;
                    return true;
                };
        ScanRange range = new ScanRange(first, end - 1, /* isBackwards= */ false);
        try {
            MappedPageGuard.read(() ->
                    bucket.store()
                            .reader()
                            .scanStream(
                                    partitionId,
                                    Tombstone.STREAM,
                                    Tombstone.partitionKeyOf(partitionId),
                                    range,
                                    /* count= */ Long.MAX_VALUE,
                                    /* watermark= */ Long.MAX_VALUE,
                                    visitor));
        } catch (CorruptSegmentException | NoSuchFileException | PartitionFailedException _) {
            // The result shows how far the scan got.
        }
        return next[0];
    }
}
