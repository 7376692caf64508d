package io.sierra.storage.bucket;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.PrefetchedLookup;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects retried appends by their event ids, and returns the original result. Committed events of
 * any age are found through the event index; uncommitted events are tracked in memory.
 *
 * <p>Only client-supplied ids are looked up, because a retry cannot contain a server-generated id.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class AppendDeduplicator {
    private final BucketReader reader;
    private final AppendValidationPrefetcher prefetch;

    /**
     * The uncommitted events of each partition that has any, in log order, which is also the commit
     * order. Event ids are unique only within a partition.
     */
    private final Map<Integer, SequencedMap<EventId, UncommittedEvent>> uncommitted =
            new HashMap<>();

    private record UncommittedEvent(
            StagedTransaction transaction, long firstSequence, int eventIndex) {}

    AppendDeduplicator(BucketReader reader, AppendValidationPrefetcher prefetch) {
        this.prefetch = prefetch;
        this.reader = reader;
    }

    /**
     * Returns the original result if the transaction is a retry, a rejection if it reuses an event
     * id in any other way, or null if all its ids are new and distinct.
     */
    @Nullable AppendResult findDuplicate(StagedTransaction transaction) throws IOException {
        AppendResult answer = null;
        Set<EventId> seen =
                transaction.size() > 1 ? HashSet.newHashSet(transaction.size()) : Set.of();
        for (int i = 0; i < transaction.size(); i++) {
            EventId id = transaction.events().get(i).id();
            if (id == null) {
                continue;
            }
            if (transaction.size() > 1 && !seen.add(id)) {
                return new AppendResult.Refused(
                        new Failure.InvalidArgument(
                                "event id " + id + " occurs twice in one transaction"));
            }
            if (answer == null) {
                answer = findDuplicate(transaction, id, i);
            }
        }
        return answer;
    }

    /** Tracks the client-supplied ids of a staged transaction until it is committed. */
    void staged(StagedTransaction transaction, long firstSequence) {
        for (int i = 0; i < transaction.size(); i++) {
            EventId id = transaction.events().get(i).id();
            if (id != null) {
                uncommitted
                        .computeIfAbsent(
                                transaction.partitionId(),
                                _ -> LinkedHashMap.newLinkedHashMap(transaction.size()))
                        .putLast(id, new UncommittedEvent(transaction, firstSequence, i));
            }
        }
    }

    /** Stops tracking committed events, which the indexes now contain. */
    void forgetCommitted(StreamHeadCache.WatermarkSource confirmed) {
        for (var partitions = uncommitted.entrySet().iterator(); partitions.hasNext(); ) {
            var partition = partitions.next();
            SequencedMap<EventId, UncommittedEvent> events = partition.getValue();
            long end = confirmed.end(partition.getKey());
            if (events.lastEntry().getValue().firstSequence < end) {
                partitions.remove();
            } else {
                while (events.firstEntry().getValue().firstSequence < end) {
                    events.pollFirstEntry();
                }
            }
        }
    }

    /** Stops tracking a partition's events, which may have been dropped from its log. */
    void forget(int partitionId) {
        uncommitted.remove(partitionId);
    }

    private @Nullable AppendResult findDuplicate(
            StagedTransaction transaction, EventId id, int index) throws IOException {
        Map<EventId, UncommittedEvent> ofPartition = uncommitted.get(transaction.partitionId());
        UncommittedEvent pending = ofPartition == null ? null : ofPartition.get(id);
        if (pending != null) {
            return answerFromUncommitted(transaction, pending);
        }
        if (!reader.canHoldEvent(id)) {
            return null;
        }
        PrefetchedLookup hint = prefetch.hintOfEvent(id, transaction.events(), index);
        if (hint.isKnownAbsent()) {
            return null;
        }
        int partitionId = transaction.partitionId();
        BucketReader.Wanted wanted = (partition, _) -> partition == partitionId;
        return MappedPageGuard.read(() -> {
            try (FrameCursor cursor = reader.cursorForWriterThread()) {
                boolean found = reader.find(id, hint, wanted, cursor);
                return found ? answerFromLog(transaction, cursor) : null;
            }
        });
    }

    private static AppendResult answerFromUncommitted(
            StagedTransaction retry, UncommittedEvent pending) {
        StagedTransaction first = pending.transaction;
        AppendResult.Appended stored = first.appendedAt(pending.firstSequence);
        int offset = retry.size() == 1 ? pending.eventIndex : 0;
        boolean equal =
                (retry.size() == 1 || retry.size() == first.size())
                        && retry.partitionKey().equals(first.partitionKey());
        for (int i = 0; equal && i < retry.size(); i++) {
            equal =
                    isSame(
                            retry.events().get(i),
                            first.events().get(offset + i),
                            first.ids[offset + i]);
        }
        if (!equal) {
            return conflict(stored.events().get(pending.eventIndex));
        }
        return stored.part(offset, retry.size());
    }

    private static boolean isSame(NewEvent event, NewEvent first, EventId firstId) {
        return (event.id() == null || event.id().equals(firstId))
                && event.streamId().equals(first.streamId())
                && Arrays.equals(event.name(), first.name())
                && (Arrays.equals(event.metadata(), first.metadata())
                        || (Deadline.isRecordStream(event.streamId())
                                && Deadline.isStoredRecord(first.name(), first.metadata())))
                && Arrays.equals(event.payload(), first.payload());
    }

    /** Compares the retry with the stored frame at the cursor, which holds a whole transaction. */
    private static AppendResult answerFromLog(StagedTransaction retry, FrameCursor cursor)
            throws IOException {
        FrameReader frame = cursor.frame();
        AppendedEvent stored = storedEvent(frame);
        if (!frame.partitionKey().equals(retry.partitionKey())) {
            return conflict(stored);
        }
        if (retry.size() == 1) {
            return isSame(retry.events().getFirst(), cursor)
                    ? appended(retry, frame.partitionSequence(), List.of(stored))
                    : conflict(stored);
        }
        if (retry.size() != frame.eventCount()) {
            return conflict(stored);
        }
        List<AppendedEvent> all = new ArrayList<>(retry.size());
        cursor.verifyFrame();
        frame.rewindEvents();
        for (NewEvent event : retry.events()) {
            if (!frame.nextEvent() || !isSame(event, cursor)) {
                return conflict(stored);
            }
            all.add(storedEvent(frame));
        }
        return appended(retry, frame.firstSequence(), all);
    }

    /** Compares an event with the stored event. An erased payload and metadata match anything. */
    private static boolean isSame(NewEvent event, FrameCursor cursor) {
        FrameReader frame = cursor.frame();
        EventId id = event.id();
        return (id == null
                        || (id.mostSignificantBits() == frame.eventIdMostSignificantBits()
                                && id.leastSignificantBits()
                                        == frame.eventIdLeastSignificantBits()))
                && frame.hasStreamId(event.streamId().utf8())
                && (cursor.isErased()
                        ? Arrays.equals(event.name(), cursor.storedName())
                        : frame.hasContent(
                                event.name(), metadataOf(event, frame), event.payload()));
    }

    /** The leader sets the metadata of a deadline record, so a retry matches any metadata. */
    private static byte[] metadataOf(NewEvent event, FrameReader stored) {
        if (!Deadline.isRecordStream(event.streamId())) {
            return event.metadata();
        }
        byte[] metadata = stored.metadataBytes();
        return Deadline.isStoredRecord(event.name(), metadata) ? metadata : event.metadata();
    }

    private static AppendedEvent storedEvent(FrameReader frame) {
        return new AppendedEvent(
                new EventId(
                        frame.eventIdMostSignificantBits(), frame.eventIdLeastSignificantBits()),
                frame.streamId(),
                frame.streamVersion(),
                frame.timestampNanos() / BucketStore.NANOS_PER_MILLI);
    }

    private static AppendResult appended(
            StagedTransaction retry, long firstSequence, List<AppendedEvent> events) {
        return new AppendResult.Appended(
                retry.partitionKey(), retry.partitionId(), firstSequence, events);
    }

    private static AppendResult conflict(AppendedEvent stored) {
        return new AppendResult.Refused(
                new Failure.EventIdConflict(
                        stored.id(), stored.streamId(), stored.streamVersion()));
    }
}
