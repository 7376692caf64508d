package io.sierra.protocol.reply;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;

/**
 * Reason why a command was refused or could not be carried out. Small and expected, never thrown.
 *
 * <p>Later versions add kinds. A program outside of this project that switches over them needs a
 * {@code default}.
 */
public sealed interface Failure {

    /** Whether nobody knows if the events were or will be stored. */
    default boolean isOutcomeUnknown() {
        return this instanceof WriteFailed
                || this instanceof WriteDelayed
                || this instanceof OutcomeUnknown;
    }

    /** An argument is wrong. {@code problem} names it and says what was expected. */
    record InvalidArgument(String problem) implements Failure {}

    /** The stream is not where the writer expected it. */
    record WrongExpectedVersion(
            StreamId streamId,
            PartitionKey partitionKey,
            ExpectedVersion expected,
            CurrentVersion actual)
            implements Failure {}

    /** The id belongs to a stored event with other content, or to another transaction. */
    record EventIdConflict(EventId id, StreamId streamId, long streamVersion) implements Failure {}

    /** The stream exists in this partition under another key. */
    record PartitionKeyConflict(PartitionKey expected, PartitionKey actual) implements Failure {}

    /** The transaction is larger than a segment can hold. */
    record TransactionTooLarge(long lengthBytes, long maxLengthBytes) implements Failure {}

    /** Nothing was written because there is no room; appends resume when there is. */
    record DiskFull(long usableBytes) implements Failure {
        /** For a log. */
        @Override
        public String toString() {
            return "disk full, " + usableBytes + " bytes are left";
        }
    }

    /** Nothing was written: the disk gave no room, for another reason than that it is full. */
    record AllocationFailed(int bucketId, String reason) implements Failure {
        /** For a log. */
        @Override
        public String toString() {
            return "cannot allocate disk space: " + reason;
        }
    }

    /**
     * Nothing was written because the indexes of older segments cannot be, and no more of them fit
     * into memory; appends resume when they can.
     */
    record IndexingFailed(int bucketId, String reason) implements Failure {
        /** For a log. */
        @Override
        public String toString() {
            return "cannot write indexes: " + reason;
        }
    }

    /**
     * The command needs more memory than is left of what all clients together may hold; nothing was
     * done. It passes by itself unless the command alone needs more than all of that.
     */
    record MemoryFull(long neededBytes, long limitBytes) implements Failure {}

    /** The bucket's queue is full; nothing was done. */
    record MailboxFull(int bucketId) implements Failure {}

    /** There is no such partition. */
    record NoSuchPartition(int partitionId, int partitionCount) implements Failure {}

    /** The partition is out of service until its operator acts, because of {@code reason}. */
    record PartitionFailed(int partitionId, String reason) implements Failure {}

    /**
     * Partitions of the bucket are not served yet: indexes are being rebuilt, and {@code percent}
     * of that is done, 0 to 99. Nothing was done; it passes by itself.
     */
    record PartitionLoading(int bucketId, int percent) implements Failure {}

    /**
     * The streams of the bucket cannot be listed yet: {@code segmentsLeft} segments are still to be
     * read, which is being done. It passes by itself.
     */
    record ListIncomplete(int bucketId, int segmentsLeft) implements Failure {}

    /**
     * The write may or may not survive: the disk reported an error while it was made durable.
     * Repeating it with the same event id after a restart is safe.
     */
    record WriteFailed(int bucketId, String reason) implements Failure {}

    /**
     * The disk had no room left for the write: it is made when there is some, or may be lost if the
     * process ends before. Repeating it with the same event id is safe.
     */
    record WriteDelayed(int bucketId) implements Failure {}

    /**
     * No node leads the partition, because too few of its nodes are there or have agreed yet.
     * Nothing was done.
     */
    record NoLeader(int partitionId) implements Failure {}

    /** The partition is on other nodes, and none of them answers. Nothing was done. */
    record PartitionUnreachable(int partitionId) implements Failure {}

    /**
     * The partition's leader was lost before it had an answer: the events may be stored or not.
     * Repeating the append with the same event ids is safe and shows which.
     */
    record OutcomeUnknown(int partitionId) implements Failure {}

    /** Stored bytes could not be read or do not verify. */
    record ReadFailed(String reason) implements Failure {}

    /** There is no subscription of this id, or it has ended. */
    record NoSuchSubscription() implements Failure {}

    /** All subscriptions together have reached the limit of streams and partitions. */
    record TooManySubscriptions(int maxSources) implements Failure {}

    /** The server is shutting down, or the store of a program is closed; nothing was done. */
    record ShuttingDown() implements Failure {
        /** For a log. */
        @Override
        public String toString() {
            return "the store is closed";
        }
    }
}
