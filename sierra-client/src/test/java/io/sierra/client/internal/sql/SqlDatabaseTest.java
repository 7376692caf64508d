package io.sierra.client.internal.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class SqlDatabaseTest {
    @Test
    void recordChangedInMariaDb_isATransientConflict() {
        Exception failure =
                new IllegalStateException(new SQLException("Record has changed", "HY000", 1020));
        assertThat(SqlDatabase.isConflict(failure)).isTrue();
        assertThat(SqlDatabase.isTransient(failure)).isTrue();
        assertThat(SqlDatabase.isConflict(new SQLException("other", "HY000", 1021))).isFalse();
    }
}
