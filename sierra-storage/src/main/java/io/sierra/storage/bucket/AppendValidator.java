package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.bucket.StreamHeadCache.StreamHead;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.write.FormatFeatureGate;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Validates a transaction against the current heads of its streams, and assigns its event ids,
 * stream versions and timestamps. Each method returns the reason for rejecting the transaction, or
 * null if the check passes.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class AppendValidator {
    /** Largest timestamp that fits in a frame, which stores nanoseconds in a signed long. */
    private static final long MAX_TIMESTAMP_MILLIS = Long.MAX_VALUE / BucketStore.NANOS_PER_MILLI;

    private final int bucketId;
    private final StreamHeadCache heads;
    private final XaddValidator xadd;
    private final FormatFeatureGate features;
    private final RandomGenerator random;
    private final long maxTransactionBytes;

    AppendValidator(
            int bucketId,
            StreamHeadCache heads,
            FormatFeatureGate features,
            RandomGenerator random,
            long maxTransactionBytes) {
        this.bucketId = bucketId;
        this.heads = heads;
        this.xadd = new XaddValidator(heads);
        this.features = features;
        this.random = random;
        this.maxTransactionBytes = maxTransactionBytes;
    }

    /**
     * Validates the events and stream checks in order, filling in the transaction's arrays.
     *
     * @param assignedNanos the time of the events that have no timestamp of their own
     */
    @Nullable Failure validateAndAssign(StagedTransaction transaction, long assignedNanos)
            throws IOException {
        long nowMillis = assignedNanos / BucketStore.NANOS_PER_MILLI;
        Map<StreamKey, StreamHead> earlier =
                transaction.hasInternalDependencies() ? new HashMap<>() : Map.of();
        PartitionKey key = transaction.partitionKey();
        int partitionId = transaction.partitionId();
        StreamHead previous = null;
        for (int i = 0; i < transaction.size(); i++) {
            Failure failure = validateChecksBefore(transaction, i, earlier);
            if (failure != null) {
                return failure;
            }
            NewEvent event = transaction.events().get(i);
            StreamKey stream = transaction.streams[i];
            StreamHead head = transaction.continuesStream(i) ? previous : earlier.get(stream);
            if (head == null) {
                head = heads.find(partitionId, event.streamId(), stream, key);
            }
            failure = validateEvent(partitionId, event, key, head);
            if (failure == null && head != null && !head.partitionKey().equals(key)) {
                // Older releases must refuse to open the store: they stop reading a system stream
                // at a client's event, and would miss later tombstones and users.
                failure = enable(FormatFeatures.TAKEOVERS);
            }
            if (failure != null) {
                return failure;
            }
            long requested = XaddValidator.requestedMillis(event);
            long millis = requested == NewEvent.NOW ? nowMillis : requested;
            if (head != null && XaddValidator.appliesTo(event)) {
                millis = heads.notBeforeLast(millis, partitionId, event.streamId(), head);
                failure = XaddValidator.validateTimestamp(requested, millis);
                if (failure != null) {
                    return failure;
                }
            }
            EventId id = event.id();
            transaction.ids[i] = id != null ? id : EventId.generate(nowMillis, key.hash(), random);
            transaction.streamVersions[i] = head == null ? 0 : head.streamVersion() + 1;
            // A time that was raised to that of the stream's last event may stem from a client.
            boolean isAssigned = requested == NewEvent.NOW && millis == nowMillis;
            transaction.timestampsNanos[i] =
                    isAssigned ? assignedNanos : SubMillisecondTimestamp.toNanos(millis);
            if (transaction.hasInternalDependencies()) {
                long storedMillis = transaction.timestampsNanos[i] / BucketStore.NANOS_PER_MILLI;
                previous = new StreamHead(transaction.streamVersions[i], key, 0, storedMillis);
                if (transaction.hasChecks() || !transaction.continuesStream(i + 1)) {
                    earlier.put(stream, previous);
                }
            }
        }
        Failure failure = validateChecksBefore(transaction, transaction.size(), earlier);
        if (failure != null) {
            return failure;
        }
        return transaction.frameLengthBytes() > maxTransactionBytes
                ? new Failure.TransactionTooLarge(
                        transaction.frameLengthBytes(), maxTransactionBytes)
                : null;
    }

    /** Enables a format feature that a new append needs, or returns why it cannot be enabled. */
    @Nullable Failure enable(String feature) {
        try {
            features.enable(feature);
            return null;
        } catch (IOException e) {
            return new Failure.AllocationFailed(bucketId, String.valueOf(e.getMessage()));
        }
    }

    /** Validates the stream checks that directly precede the event with the given index. */
    private @Nullable Failure validateChecksBefore(
            StagedTransaction transaction, int event, Map<StreamKey, StreamHead> earlier)
            throws IOException {
        PartitionKey key = transaction.partitionKey();
        int partitionId = transaction.partitionId();
        Failure failure = null;
        StreamCheck check = transaction.nextCheck(event);
        while (check != null && failure == null) {
            StreamKey stream = StreamKey.of(check.streamId(), partitionId);
            StreamHead head = earlier.get(stream);
            if (head == null) {
                head = heads.find(partitionId, check.streamId(), stream, key);
            }
            // A tombstone, a reason and EAPPEND with AFTER may check a stream with any key.
            boolean allowsAnyKey =
                    transaction.isTombstone()
                            || RejectionReasonRecord.isKey(key)
                            || (event < transaction.size()
                                    && SubMillisecondTimestamp.is(
                                            transaction.events().get(event).timestampMillis()));
            PartitionKey streamKey = head != null && allowsAnyKey ? head.partitionKey() : key;
            failure =
                    validateVersion(
                            partitionId,
                            check.streamId(),
                            check.expectedVersion(),
                            streamKey,
                            head);
            check = transaction.nextCheck(event);
        }
        return failure;
    }

    private @Nullable Failure validateEvent(
            int partitionId, NewEvent event, PartitionKey key, @Nullable StreamHead head)
            throws IOException {
        if (event.name().length > NewEvent.MAX_NAME_LENGTH_BYTES) {
            return new Failure.InvalidArgument(
                    "event name must be at most 255 bytes, but is " + event.name().length);
        }
        if (XaddValidator.requestedMillis(event) < NewEvent.NOW
                || (event.timestampMillis() > MAX_TIMESTAMP_MILLIS
                        && !SubMillisecondTimestamp.is(event.timestampMillis()))) {
            return new Failure.InvalidArgument(
                    "timestamp must be 0 to %d milliseconds, but is %d"
                            .formatted(MAX_TIMESTAMP_MILLIS, event.timestampMillis()));
        }
        if (!XaddValidator.appliesTo(event)) {
            return validateVersion(
                    partitionId, event.streamId(), event.expectedVersion(), key, head);
        }
        Failure failure = XaddValidator.validateFirstEntry(event, key, head);
        if (failure == null) {
            failure =
                    validateVersion(
                            partitionId, event.streamId(), event.expectedVersion(), key, head);
        }
        if (!(failure instanceof Failure.WrongExpectedVersion conflict)) {
            return failure;
        }
        return xadd.existsThroughGroups(partitionId, event, key)
                ? null
                : xadd.explain(conflict, partitionId, event, head);
    }

    private @Nullable Failure validateVersion(
            int partitionId,
            StreamId stream,
            ExpectedVersion expected,
            PartitionKey key,
            @Nullable StreamHead head)
            throws IOException {
        CurrentVersion current = CurrentVersion.EMPTY;
        if (head != null && head.partitionKey().equals(key)) {
            // An exact version is compared with the last event, even if that event has expired.
            boolean testsExistence =
                    expected instanceof ExpectedVersion.Empty
                            || expected instanceof ExpectedVersion.Exists;
            if (!testsExistence
                    || !features.isEnabled(FormatFeatures.EXPIRED)
                    || !heads.hasExpired(partitionId, stream, head)) {
                current = new CurrentVersion(head.streamVersion());
            }
        } else if (head != null && !SystemStreams.isOwnKey(stream, key)) {
            // Only the server's key may take over a system stream that a client has written to.
            return new Failure.PartitionKeyConflict(head.partitionKey(), key);
        }
        return expected.isMetBy(current)
                ? null
                : new Failure.WrongExpectedVersion(stream, key, expected, current);
    }
}
