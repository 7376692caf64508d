package io.sierra.client.test;

import io.sierra.client.Processor;
import io.sierra.client.Processor.SqlHandler;
import io.sierra.client.Subscription;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the database fault tests with plain JDBC transactions. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.sierra.client.test.TestDatabases#allKinds")
@SystemTest
class JdbcFaultsTest extends AbstractDatabaseFaultsTest {
    JdbcFaultsTest(String kind) throws IOException, SQLException {
        super(kind);
    }

    @Override
    Subscription intoSql(
            Processor<OrderFixture.Event> processor,
            DataSource source,
            SqlHandler<OrderFixture.Event> handler) {
        return processor.intoSql(source, handler);
    }
}
