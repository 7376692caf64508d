package io.sierra.client;

import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Lets a framework manage the database transactions of a {@link Processor}, so that JPA and other
 * libraries can take part in them. The processor decides when to start and retry a transaction.
 *
 * <p>Processors with equal {@code Transactions} poll their checkpoints in one shared transaction.
 */
@FunctionalInterface
public interface Transactions {
    /** Stands for the connection's default isolation level. */
    int DEFAULT_ISOLATION = -1;

    /**
     * Runs {@code work} in a new transaction on the calling thread and commits, or rolls back if
     * {@code work} throws. Must return normally only after a commit.
     *
     * @param isolation an isolation level of {@link Connection}, or {@link #DEFAULT_ISOLATION}
     * @param timeLimit the earliest time at which the framework may abort the transaction
     * @throws IllegalStateException if no transaction can ever start, for example because of a
     *     misconfiguration. The processor retries after any other failure
     */
    void run(int isolation, Duration timeLimit, Work work) throws Exception;

    /** The statements of one transaction. */
    @FunctionalInterface
    interface Work {
        /**
         * Executes the statements.
         *
         * @param connection the connection of the open transaction
         * @param afterEnd runs a task after commit or rollback, before the connection returns to
         *     its pool. Passing {@code Runnable::run} works too, but leaves the commit without a
         *     timeout
         */
        void run(Connection connection, Executor afterEnd);
    }
}
