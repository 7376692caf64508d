package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.EventTypes;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.SystemTest;
import java.sql.PreparedStatement;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a projection parks an event whose data MySQL rejects, and continues. */
@SystemTest
class MySqlErrorsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    (v INT CHECK (v > 0))        | ?                            | -1   | 1
                    (v INT)                      | ?                            | x    | 1
                    (v TEXT CHARSET utf8mb3)     | ?                            | 😀   | a
                    (v TEXT CHARSET latin1)      | v = ?                        | 😀   | a
                    (v ENUM('a'))                | ?                            | b    | a
                    (v JSON)                     | ?                            | {    | 1
                    (v JSON)                     | JSON_EXTRACT('{}', ?)        | x    | $
                    (v JSON, KEY ((CAST(v AS UNSIGNED ARRAY)))) | (SELECT JSON_ARRAYAGG(n) FROM JSON_TABLE(CONCAT('[', REPEAT('0,', ?), '0]'), '$[*]' COLUMNS (n FOR ORDINALITY)) j) | 9000 | 1
                    (v DOUBLE)                   | ST_X(ST_SRID(POINT(1, 1), ?)) | 7   | 0
                    (v DATE)                     | STR_TO_DATE(?, '%Y%m%d')     | x    | 20200101
                    (v BLOB)                     | INET6_ATON(?)                | x    | ::1
                    (v INT)                      | REGEXP_LIKE('a', ?)          | (    | a
                    (v POINT SRID 0)             | ST_SRID(POINT(1, 1), ?)      | 4326 | 0
                    (v LONGTEXT)                 | REPEAT('a', ?)               | 99999999 | 1
                    (v INT) PARTITION BY LIST (v) (PARTITION p VALUES IN (1)) | ? | 2  | 1
                    """)
    void rejectedEvent_isParked(String table, String expression, String invalid, String valid)
            throws Exception {
        DataSource database = TestDatabases.open("MySQL");
        TestDatabases.run(database, "CREATE TABLE t " + table);
        Processor.SqlHandler<RawEvent> handler =
                (transaction, batch) -> {
                    try (PreparedStatement insert =
                            transaction.prepareStatement(
                                    "INSERT INTO t VALUES (" + expression + ")")) {
                        for (var stored : batch) {
                            insert.setString(1, stored.event().name());
                            insert.addBatch();
                        }
                        insert.executeBatch();
                    }
                };
        try (SierraClient client = TestStore.open(/* nodes= */ null)) {
            var events = client.store(EventTypes.raw());
            var processor = events.processor("values", 1).tables("t").retry(0, Duration.ZERO);
            events.append("a", ExpectedVersion.any(), new RawEvent(invalid, new byte[0]));
            var later = events.append("b", ExpectedVersion.any(), new RawEvent(valid, new byte[0]));

            try (Subscription running = processor.intoSql(database, handler)) {
                ProcessorTest.await(running::hasCaughtUp);
                assertThat(running.awaitPast(later, Duration.ofMinutes(1))).isTrue();
            }

            assertThat(processor.parked(database).list()).hasSize(1);
        }
    }
}
