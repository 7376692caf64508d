package io.sierra.server.commands;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.connection.Session;
import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The transaction of a client between MULTI and EXEC. Many libraries wrap every pipeline in these.
 *
 * <p>All events of a transaction are appended first and as one, as by EMAPPEND. Once they are
 * stored, the other commands are carried out, and EXEC answers an array with the reply to each
 * command. A refused transaction has therefore done nothing at all.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class Transaction {
    private static final String ABORTED =
            "EXECABORT Transaction discarded because of previous errors.";

    private static final String ONLY_CHECKS =
            "EXECABORT INVALIDARG a transaction with ECHECK must append at least one event; to read"
                    + " the version of a stream, use ESVER";

    private final Client client;
    private final TransactionReply reply;

    /** Commands since MULTI; null outside of a transaction. */
    private @Nullable TransactionQueue queue;

    /** Transaction with more to do when its events are stored; null if there is none. */
    private @Nullable PendingTransaction running;

    Transaction(Client client) {
        this.client = client;
        this.reply = new TransactionReply(client);
    }

    /** Whether commands are being queued. */
    public boolean isOpen() {
        return queue != null;
    }

    /**
     * Whether an EXEC still has commands to carry out that no later one may overtake: no further
     * request is taken in. Transactions that only append are under way together.
     */
    boolean isRunning() {
        return running != null;
    }

    /** Memory of the queued commands. */
    long heldBytes() {
        TransactionQueue open = queue;
        return open == null ? 0 : open.heldBytes();
    }

    /**
     * Queues a command.
     *
     * @throws RefusedException if it cannot be part of the transaction
     */
    void add(QueuedCommand queued) {
        TransactionQueue open = Objects.requireNonNull(queue);
        open.add(queued);
        client.session().queues(open.commands().size());
    }

    /**
     * Queues a command whose event the server has made, and says so.
     *
     * @param append null if it has nothing to store; nor has it if an earlier one has the same
     * @param answer answers it within EXEC, given what it has stored
     */
    public void addPrepared(
            CommandEntry command,
            Arguments words,
            Command.@Nullable Append append,
            Consumer<@Nullable Appended> answer) {
        try {
            add(
                    append == null || !Objects.requireNonNull(queue).notePrepared(append.event())
                            ? new QueuedCommand(
                                    command, words, new Request.Now(() -> answer.accept(null)))
                            : new QueuedCommand(
                                    command, words, new Request.Append(append), answer));
            client.reply().simple("QUEUED");
        } catch (RefusedException e) {
            refuse(e.text());
        }
    }

    /** Answers a command that could not be prepared; EXEC does nothing then. */
    public void refuse(String error) {
        onRejected();
        client.connection().replyError(error);
    }

    /** Notes a refused command. In a transaction it means that EXEC does nothing. */
    void onRejected() {
        TransactionQueue open = queue;
        if (open != null) {
            open.abort(ABORTED);
        }
    }

    /** Begins a transaction. */
    public void begin() {
        if (isOpen()) {
            throw new RefusedException("ERR MULTI calls can not be nested");
        }
        queue = new TransactionQueue(client.frontEnd().options().respLimits());
        client.session().queues(0);
    }

    /** Forgets what is queued. */
    public void drop() {
        queue = null;
        client.session().queues(Session.NO_TRANSACTION);
    }

    /** Whether EXEC has to wait for earlier requests, as its queued commands would. */
    public boolean mustWait() {
        TransactionQueue open = queue;
        if (open == null) {
            return false;
        }
        Command.Write write = open.write();
        return (open.isOfOneInstant() && client.connection().hasAppends())
                || (write != null && client.mustWait(write));
    }

    /** Carries out what is queued. */
    public void execute() {
        TransactionQueue sent = queue;
        drop();
        if (sent == null) {
            throw new RefusedException("ERR EXEC without MULTI");
        }
        String problem = sent.problem();
        if (problem != null) {
            throw new RefusedException(problem);
        }
        Command.Write write = sent.write();
        if (write == null) {
            reply.write(sent.commands(), client.session().version(), /* stored= */ null);
            return;
        }
        if (write.events().isEmpty()) {
            throw new RefusedException(ONLY_CHECKS);
        }
        KnownCommand exec = Objects.requireNonNull(client.current());
        PendingTransaction transaction =
                new PendingTransaction(write, client.connection(), exec, this, sent.commands());
        if (sent.keepsOthersWaiting()) {
            running = transaction;
        }
        client.append(transaction);
    }

    TransactionReply reply() {
        return reply;
    }

    /** Notes that a transaction has been answered, or that its client is gone. */
    void onFinished(PendingTransaction transaction) {
        if (running == transaction) {
            running = null;
        }
    }
}
