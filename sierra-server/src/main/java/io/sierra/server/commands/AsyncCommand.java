package io.sierra.server.commands;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Completion;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asynchronous command: work that no event loop may do, such as the hash of a password. Another
 * thread does it and says how to go on; the connection carries out nothing else before that.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class AsyncCommand {
    private static final String IN_TRANSACTION =
            "ERR Command not allowed inside a transaction: send it before MULTI or after EXEC";

    private final Client client;
    private @Nullable Run run;

    /** Whether the command belongs to a transaction, where everything is answered at once. */
    private boolean inTransaction;

    /** Whether the answer is the last that the client gets. */
    private boolean isLast;

    AsyncCommand(Client client) {
        this.client = client;
    }

    /**
     * Begins asynchronous work for the command that is being carried out, which is answered when
     * the work is done; without such a command, the rest carries one out.
     *
     * @param work calls {@link Run#goOn} with the rest for the event loop; may do so on any thread,
     *     and at once
     */
    public void begin(Consumer<Run> work) {
        Run begun = new Run(client.current());
        run = begun;
        work.accept(begun);
        Runnable next = begun.next;
        if (next != null) { // it did not take long
            run = null;
            next.run();
        } else if (inTransaction) {
            drop();
            throw new RefusedException(IN_TRANSACTION);
        } else {
            client.answerLater();
        }
    }

    /**
     * Begins work that may wait, on a thread of its own. Transactions cannot have it.
     *
     * @param work returns the rest for the event loop
     */
    public void beginBlocking(Supplier<Runnable> work) {
        if (inTransaction) {
            throw new RefusedException(IN_TRANSACTION); // before anything is changed
        }
        begin(begun -> Thread.startVirtualThread(() -> begun.goOn(work.get())));
    }

    /** Carries a command of a transaction out. */
    void inTransaction(Runnable command) {
        inTransaction = true;
        try {
            command.run();
        } finally {
            inTransaction = false;
        }
    }

    /** Whether the command that is being carried out belongs to a transaction. */
    public boolean isInTransaction() {
        return inTransaction;
    }

    /** Closes the connection when the current command has been answered. */
    void closeAfterwards() {
        isLast = true;
    }

    /** Whether a command is under way. */
    boolean isPending() {
        return run != null;
    }

    /** Goes on with the command if that is possible; returns whether it was. */
    boolean finish() {
        Run done = run;
        Runnable next = done == null ? null : done.next;
        if (done == null || next == null) {
            return false;
        }
        run = null;
        client.answer(next);
        if (done.command != null) {
            client.connection().onAnswered(done.command);
        }
        if (isLast) {
            client.connection().closeAfterReplies();
        }
        return true;
    }

    /** Forgets the command, for which nobody waits any more. */
    void drop() {
        run = null;
    }

    /** One asynchronous command. */
    public final class Run implements Completion {
        private final @Nullable KnownCommand command;
        private @Nullable Runnable next;

        /** Written by another thread, read after the queue has handed this over. */
        private @Nullable Runnable handedOver;

        private Run(@Nullable KnownCommand command) {
            this.command = command;
        }

        /** Ends the work and leaves the rest to the event loop. */
        public void goOn(Runnable rest) {
            if (connection().eventLoop().inEventLoop()) {
                next = rest;
            } else {
                handedOver = rest;
                connection().completions().completed(this);
                connection().completions().flush();
            }
        }

        @Override
        public void onEventLoop() {
            next = handedOver; // the connection checks whether it can go on
        }

        @Override
        public int heldBytes() {
            return 0;
        }

        @Override
        public ClientConnection connection() {
            return client.connection();
        }
    }
}
