package io.sierra.storage.bucket;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.bucket.BucketStore.Leader;
import io.sierra.storage.bucket.StreamHeadCache.StreamHead;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.deadline.DeadlineClock.Reading;
import io.sierra.storage.deadline.DeadlineClock.Verdict;
import io.sierra.storage.deadline.DeadlineScheduler;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.DeadlineStreamContentKind;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and fires deadlines (scheduled events) on a partition's leader. It adds the stream version
 * to new deadline records, appends the events of due deadlines, and removes the records of a stream
 * that is erased or deleted. {@link AppendPipeline} calls it for the appends that concern
 * deadlines.
 *
 * <p>Every decision is based on the log, including its uncommitted entries. A fired event is an
 * ordinary entry with an expected version, so at most one leader can commit it.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class DeadlineWriter {
    private static final Logger LOG = LoggerFactory.getLogger(DeadlineWriter.class);

    /** Makes {@link AppendStager} validate an append without staging it. */
    private static final Failure DRY_RUN = new Failure.InvalidArgument("dry run");

    private static final Failure CLOCK_DISPUTED =
            new Failure.InvalidArgument(
                    "a deadline cannot have a duration that is shorter than the difference between"
                            + " the clocks of the nodes: synchronize the clocks, or give a time");

    /** Bounds the reads of one trim in the bucket thread. */
    private static final int MAX_KEPT_REASONS = 32;

    private static final int ALL_REMAIN = -1;

    private final DeadlineScheduler scheduler;
    private final AppendStager stager;
    private final PartitionLogTable logs;
    private final StreamHeadCache heads;
    private final BucketReader reader;
    private final BucketIndex index;

    /** The state of the streams whose last record, or its tombstone, is not committed yet. */
    private final Map<StreamKey, LastRecord> uncommitted = new HashMap<>();

    /**
     * The last record of a stream.
     *
     * @param deadline null if the record cancels the deadline
     * @param isRemoved true if the record is erased or expired, and so are all earlier records
     */
    private record LastRecord(
            int partitionId,
            long sequence,
            @Nullable PendingDeadline deadline,
            boolean isRemoved) {}

    /** Thrown if an entry that must precede an append cannot be staged now. */
    static final class RejectedException extends IOException {
        final transient Failure failure;

        RejectedException(Failure failure) {
            this.failure = failure;
        }
    }

    DeadlineWriter(
            DeadlineScheduler scheduler,
            AppendStager stager,
            PartitionLogTable logs,
            BucketReader reader,
            BucketIndex index) {
        this.scheduler = scheduler;
        this.stager = stager;
        this.logs = logs;
        this.heads = stager.heads();
        this.reader = reader;
        this.index = index;
    }

    /** Returns the result of a retried append, given the result of its first attempt. */
    AppendResult checkRetry(NewTransaction append, Appended first, int partitionId) {
        EventReader committed = scheduler.reader();
        return committed == null
                ? first
                : new DeadlineAppendDeduplicator(
                                append,
                                first,
                                committed,
                                stream -> uncommittedDeadline(partitionId, stream))
                        .result();
    }

    private @Nullable PendingDeadline uncommittedDeadline(int partitionId, StreamId stream) {
        LastRecord last = uncommitted.get(StreamKey.of(stream, partitionId));
        return last == null ? null : last.deadline;
    }

    /** Returns true if a deadline of the partition may be due. */
    boolean mayFire(int partitionId) {
        return scheduler.mayFire(partitionId) || (!uncommitted.isEmpty() && scheduler.isEnabled());
    }

    /** Fires the due deadlines of the streams that an append writes or checks. */
    void fireDue(NewTransaction append, int partitionId, Leader leader) throws IOException {
        for (NewEvent event : append.events()) {
            fireIfDue(partitionId, Deadline.streamOf(event.streamId()), leader);
        }
        for (StreamCheck check : append.checks()) {
            fireIfDue(partitionId, check.streamId(), leader);
        }
    }

    /** Rejects an append that would mix records and ordinary events in one stream. */
    private void requireUnmixed(NewTransaction append, int partitionId) throws IOException {
        Map<StreamId, Boolean> kinds = new HashMap<>();
        for (NewEvent event : append.events()) {
            StreamId id = event.streamId();
            if (Deadline.isRecordStream(id)) {
                boolean isRecord = Deadline.isRecord(event, append.partitionKey());
                Boolean earlier = kinds.put(id, isRecord);
                if (earlier == null
                        ? holdsOtherKind(partitionId, id, isRecord)
                        : earlier != isRecord) {
                    throw new RejectedException(
                            new Failure.InvalidArgument(
                                    isRecord
                                            ? "stream %s cannot have a deadline while the ordinary stream %s has events"
                                                    .formatted(Deadline.streamOf(id), id)
                                            : "stream %s is a system stream: use ELATER"
                                                    .formatted(id)));
                }
            }
        }
    }

    private boolean holdsOtherKind(int partitionId, StreamId id, boolean isRecord)
            throws IOException {
        if (isRecord) {
            return readLast(partitionId, id, DeadlineStreamContentKind::of)
                    == DeadlineStreamContentKind.ORDINARY_EVENTS;
        }
        LastRecord last = lastRecord(partitionId, Deadline.streamOf(id));
        return last != null && !last.isRemoved;
    }

    /** Stages a transaction, binding its records to the versions that their streams then have. */
    AppendResult stageRecords(NewTransaction append, int partitionId, Leader leader)
            throws IOException {
        requireUnmixed(append, partitionId);
        PartitionKey key = append.partitionKey();
        Map<StreamId, Integer> added = new HashMap<>();
        append.events().forEach(event -> added.merge(event.streamId(), 1, Integer::sum));
        List<NewEvent> events = new ArrayList<>(append.events());
        for (int i = 0; i < events.size(); i++) {
            if (Deadline.isRecord(events.get(i), key) && events.get(i).metadata().length == 0) {
                StreamId stream = Deadline.streamOf(events.get(i).streamId());
                int count = added.getOrDefault(stream, 0);
                events.set(i, bind(events.get(i), count, key, partitionId, leader));
            }
        }
        long end = logs.get(partitionId).nextSequence();
        AppendResult result =
                stager.stage(
                        new BucketStore.PlainTransaction(
                                key, events, append.checks(), append.reportsIdConflictLast()),
                        leader);
        // The result of a retry has an earlier sequence, and its records may have been replaced.
        if (result instanceof Appended appended && appended.firstPartitionSequence() >= end) {
            for (int i = 0; i < events.size(); i++) {
                if (Deadline.isRecord(events.get(i), key)) {
                    onStaged(events.get(i), appended, i);
                }
            }
        }
        return result;
    }

    /** Completes a record whose transaction adds {@code count} events to the deadline's stream. */
    private NewEvent bind(
            NewEvent record, int count, PartitionKey key, int partitionId, Leader leader)
            throws IOException {
        StreamId stream = Deadline.streamOf(record.streamId());
        StreamHead head = headOf(partitionId, stream, key);
        if (head != null && !head.partitionKey().equals(key)) {
            throw new RejectedException(new Failure.PartitionKeyConflict(head.partitionKey(), key));
        }
        Deadline deadline = Deadline.parse(record.payload());
        long version = (head == null ? -1 : head.streamVersion()) + count;
        if (count == 0 && (head == null || heads.hasExpired(partitionId, stream, head))) {
            version = Deadline.storedVersionOfAbsent(version);
        }
        long millis = deadline == null ? NewEvent.NOW : startOf(deadline, partitionId, leader);
        return Deadline.withStreamVersion(record, version, millis);
    }

    /** Returns the timestamp of a deadline's record, from which a duration counts. */
    private long startOf(Deadline deadline, int partitionId, Leader leader) throws IOException {
        Verdict verdict = scheduler.checkClockBeforeScheduling(deadline.isRelative());
        if (!deadline.isRelative()) {
            return NewEvent.NOW;
        }
        return switch (verdict) {
            case ALONE, CONFIRMED -> NewEvent.NOW;
            case DISPUTED ->
                    leader.nowMillis()
                            + scheduler
                                    .clockCorrectionMillis(deadline.millis())
                                    .orElseThrow(() -> new RejectedException(CLOCK_DISPUTED));
            // The append is retried until the clocks are known.
            case UNKNOWN -> throw new RejectedException(new Failure.NoLeader(partitionId));
        };
    }

    /** Remembers a record until it is committed. */
    private void onStaged(NewEvent record, Appended appended, int position) {
        AppendedEvent stored = appended.events().get(position);
        StreamId stream = Deadline.streamOf(record.streamId());
        Deadline deadline = Deadline.parse(record.payload());
        long sequence = appended.firstPartitionSequence() + position;
        PendingDeadline pending =
                deadline == null
                        ? null
                        : new PendingDeadline(
                                stream,
                                appended.partitionKey(),
                                Deadline.streamVersionIn(record.metadata()),
                                stored.timestampMillis(),
                                Deadline.pairedId(stored.id()),
                                deadline,
                                sequence);
        uncommitted.put(
                StreamKey.of(stream, appended.partitionId()),
                new LastRecord(appended.partitionId(), sequence, pending, /* isRemoved= */ false));
    }

    private void fireIfDue(int partitionId, StreamId stream, Leader leader) throws IOException {
        long earliest =
                Deadline.isAllowedOn(stream) ? earliestDue(partitionId, stream) : Long.MAX_VALUE;
        if (earliest == Long.MAX_VALUE) {
            return;
        }
        Reading now = scheduler.now();
        LastRecord last = earliest <= now.wallMillis() ? lastRecord(partitionId, stream) : null;
        if (last != null && last.deadline != null) {
            var _ = fire(partitionId, last.deadline, now, leader);
        }
    }

    private long earliestDue(int partitionId, StreamId stream) {
        return !uncommitted.isEmpty() && uncommitted.containsKey(StreamKey.of(stream, partitionId))
                ? 0
                : scheduler.earliestDueMillis(partitionId, stream);
    }

    /** See {@link DeadlineScheduler.Leadership#fire}. */
    boolean fire(int partitionId, long sequence, Reading now, Leader leader) {
        try {
            PendingDeadline deadline = MappedPageGuard.read(() -> recordAt(partitionId, sequence));
            LastRecord last =
                    deadline == null ? null : lastRecord(partitionId, deadline.streamId());
            return last == null
                    || last.deadline == null
                    || last.sequence != sequence
                    || fire(partitionId, last.deadline, now, leader);
        } catch (IOException e) {
            LOG.debug("partition {}: cannot fire the deadline at {}", partitionId, sequence, e);
            return false;
        }
    }

    /** Fires a stream's last deadline if it is pending and due. Returns true if it is finished. */
    private boolean fire(int partitionId, PendingDeadline deadline, Reading now, Leader leader)
            throws IOException {
        if (!isPending(partitionId, deadline)) {
            return true;
        }
        if (now.verdict() == Verdict.UNKNOWN && deadline.dueMillis() <= now.wallMillis()) {
            throw new RejectedException(new Failure.NoLeader(partitionId));
        }
        if (!scheduler.isDue(partitionId, deadline, now)) {
            return false;
        }
        PartitionKey key = deadline.partitionKey();
        Leader atDueTime = new Leader(leader.term(), now.wallMillis(), leader.newAppendRejection());
        AppendResult result =
                stager.stage(single(key, deadline.toEvent(deadline.eventId())), atDueTime);
        if (result instanceof Refused(Failure.EventIdConflict _)) {
            LOG.warn(
                    "the deadline of stream {} fires with a new event id, because another event has"
                            + " the id {}",
                    deadline.streamId(),
                    deadline.eventId());
            result = stager.stage(single(key, deadline.toEvent(/* id= */ null)), atDueTime);
        }
        if (require(result).events().getFirst().streamVersion() > deadline.streamVersion()) {
            scheduler.onFired();
        } else { // the stream already has this event, so the append was taken for a retry
            NewEvent cancellation = Deadline.cancellation(deadline.streamId(), /* eventId= */ null);
            var _ = require(stageRecords(single(key, cancellation), partitionId, leader));
        }
        return true;
    }

    private boolean isPending(int partitionId, PendingDeadline deadline) throws IOException {
        StreamId stream = deadline.streamId();
        StreamHead head = headOf(partitionId, stream, deadline.partitionKey());
        if (head == null) {
            return deadline.streamVersion() < 0;
        }
        return head.streamVersion() == deadline.streamVersion()
                && head.partitionKey().equals(deadline.partitionKey())
                // A stream that an older release deleted still has its records.
                && MappedPageGuard.read(() -> {
                    try (FrameCursor cursor = reader.cursorForWriterThread()) {
                        return reader.tombstoneIndex()
                                        .generationStartVersion(
                                                cursor, partitionId, stream, Long.MAX_VALUE)
                                <= deadline.storedVersion();
                    }
                });
    }

    /**
     * Stages tombstones for the deadline records and rejection reasons that a tombstone affects.
     */
    void removeRecords(NewTransaction append, int partitionId, Leader leader) throws IOException {
        Tombstone cause =
                Tombstone.parse(partitionId, 0, 0, 0, append.events().getFirst().payload());
        if (cause == null || cause.expiry() instanceof Expiry.Prefix) {
            return;
        }
        boolean isPartialTrim = cause.expiry() != null && !cause.deletesStream();
        for (Tombstone ofStream : cause.splitByStream()) {
            if (!isPartialTrim && Deadline.isAllowedOn(ofStream.streamId())) {
                removeDeadlines(ofStream, append, leader);
            }
            removeReasons(ofStream, isPartialTrim, append, leader);
        }
    }

    /** Keeps a pending deadline if only earlier events are erased. */
    private void removeDeadlines(Tombstone cause, NewTransaction append, Leader leader)
            throws IOException {
        LastRecord last = lastRecord(cause.partitionId(), cause.streamId());
        if (last != null && !last.isRemoved) {
            boolean keepsLast =
                    last.deadline != null
                            && last.deadline.streamVersion() > cause.lastVersion()
                            && isPending(cause.partitionId(), last.deadline);
            removeRecords(
                    Deadline.recordStreamOf(cause.streamId()),
                    last.sequence,
                    keepsLast ? 1 : 0,
                    cause,
                    append,
                    leader);
        }
    }

    /**
     * A partial trim keeps the newest reasons if their events remain. An erasure keeps no reason,
     * because a reason may quote any event of its stream. It also covers expired reasons, because
     * trims are compacted later than erasures.
     */
    private void removeReasons(
            Tombstone cause, boolean isPartialTrim, NewTransaction append, Leader leader)
            throws IOException {
        int partitionId = cause.partitionId();
        StreamId reasons = RejectionReasonRecord.streamOf(cause.streamId());
        StreamId owner = Deadline.streamOf(reasons);
        LastRecord last = lastRecord(partitionId, owner);
        if (last == null && cause.expiry() == null) {
            removeRecords(
                    reasons,
                    logs.get(partitionId).nextSequence() - 1,
                    /* kept= */ 0,
                    cause,
                    append,
                    leader);
        } else if (last != null && !last.isRemoved) {
            boolean isCommitted = !uncommitted.containsKey(StreamKey.of(owner, partitionId));
            int kept = isPartialTrim && isCommitted ? countRemainingReasons(reasons, cause) : 0;
            if (kept != ALL_REMAIN) {
                removeRecords(reasons, last.sequence, kept, cause, append, leader);
            }
        }
    }

    /** Counts the newest reasons whose events a trim leaves, or returns {@link #ALL_REMAIN}. */
    private int countRemainingReasons(StreamId reasons, Tombstone trim) throws IOException {
        record Reason(long version, long eventVersion) {}
        long version = Long.MAX_VALUE;
        for (int count = 0; count <= MAX_KEPT_REASONS; count++) {
            Reason reason =
                    version < 0
                            ? null
                            : readLast(
                                    trim.partitionId(),
                                    reasons,
                                    version,
                                    event ->
                                            event.isErased()
                                                    ? null
                                                    : new Reason(
                                                            event.streamVersion(),
                                                            Deadline.streamVersionIn(
                                                                    EventFieldCopier.metadataOf(
                                                                            event))));
            if (reason == null || reason.eventVersion <= trim.lastVersion()) {
                return reason == null ? ALL_REMAIN : count;
            }
            version = reason.version - 1;
        }
        return MAX_KEPT_REASONS;
    }

    /** Stages a tombstone for all records of a stream except the newest {@code kept}. */
    private void removeRecords(
            StreamId records,
            long lastSequence,
            int kept,
            Tombstone cause,
            NewTransaction append,
            Leader leader)
            throws IOException {
        int partitionId = cause.partitionId();
        PartitionKey key =
                RejectionReasonRecord.isStream(records)
                        ? RejectionReasonRecord.keyOf(partitionId)
                        : Tombstone.parsePartitionKey(append.events().getFirst().payload());
        StreamHead head = headOf(partitionId, records, key);
        if (head == null || head.streamVersion() < kept || !isValid(append, leader)) {
            return;
        }
        Tombstone removal =
                new Tombstone(
                        partitionId,
                        /* number= */ 0,
                        /* segmentNumber= */ 0,
                        /* timeNanos= */ 0,
                        records,
                        /* firstVersion= */ 0,
                        head.streamVersion() - kept,
                        /* firstSequence= */ 0,
                        lastSequence - kept,
                        cause.expiry() == null
                                ? null
                                : new Expiry.Trim(/* isAll= */ false, /* snapshotsEnd= */ 0));
        NewEvent tombstone =
                NewEvent.of(
                        Tombstone.STREAM.toString(),
                        removal.eventName(),
                        TombstonePayload.encode(removal, key, /* user= */ null));
        Appended appended = require(stager.stage(single(append.partitionKey(), tombstone), leader));
        if (kept == 0) {
            long sequence = appended.firstPartitionSequence();
            uncommitted.put(
                    StreamKey.of(Deadline.streamOf(records), partitionId),
                    new LastRecord(partitionId, sequence, null, /* isRemoved= */ true));
        }
    }

    /** Returns true if the append is neither a retry nor in conflict with the log. */
    private boolean isValid(NewTransaction append, Leader leader) throws IOException {
        AppendResult result =
                stager.stage(append, new Leader(leader.term(), leader.nowMillis(), DRY_RUN));
        if (BucketStore.isWaitingForColdStorage(result)) {
            throw new ArchiveFrameFetcher.FetchPendingException();
        }
        return result instanceof Refused(Failure failure) && failure.equals(DRY_RUN);
    }

    private @Nullable LastRecord lastRecord(int partitionId, StreamId stream) throws IOException {
        LastRecord staged = uncommitted.get(StreamKey.of(stream, partitionId));
        if (staged != null) {
            return staged;
        }
        return readLast(
                partitionId,
                Deadline.recordStreamOf(stream),
                event ->
                        DeadlineStreamContentKind.of(event)
                                        == DeadlineStreamContentKind.ORDINARY_EVENTS
                                ? null
                                : new LastRecord(
                                        partitionId,
                                        event.partitionSequence(),
                                        PendingDeadline.of(event),
                                        event.isErased()));
    }

    /** Converts the last committed event of a stream; returns null if no event is left. */
    private <T> @Nullable T readLast(
            int partitionId, StreamId records, Function<EventView, @Nullable T> converter)
            throws IOException {
        return readLast(partitionId, records, Long.MAX_VALUE, converter);
    }

    private <T> @Nullable T readLast(
            int partitionId,
            StreamId records,
            long maxVersion,
            Function<EventView, @Nullable T> converter)
            throws IOException {
        StreamKey key = StreamKey.of(records, partitionId);
        return MappedPageGuard.read(() -> {
            FoundEvent found = new FoundEvent();
            long version = reader.lastVersionUpTo(key, maxVersion, found);
            try (FrameCursor cursor = reader.cursorForWriterThread()) {
                if (version < 0
                        || reader.moveToLastSurvivingEvent(cursor, records, key, version, found)
                                != version) {
                    return null;
                }
                return cursor.isExpired() ? null : converter.apply(cursor);
            }
        });
    }

    private @Nullable PendingDeadline recordAt(int partitionId, long sequence) throws IOException {
        FoundEvent found = new FoundEvent();
        if (index.lastSequenceUpTo(partitionId, sequence, found) < 0) {
            return null;
        }
        try (FrameCursor cursor = reader.cursorForWriterThread()) {
            FrameReader frame = cursor.moveToHeader(found.location());
            if (frame == null || !frame.kind().hasEvents() || sequence >= frame.endSequence()) {
                return null;
            }
            cursor.moveToEvent((int) (sequence - frame.firstSequence()));
            return PendingDeadline.of(cursor);
        }
    }

    private @Nullable StreamHead headOf(int partitionId, StreamId stream, PartitionKey key)
            throws IOException {
        return heads.find(partitionId, stream, StreamKey.of(stream, partitionId), key);
    }

    private static NewTransaction single(PartitionKey key, NewEvent event) {
        return new BucketStore.PlainTransaction(
                key, List.of(event), /* checks= */ List.of(), /* reportsIdConflictLast= */ false);
    }

    private static Appended require(AppendResult result) throws IOException {
        return switch (result) {
            case Appended appended -> appended;
            case Refused(Failure failure) ->
                    throw BucketStore.isWaitingForColdStorage(result)
                            ? new ArchiveFrameFetcher.FetchPendingException()
                            : new RejectedException(failure);
        };
    }

    /** Forgets the records that are now committed, and so can be found in the indexes. */
    void dropCommitted(StreamHeadCache.WatermarkSource confirmed) {
        if (!uncommitted.isEmpty()) {
            uncommitted.values().removeIf(last -> last.sequence < confirmed.end(last.partitionId));
        }
    }

    /** Forgets a partition's records, which may have been dropped from its log. */
    void forget(int partitionId) {
        uncommitted.values().removeIf(last -> last.partitionId == partitionId);
    }
}
