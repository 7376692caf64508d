package io.sierra.server.commands;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.server.connection.ClientSession;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's MULTI/EXEC state. Many libraries wrap every pipeline in a transaction.
 *
 * <p>EXEC first appends all events of the transaction atomically, like EMAPPEND. It then executes
 * the other commands and returns an array of all replies. A rejected transaction has no effect. A
 * transaction without events or checks appends nothing, and runs XACK like any other command.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class Transaction {
    private static final String ABORTED =
            "EXECABORT Transaction discarded because of previous errors.";

    private static final String ONLY_CHECKS =
            "EXECABORT INVALIDARG a transaction with ECHECK must append at least one event; to read"
                    + " the version of a stream, use ESVER";

    private final CommandDispatcher client;
    private final TransactionReply reply;

    /** Commands since MULTI; null outside of a transaction. */
    private @Nullable TransactionQueue queue;

    /** The in-flight transaction that blocks later requests, or null. */
    private @Nullable PendingTransaction running;

    Transaction(CommandDispatcher client) {
        this.client = client;
        this.reply = new TransactionReply(client);
    }

    public boolean isOpen() {
        return queue != null;
    }

    /**
     * Returns true if an EXEC still has commands to run that later requests must not overtake.
     * Transactions that only append do not block, so several can be in flight.
     */
    boolean isRunning() {
        return running != null;
    }

    long heldBytes() {
        TransactionQueue open = queue;
        return open == null ? 0 : open.heldBytes();
    }

    /**
     * Queues a command, or throws {@link CommandRejectedException} if it cannot join the
     * transaction.
     */
    void add(QueuedCommand queued) {
        TransactionQueue open = Objects.requireNonNull(queue);
        open.add(queued);
        CommandRejectedException.throwIfPresent(client.connection().checkMemory(open.heldBytes()));
        client.session().setQueuedCommandCount(open.commands().size());
    }

    /**
     * Queues a command whose event the server generated, and replies {@code QUEUED}. Not public
     * API.
     *
     * @param append null if there is nothing to append; ignored if its event id is already queued
     */
    public void queuePreparedCommand(
            CommandEntry command,
            Arguments words,
            Command.@Nullable Append append,
            TransactionalCommand prepared) {
        Request alone = new Request.Follow(List.of(), prepared::runWithoutClientEvents);
        queuePreparedCommand(command, words, append, prepared::writeReply, alone);
        Objects.requireNonNull(queue).hold(prepared.heldBytes());
    }

    private void queuePreparedCommand(
            CommandEntry command,
            Arguments words,
            Command.@Nullable Append append,
            Consumer<@Nullable Appended> answer,
            @Nullable Request alone) {
        try {
            Request request =
                    append != null && Objects.requireNonNull(queue).registerPrepared(append.event())
                            ? new Request.Append(append)
                            : new Request.Now(() -> answer.accept(null));
            add(new QueuedCommand(command, words, request, answer, alone));
            client.replyWriter().writeSimpleString("QUEUED");
        } catch (CommandRejectedException e) {
            reject(e.errorReply());
        }
    }

    /** Sends an error for a command that could not be prepared, and makes EXEC fail. */
    public void reject(String error) {
        onRejected(error);
        client.connection().replyError(error);
    }

    /** Makes EXEC fail if a transaction is open. EXEC repeats an overload, so clients retry. */
    void onRejected(String error) {
        TransactionQueue open = queue;
        if (open != null) {
            boolean isOverload = error.startsWith(ErrorCode.MAILBOXFULL.name());
            open.abort(isOverload ? ErrorCode.EXECABORT + " " + error : ABORTED);
        }
    }

    public void begin() {
        if (isOpen()) {
            throw new CommandRejectedException("ERR MULTI calls can not be nested");
        }
        queue = new TransactionQueue(client.connectionServices().options().requests().respLimits());
        client.session().setQueuedCommandCount(0);
    }

    /** Discards the queued commands and leaves the transaction. */
    public void discard() {
        queue = null;
        client.session().setQueuedCommandCount(ClientSession.NO_TRANSACTION);
    }

    /** Returns true if a queued command, and therefore EXEC, must wait for earlier requests. */
    public boolean mustWaitForEarlierRequests() {
        TransactionQueue open = queue;
        if (open == null) {
            return false;
        }
        Command.Write write = open.write();
        return (open.isOfOneInstant() && client.connection().hasAppendsInFlight())
                || (write == null
                        ? open.hasPrepared() && client.hasRequestsInFlight()
                        : client.mustWait(write));
    }

    public void execute() {
        TransactionQueue sent = queue;
        discard();
        if (sent == null) {
            throw new CommandRejectedException("ERR EXEC without MULTI");
        }
        CommandRejectedException.throwIfPresent(sent.problem());
        Command.Write write = sent.write();
        if (write == null) {
            reply.write(
                    sent.commands().stream().map(QueuedCommand::withoutEvents).toList(),
                    client.session().version(),
                    /* stored= */ null);
            return;
        }
        if (write.events().isEmpty()) {
            throw new CommandRejectedException(ONLY_CHECKS);
        }
        CommandDescriptor exec = Objects.requireNonNull(client.currentCommand());
        PendingTransaction transaction =
                new PendingTransaction(write, client.connection(), exec, this, sent.commands());
        if (sent.blocksLaterRequests()) {
            running = transaction;
        }
        client.append(transaction);
    }

    TransactionReply reply() {
        return reply;
    }

    /** Called when a transaction has been answered or its client has disconnected. */
    void onFinished(PendingTransaction transaction) {
        if (running == transaction) {
            running = null;
        }
    }
}
