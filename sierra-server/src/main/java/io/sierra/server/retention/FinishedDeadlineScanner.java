package io.sierra.server.retention;

import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the stored records of deadlines (scheduled events) that are no longer pending in one
 * partition, so that they can be removed. The caller first adds the streams that hold deadline
 * records, from which this class learns which ranges of the partition to read. Only these ranges
 * are then read, so pending deadlines take no memory. Single use.
 */
final class FinishedDeadlineScanner {
    /** Reading and compacting this many events is better than another permanent tombstone. */
    static final int MAX_DISTANCE = 4_096;

    /** Events to read between two pauses. */
    private static final int STEP_EVENTS = 2_000;

    private final EventReader reader;
    private final int partitionId;
    private final long watermark;
    private final TaskThrottle pause;
    private final SequenceRangeCollector ranges = new SequenceRangeCollector(MAX_DISTANCE);
    private final Set<StreamId> keptStreams = new HashSet<>();

    private record StoredRecord(StreamId stream, PartitionKey key, long version, long sequence) {
        static StoredRecord of(EventView event) {
            return new StoredRecord(
                    streamIdOf(event),
                    partitionKeyOf(event),
                    event.streamVersion(),
                    event.partitionSequence());
        }
    }

    FinishedDeadlineScanner(
            EventReader reader, int partitionId, long watermark, TaskThrottle pause) {
        this.reader = reader;
        this.partitionId = partitionId;
        this.watermark = watermark;
        this.pause = pause;
    }

    /** Adds a stream that keeps all of its events. */
    void keep(StreamId stream) {
        keptStreams.add(stream);
    }

    /** Adds a stream that keeps only the record of its pending deadline, if it has one. */
    void add(ListedStream records) throws IOException, RetentionException {
        PendingDeadline pending = PendingDeadline.find(reader, records, watermark);
        long end = pending == null ? watermark : pending.sequence();
        long next = 0;
        while (true) {
            next =
                    reader.scanStream(
                            records.streamId(),
                            records.partitionKey(),
                            ScanRange.ascending(next, Long.MAX_VALUE),
                            STEP_EVENTS,
                            watermark,
                            event -> {
                                if (event.partitionSequence() < end) {
                                    ranges.add(event.partitionSequence());
                                }
                                return true;
                            });
            if (next == ScanRange.NO_MORE) {
                return;
            }
            pause.orStop();
        }
    }

    /**
     * Plans the tombstones for the oldest finished records, and stops soon after {@code count}
     * tombstones. A stream must lose its oldest events first, so the tombstones must be written in
     * order, and none after a failure.
     */
    List<DeadlineTombstonePlanner.Planned> plan(int count) throws IOException, RetentionException {
        DeadlineTombstonePlanner planner = new DeadlineTombstonePlanner();
        for (SequenceRangeCollector.Range range : ranges.ascending()) {
            long next = range.first();
            while (next != ScanRange.NO_MORE && planner.planned().size() < count) {
                next = planPage(ScanRange.ascending(next, range.last()), planner);
                pause.orStop();
            }
            planner.endTombstone();
        }
        return planner.planned();
    }

    /** Returns the sequence at which to continue, or {@link ScanRange#NO_MORE}. */
    private long planPage(ScanRange range, DeadlineTombstonePlanner planner) throws IOException {
        List<StoredRecord> page = new ArrayList<>();
        long next =
                reader.scanPartition(
                        partitionId,
                        range,
                        STEP_EVENTS,
                        watermark,
                        event -> {
                            if (Deadline.isRecordStream(streamIdOf(event))) {
                                page.add(StoredRecord.of(event));
                            }
                            return true;
                        });
        for (StoredRecord stored : page) {
            if (keptStreams.contains(stored.stream)) {
                planner.keep(stored.stream.toString(), /* lastRemoved= */ -1);
            } else if (isPending(stored)) {
                planner.keep(stored.stream.toString(), previousSequence(stored));
            } else {
                planner.remove(stored.sequence);
            }
        }
        return next;
    }

    private boolean isPending(StoredRecord stored) throws IOException {
        return reader.streamVersion(stored.stream, stored.key, watermark) == stored.version
                && PendingDeadline.find(reader, stored.stream, stored.key, watermark) != null;
    }

    /** Returns the sequence of the stream's previous record, or -1 if none remains. */
    private long previousSequence(StoredRecord stored) throws IOException {
        if (stored.version == 0) {
            return -1;
        }
        return FirstEventReader.readFromStream(
                        reader,
                        stored.stream,
                        stored.key,
                        new ScanRange(0, stored.version - 1, /* isBackwards= */ true),
                        watermark,
                        EventView::partitionSequence)
                .orElse(-1L);
    }
}
