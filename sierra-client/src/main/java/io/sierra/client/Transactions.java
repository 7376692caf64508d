package io.sierra.client;

import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Transactions that a framework opens and commits, so that JPA and other libraries take part in
 * those of a {@link Processor}. The processor decides when to begin one, and when to repeat it.
 */
@FunctionalInterface
public interface Transactions {
    /** In place of an isolation level: the one that connections have anyway. */
    int USUAL_ISOLATION = -1;

    /**
     * Runs work in a new transaction on this thread and commits it, or rolls it back if the work
     * throws. Returns only after a commit.
     *
     * @param isolation a level of {@link Connection}, or {@link #USUAL_ISOLATION}
     * @param timeLimit after which the transaction may be given up, and not before
     * @throws IllegalStateException if no transaction can ever begin, such as by a wrong setting.
     *     After other failures the processor tries again
     */
    void run(int isolation, Duration timeLimit, Work work) throws Exception;

    /** Statements of one transaction. */
    @FunctionalInterface
    interface Work {
        /**
         * Executes the statements.
         *
         * @param connection of the transaction
         * @param afterEnd runs a task after commit or rollback, before the connection goes back to
         *     its pool. With {@code Runnable::run} instead, the commit has no time limit
         */
        void run(Connection connection, Executor afterEnd);
    }
}
