package io.sierra.cluster.subscription;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A partition that is read from a sequence on. */
final class PartitionSource extends Source {
    @Published private volatile long next;

    /** Search for the first position; null if that is known. */
    private @Nullable TimeSearch search;

    PartitionSource(int partitionId, long firstSequence) {
        super(partitionId);
        this.next = firstSequence;
    }

    /**
     * Creates a source that begins at the first event of a search.
     *
     * @param watermark end of the search, and the first position if nothing is found
     */
    PartitionSource(int partitionId, long watermark, TimeSearch search) {
        this(partitionId, watermark);
        this.search = search;
    }

    @Override
    boolean begin(EventReader reader) throws IOException {
        TimeSearch first = search;
        if (first == null) {
            return true;
        }
        long watermark = next;
        if (!first.goOn(
                (range, visitor) ->
                        reader.scanPartition(partitionId(), range, 1, watermark, visitor))) {
            return false;
        }
        next = first.found() == ScanRange.NO_MORE ? watermark : first.found();
        search = null;
        return true;
    }

    @Override
    boolean read(EventReader reader, EventVisitor visitor) throws IOException {
        long watermark = reader.watermark(partitionId());
        return next < watermark
                && reader.scanPartition(
                        partitionId(), next, watermark - 1, Long.MAX_VALUE, watermark, visitor);
    }

    @Override
    boolean isNext(EventView event) {
        return event.partitionSequence() == next;
    }

    @Override
    long scan(EventReader reader, ScanRange range, long watermark, EventVisitor visitor)
            throws IOException {
        return reader.scanPartition(partitionId(), range, Long.MAX_VALUE, watermark, visitor);
    }

    @Override
    long end(EventReader reader, long watermark) {
        return watermark;
    }

    @Override
    void advanceTo(long position) {
        next = position;
    }

    @Override
    void advancePast(EventView event) {
        next = event.partitionSequence() + 1;
    }

    @Override
    void watch(Tails tails, Watcher watcher) {
        tails.add(partitionId(), watcher);
    }

    @Override
    void unwatch(Tails tails, Watcher watcher) {
        tails.remove(partitionId(), watcher);
    }

    @Override
    long position() {
        return next;
    }

    @Override
    Progress.Position progress(EventReader reader) {
        long position = next; // before the end, which may move on meanwhile
        return new Progress.Position(
                partitionId(), /* stream= */ null, position, reader.watermark(partitionId()));
    }
}
