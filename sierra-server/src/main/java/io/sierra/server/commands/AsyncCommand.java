package io.sierra.server.commands;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.EventLoopCompletion;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the blocking part of a command, such as hashing a password, off the event loop. The worker
 * thread supplies a continuation, and the connection executes no other command until the event loop
 * has run that continuation.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class AsyncCommand {
    private static final String IN_TRANSACTION =
            "ERR Command not allowed inside a transaction: send it before MULTI or after EXEC";

    private final CommandDispatcher client;
    private @Nullable Run run;

    /** True while EXEC runs a queued command, which must reply synchronously. */
    private boolean inTransaction;

    private boolean closeAfterReply;

    AsyncCommand(CommandDispatcher client) {
        this.client = client;
    }

    /**
     * Starts asynchronous work and defers the reply to the current command until the work is done.
     * If no command is executing, the continuation is expected to execute one.
     *
     * @param work calls {@link Run#complete} with the continuation, on any thread and at any time
     */
    public void begin(Consumer<Run> work) {
        Run started = new Run(client.currentCommand());
        run = started;
        work.accept(started);
        Runnable next = started.next;
        if (next != null) { // the work completed synchronously
            run = null;
            next.run();
        } else if (inTransaction) {
            drop();
            throw new CommandRejectedException(IN_TRANSACTION);
        } else {
            client.deferReply();
        }
    }

    /** Runs blocking work on a virtual thread, then its continuation. Fails in a transaction. */
    public void beginBlocking(Supplier<Runnable> work) {
        if (inTransaction) {
            throw new CommandRejectedException(IN_TRANSACTION); // before the work has any effect
        }
        begin(started -> Thread.startVirtualThread(() -> started.complete(work.get())));
    }

    void inTransaction(Runnable command) {
        inTransaction = true;
        try {
            command.run();
        } finally {
            inTransaction = false;
        }
    }

    /** Returns true if the current command is being executed by EXEC. */
    public boolean isInTransaction() {
        return inTransaction;
    }

    /** Closes the connection after the reply to the current command. */
    void closeAfterwards() {
        closeAfterReply = true;
    }

    boolean isPending() {
        return run != null;
    }

    /** Runs the continuation if the work has completed, and returns true if it ran. */
    boolean finish() {
        Run done = run;
        Runnable next = done == null ? null : done.next;
        if (done == null || next == null) {
            return false;
        }
        run = null;
        client.answer(next);
        if (done.command != null) {
            client.connection().onCommandCompleted(done.command);
        }
        if (closeAfterReply) {
            client.connection().closeAfterReplies();
        }
        return true;
    }

    /** Abandons the pending command, so that its continuation never runs. */
    void drop() {
        run = null;
    }

    /** A handle with which a worker thread completes one asynchronous command. */
    public final class Run implements EventLoopCompletion {
        private final @Nullable CommandDescriptor command;
        private @Nullable Runnable next;

        /** Written by the worker thread, and published through the completion queue. */
        private @Nullable Runnable publishedContinuation;

        private Run(@Nullable CommandDescriptor command) {
            this.command = command;
        }

        /** Completes the work and passes the continuation to the event loop. */
        public void complete(Runnable continuation) {
            if (connection().eventLoop().inEventLoop()) {
                next = continuation;
            } else {
                publishedContinuation = continuation;
                connection().completions().enqueue(this);
                connection().completions().flush();
            }
        }

        @Override
        public void runOnEventLoop() {
            next = publishedContinuation; // the connection then calls finish()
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
