package io.sierra.server.commands;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.EntryFieldsCodec;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespLimits;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commands that a client has sent since MULTI. Their total size is subject to the limits of a
 * single request. After an abort, the queue stays empty.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class TransactionQueue {
    private final RespLimits limits;
    private final List<QueuedCommand> commands = new ArrayList<>();
    private final List<NewEvent> events = new ArrayList<>();
    private final List<StreamCheck> checks = new ArrayList<>();
    private final Set<EventId> preparedIds = new HashSet<>();
    private @Nullable PartitionKey partitionKey;

    /** The stream that determined the partition key, for the error about a key mismatch. */
    private @Nullable StreamId firstStream;

    /** True once the client has queued an event or a version check of its own. */
    private boolean hasClientAppend;

    /** The first key mismatch, which matters only in a transaction that appends. */
    private @Nullable Failure keyMismatch;

    private @Nullable String problem;
    private long lengthBytes;
    private long heldBytes;
    private long arguments;

    TransactionQueue(RespLimits limits) {
        this.limits = limits;
    }

    List<QueuedCommand> commands() {
        return commands;
    }

    /** Returns all events and version checks as one append, or null if the client sent none. */
    Command.@Nullable Write write() {
        PartitionKey key = partitionKey;
        return key == null || !hasClientAppend ? null : new Command.AppendMany(key, events, checks);
    }

    boolean blocksLaterRequests() {
        return !commands.stream().allMatch(TransactionQueue::mayBeOvertaken);
    }

    private static boolean mayBeOvertaken(QueuedCommand queued) {
        return queued.request() instanceof Request.Append
                || queued.command().command().allowsLaterRequestsToRunFirst();
    }

    /** Returns true if a queued read needs a consistent snapshot of all partitions. */
    boolean isOfOneInstant() {
        return commands.stream()
                .anyMatch(queued ->
                        queued.request() instanceof ClientReadRequest read
                                && read.needsConsistentCut());
    }

    @Nullable String problem() {
        return problem;
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Makes EXEC fail with this error, unless the transaction is already aborted. */
    void abort(String error) {
        if (problem == null) {
            problem = error;
            commands.clear();
            events.clear();
            checks.clear();
            preparedIds.clear();
            partitionKey = null;
            heldBytes = 0;
        }
    }

    boolean hasPrepared() {
        return !preparedIds.isEmpty();
    }

    /** Counts memory that a queued command holds. */
    void hold(long bytes) {
        heldBytes += problem == null ? bytes : 0;
    }

    /** Registers a server-generated event. Returns false if its id is already queued. */
    boolean registerPrepared(NewEvent event) {
        EventId id = event.id();
        return problem != null || id == null || preparedIds.add(id);
    }

    /**
     * Adds a command, or throws {@link CommandRejectedException} if it cannot join the transaction.
     */
    void add(QueuedCommand queued) {
        if (problem != null) {
            return;
        }
        requireWithinLimits(queued.words());
        if (queued.request() instanceof Request.Append append) {
            hasClientAppend |= queued.alone() == null;
            add(append);
        }
        heldBytes += queued.words().heldBytes();
        if (!(queued.request() instanceof Request.Append)) {
            heldBytes +=
                    queued.words().lengthBytes(); // parsed values, such as patterns, are copies
        }
        commands.add(queued);
    }

    private void add(Request.Append append) {
        Command.Write write = append.write();
        StreamId stream =
                write.checks().isEmpty()
                        ? Deadline.streamOf(write.events().getFirst().streamId())
                        : write.checks().getFirst().streamId();
        requireSameKey(write.partitionKey(), stream);
        if (firstStream == null) {
            partitionKey = write.partitionKey();
            firstStream = stream;
        }
        for (StreamCheck check : write.checks()) {
            checks.add(new StreamCheck(check.streamId(), check.expectedVersion(), events.size()));
        }
        events.addAll(write.events());
        for (NewEvent event : write.events()) {
            if (Arrays.equals(event.name(), EntryFieldsCodec.eventName())) {
                heldBytes += event.payload().length; // a copy of the arguments of XADD
            }
        }
    }

    private void requireWithinLimits(Arguments words) {
        lengthBytes += words.lengthBytes();
        arguments += words.count();
        if (lengthBytes > limits.maxRequestBytes()) {
            throw new CommandRejectedException(
                    "ERR transaction is larger than the limit of "
                            + limits.maxRequestBytes()
                            + " bytes");
        }
        if (arguments > limits.maxArrayLength()) {
            throw new CommandRejectedException(
                    "ERR transaction has more than the limit of "
                            + limits.maxArrayLength()
                            + " arguments");
        }
    }

    private void requireSameKey(PartitionKey key, StreamId stream) {
        PartitionKey first = partitionKey;
        if (keyMismatch == null && first != null && !first.equals(key)) {
            keyMismatch =
                    new Failure.InvalidArgument(
                            "all events of a transaction need the same partition key, but stream "
                                    + (firstStream + " has " + first + " and stream ")
                                    + (stream + " has " + key)
                                    + "; nothing was written. Put the same {tag} in every stream"
                                    + " id, or send the appends without a transaction (in redis-py:"
                                    + " pipeline(transaction=False)). Use the same PARTITION_KEY"
                                    + " only for new streams: on an existing stream, another key"
                                    + " starts a second stream with the same id");
        }
        Failure failure = keyMismatch;
        if (failure != null && hasClientAppend) {
            // Some libraries report only the command's error, and some only EXEC's, so send both.
            abort(ErrorReplies.ofTransaction(failure));
            throw new CommandRejectedException(failure);
        }
    }
}
