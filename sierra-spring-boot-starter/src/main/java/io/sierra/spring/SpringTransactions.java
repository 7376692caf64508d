package io.sierra.spring;

import io.sierra.client.Transactions;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a processor in Spring transactions, in which JPA, {@code JdbcClient} and jOOQ take part. */
public final class SpringTransactions implements Transactions {
    /** Added to the transaction timeout, which both this class and Hibernate round down. */
    private static final int MARGIN_SECONDS = 2;

    private final DataSource database;
    private final PlatformTransactionManager manager;

    /** Creates transactions on a database, using that database's transaction manager. */
    public SpringTransactions(DataSource database, PlatformTransactionManager manager) {
        this.database = database;
        this.manager = manager;
    }

    @Override
    public void run(int isolation, Duration timeLimit, Work work) {
        TransactionTemplate template = new TransactionTemplate(manager);
        template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        template.setIsolationLevel(isolation);
        if (hasOwnTimeout()) {
            template.setTimeout((int) timeLimit.toSeconds() + MARGIN_SECONDS);
        }
        template.executeWithoutResult(status -> {
            if (manager instanceof ResourceTransactionManager
                    && !TransactionSynchronizationManager.hasResource(database)) {
                throw new IllegalStateException(
                        "%s does not manage the transactions of %s: mark a DataSource and its transaction manager as @Primary"
                                .formatted(manager.getClass().getSimpleName(), database));
            }
            work.run(DataSourceUtils.getConnection(database), SpringTransactions::afterEnd);
        });
    }

    /**
     * Returns true if the manager's default timeout could abort a transaction too early. Otherwise
     * no timeout is set, as it costs a timer per statement and the connection already has the
     * limit.
     */
    private boolean hasOwnTimeout() {
        return !(manager instanceof ResourceTransactionManager
                && manager instanceof AbstractPlatformTransactionManager local
                && local.getDefaultTimeout() == TransactionDefinition.TIMEOUT_DEFAULT);
    }

    /** Processors with equal transactions poll their checkpoints in one transaction. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SpringTransactions same
                && database.equals(same.database)
                && manager.equals(same.manager);
    }

    @Override
    public int hashCode() {
        return database.hashCode();
    }

    private static void afterEnd(Runnable task) {
        TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                    @Override
                    public int getOrder() {
                        return HIGHEST_PRECEDENCE; // before the connection is released
                    }

                    @Override
                    public void afterCompletion(int status) {
                        task.run();
                    }
                });
    }
}
