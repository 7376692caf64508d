package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.sierra.client.Appended;
import io.sierra.client.Processor;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transactions;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests processors with frameworks that handle transactions in unusual ways. */
class FrameworkTransactionsTest {
    private static final ThreadLocal<Duration> LIMIT = new ThreadLocal<>();

    private final DataSource database = TestDatabases.openH2();
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final Processor<OrderFixture.Event> processor =
            client.store(OrderFixture.TYPES)
                    .processor("größe", 1)
                    .tables(TestDatabases.emptyTable(database))
                    .retry(0, Duration.ZERO);
    private final Appended paid =
            client.store(OrderFixture.TYPES)
                    .append("客户", ExpectedVersion.any(), new OrderFixture.Paid("p"));

    FrameworkTransactionsTest() throws SQLException {}

    @AfterEach
    void close() {
        client.close();
    }

    private void commit(Transactions.Work work) throws SQLException {
        try (Connection connection = database.getConnection()) {
            connection.setAutoCommit(false);
            work.run(connection, Runnable::run);

            connection.commit();
        }
    }

    @Test
    void connectionWithoutTransaction_isRejected() {
        Transactions none =
                (_, _, work) -> {
                    try (Connection connection = database.getConnection()) {
                        work.run(connection, Runnable::run);
                    }
                };
        assertThatIllegalStateException()
                .isThrownBy(() -> processor.intoSql(none, (_, _) -> {}))
                .withMessageContaining("with an open transaction");
    }

    @Test
    void failureSwallowedByFramework_stillParksEvent() {
        Transactions silent =
                (_, _, work) -> {
                    try {
                        commit(work);
                    } catch (RuntimeException _) {
                        // The connection is closed without a commit.
                    }
                };
        try (Subscription running =
                processor.intoSql(
                        silent,
                        (_, _) -> {
                            throw new ArithmeticException("no");
                        })) {
            assertThat(running.awaitPast(paid, Duration.ofMinutes(1))).isFalse();
        }
        assertThat(processor.parked(database).list())
                .singleElement()
                .matches(entry -> "java.lang.ArithmeticException: no".equals(entry.reason()));
    }

    @Test
    @SystemTest
    void transactionAbortedOnTimeout_isRetriedWithLongerTimeout() {
        List<Duration> limits = new CopyOnWriteArrayList<>();
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Transactions strict =
                (_, timeLimit, work) -> {
                    LIMIT.set(timeLimit);
                    commit(work);
                };
        try (Subscription running =
                processor
                        .timeLimit(Duration.ofSeconds(1))
                        .intoSql(
                                strict,
                                (_, _) -> {
                                    limits.add(LIMIT.get());
                                    if (isFirst.getAndSet(false)) {
                                        Thread.sleep(LIMIT.get());
                                        throw new UnsupportedOperationException(
                                                "the transaction has expired");
                                    }
                                })) {
            assertThat(running.awaitPast(paid, Duration.ofMinutes(1))).isTrue();
        }
        assertThat(limits).containsExactly(Duration.ofSeconds(1), Duration.ofSeconds(2));
        assertThat(processor.parked(database).list()).isEmpty();
    }
}
