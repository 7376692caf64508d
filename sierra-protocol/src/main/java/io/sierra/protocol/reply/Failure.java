package io.sierra.protocol.reply;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;

/**
 * Why a command was rejected or failed. Failures are expected, and are returned instead of thrown.
 * Later releases add subtypes, so an application's {@code switch} needs a {@code default}.
 */
public sealed interface Failure {

    /** Returns true if it is unknown whether the events were or will be stored. */
    default boolean isOutcomeUnknown() {
        return this instanceof WriteFailed
                || this instanceof WriteDelayed
                || this instanceof OutcomeUnknown;
    }

    /** An argument is invalid; {@code problem} names it and says what was expected. */
    record InvalidArgument(String problem) implements Failure {}

    /** An optimistic concurrency conflict: the stream is not at the expected version. */
    record WrongExpectedVersion(
            StreamId streamId,
            PartitionKey partitionKey,
            ExpectedVersion expected,
            CurrentVersion actual)
            implements Failure {}

    /** The event id belongs to a stored event with different contents or in another transaction. */
    record EventIdConflict(EventId id, StreamId streamId, long streamVersion) implements Failure {}

    /** The stream already exists in this partition under a different partition key. */
    record PartitionKeyConflict(PartitionKey expected, PartitionKey actual) implements Failure {}

    /** The transaction is larger than a segment can hold. */
    record TransactionTooLarge(long lengthBytes, long maxLengthBytes) implements Failure {}

    /** Nothing was written because the disk is full; appends resume once space is freed. */
    record DiskFull(long usableBytes) implements Failure {
        @Override
        public String toString() {
            return "disk full, " + usableBytes + " bytes are left";
        }
    }

    /** Nothing was written because allocating disk space failed, although the disk is not full. */
    record AllocationFailed(int bucketId, String reason) implements Failure {
        @Override
        public String toString() {
            return "cannot allocate disk space: " + reason;
        }
    }

    /** Nothing was written: indexes cannot be saved and their memory is full. Temporary. */
    record IndexingFailed(int bucketId, String reason) implements Failure {
        @Override
        public String toString() {
            return "cannot write indexes: " + reason;
        }
    }

    /**
     * The command exceeds what is left of the memory limit for all clients, and had no effect. The
     * condition is temporary unless the command alone exceeds the limit.
     */
    record MemoryFull(long neededBytes, long limitBytes) implements Failure {}

    /** The bucket's queue is full; the command had no effect. */
    record MailboxFull(int bucketId) implements Failure {}

    /** The partition id is out of range. */
    record NoSuchPartition(int partitionId, int partitionCount) implements Failure {}

    /** The partition is offline because of {@code reason}, until an operator repairs it. */
    record PartitionFailed(int partitionId, String reason) implements Failure {}

    /** Temporary, no effect: the bucket's indexes are being rebuilt, 0 to 99 percent complete. */
    record PartitionLoading(int bucketId, int percent) implements Failure {}

    /** Temporary: the bucket's stream catalogue still lacks {@code segmentsLeft} segments. */
    record ListIncomplete(int bucketId, int segmentsLeft) implements Failure {}

    /** A disk error left the write's outcome unknown. After a restart, retry with the event id. */
    record WriteFailed(int bucketId, String reason) implements Failure {}

    /**
     * The disk filled up during the write, which completes once space is freed and may be lost if
     * the process exits first. A retry with the same event id is safe.
     */
    record WriteDelayed(int bucketId) implements Failure {}

    /** The partition lacks a quorum or is electing a leader; the command had no effect. */
    record NoLeader(int partitionId) implements Failure {}

    /** This node hears no majority of the cluster, so its data may be stale; nothing was read. */
    record NoMajority() implements Failure {}

    /** This node may have missed a change of the user accounts; the command had no effect. */
    record UnconfirmedUsers() implements Failure {}

    /** The restored partition has too few replicas to accept appends; the command had no effect. */
    record AwaitingReplicas(int partitionId) implements Failure {}

    /**
     * A restored store has replaced this store, which rejects appends; the command had no effect.
     */
    record Sealed() implements Failure {}

    /** No remote replica of the partition responds; the command had no effect. */
    record PartitionUnreachable(int partitionId) implements Failure {}

    /**
     * The leader was lost before it replied, so the events may or may not be stored. A retry with
     * the same event ids is safe, and settles the outcome.
     */
    record OutcomeUnknown(int partitionId) implements Failure {}

    /** Stored data could not be read or is corrupt. */
    record ReadFailed(String reason) implements Failure {}

    /** The subscription id is unknown, or the subscription has ended. */
    record NoSuchSubscription() implements Failure {}

    /** The node's limit on the total number of subscribed streams and partitions is reached. */
    record TooManySubscriptions(int maxSources) implements Failure {}

    /** The server is shutting down or the embedded store is closed; the command had no effect. */
    record ShuttingDown() implements Failure {
        @Override
        public String toString() {
            return "the store is closed";
        }
    }
}
