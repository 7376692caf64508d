package io.sierra.storage.log;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.IndexInputSink;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.read.TombstoneIndex;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A log entry that is written but not yet committed, with the data needed to index it once it
 * commits. It can also represent a placeholder frame for one or more lost or expired entries.
 *
 * @param lastLogIndex equals {@code logIndex}, unless the frame covers several entries
 * @param endSequence exclusive end of the entry's sequences
 * @param chain digest of the previous entry
 * @param lengthBytes length of the frame
 * @param events index data in the layout of {@link #putEvent}
 * @param lost the stream versions recorded for lost or expired entries; otherwise null
 * @param erasure the entry's tombstone, or null if the entry is not a tombstone
 */
public record UncommittedEntry(
        long logIndex,
        long lastLogIndex,
        long term,
        long firstSequence,
        long endSequence,
        int chain,
        int segmentNumber,
        long fileOffset,
        int lengthBytes,
        long[] events,
        @Nullable List<LostEntries.Versions> lost,
        @Nullable Tombstone erasure)
        implements PartitionLogTracker.Entry {
    private static final int LONGS_PER_EVENT = 6;
    private static final long[] NO_EVENTS = {};

    /** Bits of an event's flags. */
    private static final long DEFAULT_KEY = 1;

    private static final long DEADLINE_RECORD = 2;

    public static long[] allocateEventArray(int count) {
        return new long[count * LONGS_PER_EVENT];
    }

    /** Stores the index data of the entry's {@code n}th event in the array. */
    public static void putEvent(
            long[] events,
            int n,
            StreamKey stream,
            long streamVersion,
            boolean hasDefaultPartitionKey,
            long idHigh,
            long idLow) {
        int at = n * LONGS_PER_EVENT;
        events[at] = stream.high();
        events[at + 1] = stream.low();
        events[at + 2] = streamVersion;
        events[at + 3] = hasDefaultPartitionKey ? DEFAULT_KEY : 0;
        events[at + 4] = idHigh;
        events[at + 5] = idLow;
    }

    /** Flags the {@code n}th event if it is a deadline record. */
    public static void flagDeadlineRecord(long[] events, int n, StreamId stream) {
        if (Deadline.isRecordStream(stream)) {
            events[n * LONGS_PER_EVENT + 3] |= DEADLINE_RECORD;
        }
    }

    public boolean hasDeadlineRecord() {
        for (int at = 0; at < events.length; at += LONGS_PER_EVENT) {
            if ((events[at + 3] & DEADLINE_RECORD) != 0) {
                return true;
            }
        }
        return false;
    }

    /** Reports {@link StreamKey#low} of each event, even if it has expired. */
    public void forEachStreamKey(LongConsumer consumer) {
        for (int at = 0; at < events.length; at += LONGS_PER_EVENT) {
            consumer.accept(events[at + 1]);
        }
        if (lost != null) {
            lost.forEach(versions -> consumer.accept(versions.keyLow()));
        }
    }

    /** Returns the last version of a stream in this entry, or -1 if there is none. */
    public long lastVersionOf(long keyHigh, long keyLow) {
        long last = -1;
        for (int at = 0; at < events.length; at += LONGS_PER_EVENT) {
            last = events[at] == keyHigh && events[at + 1] == keyLow ? events[at + 2] : last;
        }
        if (lost != null) {
            for (LostEntries.Versions range : lost) {
                if (range.keyHigh() == keyHigh && range.keyLow() == keyLow) {
                    last = range.firstVersion() + range.count() - 1;
                }
            }
        }
        return last;
    }

    /** Creates an ordinary entry, which is neither lost nor expired. */
    public static UncommittedEntry of(
            long logIndex,
            long term,
            long firstSequence,
            int chain,
            int segmentNumber,
            long fileOffset,
            int lengthBytes,
            long[] events,
            @Nullable Tombstone erasure) {
        return new UncommittedEntry(
                logIndex,
                logIndex,
                term,
                firstSequence,
                firstSequence + events.length / LONGS_PER_EVENT,
                chain,
                segmentNumber,
                fileOffset,
                lengthBytes,
                events,
                /* lost= */ null,
                erasure);
    }

    /** Returns the reader's current entry. */
    public static UncommittedEntry of(FrameReader frame) {
        return of(frame, eventsOf(frame), Tombstone.readFrom(frame));
    }

    private static UncommittedEntry of(
            FrameReader frame, long[] events, @Nullable Tombstone erasure) {
        return new UncommittedEntry(
                frame.logIndex(),
                frame.lastLogIndex(),
                frame.term(),
                frame.firstSequence(),
                frame.endSequence(),
                frame.chainDigest(),
                frame.segment().segmentNumber(),
                frame.fileOffset(),
                frame.storedBytes(),
                events,
                frame.kind().isGapMarker() ? frame.lostStreamVersions() : null,
                erasure);
    }

    /** Returns the reader's current entry without its events, which saves hashing their keys. */
    static UncommittedEntry withoutEvents(FrameReader frame) {
        return of(frame, NO_EVENTS, null);
    }

    public UncommittedEntry withLocation(int newSegmentNumber, long newFileOffset) {
        return new UncommittedEntry(
                logIndex,
                lastLogIndex,
                term,
                firstSequence,
                endSequence,
                chain,
                newSegmentNumber,
                newFileOffset,
                lengthBytes,
                events,
                lost,
                erasure == null ? null : erasure.withSegmentNumber(newSegmentNumber));
    }

    private static long[] eventsOf(FrameReader frame) {
        int count = frame.kind().hasEvents() ? frame.eventCount() : 0;
        long[] events = allocateEventArray(count);
        frame.rewindEvents();
        for (int n = 0; frame.nextEvent(); n++) {
            StreamId streamId = frame.streamId();
            putEvent(
                    events,
                    n,
                    StreamKey.of(streamId, frame.partitionId()),
                    frame.streamVersion(),
                    frame.hasDefaultPartitionKeyOf(streamId),
                    frame.eventIdMostSignificantBits(),
                    frame.eventIdLeastSignificantBits());
            flagDeadlineRecord(events, n, streamId);
        }
        return events;
    }

    /** Adds this entry's events, losses and tombstone to the index of its segment. */
    public void addTo(IndexInputSink index, int partitionId) {
        if (lost != null) {
            index.accept(
                    new IndexInputSink.Loss(
                            partitionId, firstSequence, endSequence, lost, fileOffset));
        }
        if (erasure != null && erasure.deletesStream()) {
            StreamKey lives = StreamKey.ofGenerationTombstones(erasure.streamId(), partitionId);
            index.accept(
                    new IndexInputSink.LifeEnd(
                            lives.high(), lives.low(), erasure.number(), fileOffset));
        }
        if (erasure != null && erasure.expiry() != null) {
            StreamKey trims = TombstoneIndex.keyOf(erasure);
            index.accept(
                    new IndexInputSink.Trim(
                            trims.high(), trims.low(), erasure.number(), fileOffset));
        }
        for (int at = 0; at < events.length; at += LONGS_PER_EVENT) {
            index.accept(
                    new IndexInputSink.Event(
                            partitionId,
                            firstSequence + at / LONGS_PER_EVENT,
                            events[at],
                            events[at + 1],
                            events[at + 2],
                            (events[at + 3] & DEFAULT_KEY) != 0,
                            events[at + 4],
                            events[at + 5],
                            fileOffset));
        }
    }
}
