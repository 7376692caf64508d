package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.bucket.BucketStore.Leader;
import io.sierra.storage.bucket.StreamHeadCache.StreamHead;
import io.sierra.storage.compaction.PendingTombstones;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.SaltGenerator;
import io.sierra.storage.write.BackPressureCounts;
import io.sierra.storage.write.BackPressureCounts.Cause;
import io.sierra.storage.write.BucketWriter;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.ReservedSpaceWriteKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares appends for the next batched write: detects retries, checks expected versions, assigns
 * versions, sequences and times, and encodes each transaction as a frame. Each append is validated
 * against the whole log, including its uncommitted entries.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class AppendStager {
    private static final Logger LOG = LoggerFactory.getLogger(AppendStager.class);

    private final int bucketId;
    private final Partitioning partitioning;
    private final PartitionLogTable logs;
    private final BucketWriter writer;

    /** Receives each log that grows. */
    private final Set<PartitionLog> staged;

    private final PendingTombstones pendingTombstones;
    private final RandomGenerator random;
    private final CommitRule quorum;
    private final BackPressureCounts backPressure;
    private final SaltGenerator salts;
    private final EventTimestampClock clock;
    private final AppendValidationPrefetcher prefetch;
    private final StreamHeadCache heads;
    private final AppendDeduplicator deduplicator;
    private final AppendValidator validator;
    private final FrameEncoder encoder = new FrameEncoder();
    private @Nullable Consumer<EncodedEntry> appended;

    AppendStager(
            BucketContext context,
            PartitionLogTable logs,
            BucketReader reader,
            BucketWriter writer,
            Set<PartitionLog> staged,
            PendingTombstones pendingTombstones,
            BackPressureCounts backPressure) {
        this.bucketId = context.bucketId();
        this.partitioning = context.partitioning();
        this.logs = logs;
        this.writer = writer;
        this.staged = staged;
        this.pendingTombstones = pendingTombstones;
        this.random = context.random();
        this.quorum = context.quorum();
        this.backPressure = backPressure;
        this.salts = new SaltGenerator(context.files().secrets());
        this.clock = EventTimestampClock.of(context.files().clock());
        this.prefetch = new AppendValidationPrefetcher(reader);
        this.heads =
                new StreamHeadCache(reader, prefetch, logs::committedEnd, context.cacheBytes());
        this.deduplicator = new AppendDeduplicator(reader, prefetch);
        this.validator =
                new AppendValidator(
                        bucketId,
                        heads,
                        context.files().features(),
                        random,
                        writer.maxTransactionBytes(quorum));
    }

    StreamHeadCache heads() {
        return heads;
    }

    /** Sets the listener that receives each staged entry. */
    void onAppended(Consumer<EncodedEntry> listener) {
        appended = listener;
    }

    /** Adds an append to the next {@link #prefetch}. */
    void hint(PartitionKey partitionKey, List<NewEvent> events) {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (writer.failureReason() == null && logs.get(partitionId).offlineReason() == null) {
            prefetch.add(partitionId, events);
        }
    }

    void prefetch() {
        prefetch.fetch(heads);
    }

    /** Validates an append and, if it is valid, adds its frame to the batch. */
    AppendResult stage(NewTransaction append, Leader leader) {
        List<NewEvent> events = append.events();
        int partitionId = partitioning.partitionOf(append.partitionKey());
        PartitionLog log = logs.get(partitionId);
        String corruption = log.offlineReason();
        if (corruption != null) {
            return new AppendResult.Refused(new Failure.PartitionFailed(partitionId, corruption));
        }
        if (writer.failureReason() != null) {
            return writer.writeFailureResult();
        }
        if (events.isEmpty()) {
            return new AppendResult.Refused(
                    new Failure.InvalidArgument("a transaction must have at least one event"));
        }
        StagedTransaction transaction =
                new StagedTransaction(append.partitionKey(), partitionId, events, append.checks());
        try {
            AppendResult answer = deduplicator.findDuplicate(transaction);
            boolean isAnswered =
                    answer != null
                            && !(append.reportsIdConflictLast()
                                    && isAboutAnotherStream(answer, events));
            Failure rejection =
                    isAnswered
                            ? null
                            : validator.validateAndAssign(
                                    transaction,
                                    clock.nextTimestampNanos(
                                            leader.nowMillis(),
                                            log.lastReplicatedTimestampNanos()));
            String found = log.offlineReason();
            if (found != null) {
                // An index rebuild has found lost events, so the validation is unreliable.
                return new AppendResult.Refused(new Failure.PartitionFailed(partitionId, found));
            }
            if (answer != null && rejection == null) {
                return answer;
            }
            if (rejection == null
                    && !(leader.newAppendRejection() instanceof Failure.DiskFull
                            && ReservedSpaceWriteKind.isForDeletion(append.partitionKey()))) {
                rejection = leader.newAppendRejection();
            }
            return rejection == null
                    ? append(transaction, log, Math.max(leader.term(), log.lastTerm()))
                    : new AppendResult.Refused(rejection);
        } catch (StorageUnavailableException e) {
            // Not logged, because the message would repeat for each append.
            return new AppendResult.Refused(new Failure.ReadFailed(String.valueOf(e.getMessage())));
        } catch (ArchiveFrameFetcher.FetchPendingException _) {
            return BucketStore.WAITS_FOR_ARCHIVE;
        } catch (IOException e) {
            LOG.error("bucket {}: failed to validate an append", bucketId, e);
            return new AppendResult.Refused(new Failure.ReadFailed(String.valueOf(e.getMessage())));
        }
    }

    private static boolean isAboutAnotherStream(AppendResult answer, List<NewEvent> events) {
        return answer instanceof AppendResult.Refused(Failure.EventIdConflict conflict)
                && events.stream().noneMatch(e -> e.streamId().equals(conflict.streamId()));
    }

    /** Adds the transaction's frame to the batch, rolling the segment if it is full. */
    private AppendResult append(StagedTransaction transaction, PartitionLog log, long term) {
        Failure rejection = enableRequiredFeature(transaction);
        if (rejection != null) {
            return new AppendResult.Refused(rejection);
        }
        int length = (int) transaction.frameLengthBytes();
        try {
            Failure noSpace =
                    CommitRule.ALONE.equals(quorum)
                            ? writer.ensureSpace(length)
                            : writer.ensureSpaceForAppend(log, length);
            if (noSpace instanceof Failure.DiskFull
                    && ReservedSpaceWriteKind.isForDeletion(transaction.partitionKey())) {
                noSpace = writer.ensureSpaceInReserve(length, ReservedSpaceWriteKind.DELETION);
            }
            if (noSpace != null) {
                if (noSpace instanceof Failure.MailboxFull) {
                    backPressure.increment(writer.lastBackPressureCause());
                }
                return new AppendResult.Refused(noSpace);
            }
            ByteBuffer buffer = writer.reserve(length);
            int start = buffer.position();
            FrameStamp stamp = writer.nextFrameStamp(log.watermark().endSequence());
            long firstSequence = log.nextSequence();
            LogEntry entry = entryOf(transaction, log, term);
            int digest =
                    encoder.encodeEvents(
                            buffer,
                            stamp,
                            entry,
                            transaction.events(),
                            transaction.ids,
                            transaction.streamVersions,
                            transaction.timestampsNanos);
            Tombstone tombstone = transaction.erasure(stamp.segment().segmentNumber());
            log.append(
                    UncommittedEntry.of(
                            entry.logIndex(),
                            term,
                            firstSequence,
                            entry.chain(),
                            stamp.segment().segmentNumber(),
                            stamp.fileOffset(),
                            length,
                            transaction.uncommittedEvents(),
                            tombstone),
                    digest);
            writer.addUncommitted(length);
            staged.add(log);
            updateHeads(transaction, firstSequence);
            if (tombstone != null && tombstone.deletesStream()) {
                heads.putPendingDeletion(
                        log.partitionId(),
                        tombstone.streamId(),
                        tombstone.lastVersion(),
                        firstSequence);
            }
            deduplicator.staged(transaction, firstSequence);
            if (appended != null) {
                appended.accept(EncodedEntry.ofStaged(buffer, start, stamp));
            }
            return transaction.appendedAt(firstSequence);
        } catch (IOException e) {
            writer.fail(e);
            return writer.writeFailureResult();
        }
    }

    /** Enables the format feature that the transaction needs, or returns why that is impossible. */
    private @Nullable Failure enableRequiredFeature(StagedTransaction transaction) {
        String feature = transaction.neededFeature();
        if (feature == null) {
            return null;
        }
        if (transaction.isTombstone() && !pendingTombstones.isBelowLimit(feature)) {
            backPressure.increment(Cause.TOMBSTONES);
            return new Failure.MailboxFull(bucketId);
        }
        return validator.enable(feature);
    }

    private LogEntry entryOf(StagedTransaction transaction, PartitionLog log, long term) {
        long uuidHigh = (random.nextLong() & ~0xF000L) | 0x4000L;
        long uuidLow = (random.nextLong() >>> 2) | Long.MIN_VALUE;
        return new LogEntry(
                FrameKind.EVENTS,
                log.partitionId(),
                transaction.size(),
                log.lastLogIndex() + 1,
                term,
                log.nextSequence(),
                log.lastDigest(),
                uuidHigh,
                uuidLow,
                transaction.partitionKey(),
                salts.next());
    }

    private void updateHeads(StagedTransaction transaction, long firstSequence) {
        for (int i = 0; i < transaction.size(); i++) {
            if (transaction.continuesStream(i + 1)) {
                continue;
            }
            heads.put(
                    transaction.partitionId(),
                    transaction.streams[i],
                    new StreamHead(
                            transaction.streamVersions[i],
                            transaction.partitionKey(),
                            firstSequence + i,
                            transaction.timestampsNanos[i] / BucketStore.NANOS_PER_MILLI));
        }
    }

    /** Drops the prefetched data, because a commit may invalidate a prefetched miss. */
    void beforeCommit() {
        prefetch.clear();
    }

    /** Frees the memory that tracked the entries that are now committed. */
    void dropCommitted() {
        deduplicator.forgetCommitted(logs::committedEnd);
        heads.dropCommittedOverflow();
        heads.dropCommittedDeletions();
    }

    /** Clears a partition's cached stream heads and pending event ids. */
    void forget(int partitionId) {
        heads.forget(partitionId);
        deduplicator.forget(partitionId);
    }
}
