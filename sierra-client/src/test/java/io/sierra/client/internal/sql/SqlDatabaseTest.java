package io.sierra.client.internal.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Transactions;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlDatabaseTest {
    /** The level at which the current transaction has run its first query. */
    private int level;

    /** Imitates a PostgreSQL connection, its metadata and its statements. */
    private <T> T postgres(Class<T> type) {
        InvocationHandler handler =
                (proxy, method, arguments) ->
                        switch (method.getName()) {
                            case "getMetaData", "createStatement" ->
                                    postgres(method.getReturnType());
                            case "getDatabaseProductName" -> "PostgreSQL";
                            case "getNetworkTimeout" -> 0;
                            case "execute" -> execute((String) arguments[0]);
                            default -> false;
                        };
        return type.cast(
                Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {type}, handler));
    }

    private boolean execute(String sql) throws SQLException {
        if (sql.endsWith("SERIALIZABLE") && level != Connection.TRANSACTION_SERIALIZABLE) {
            throw new SQLException("must be called before any query", "25001");
        }
        return false;
    }

    @Test
    void isolationAfterEarlyQuery_isSetByTheDriver_andVerified() throws Exception {
        AtomicBoolean keepsSession = new AtomicBoolean(true);
        Transactions transactions =
                (isolation, limit, work) -> {
                    level = keepsSession.get() ? isolation : Transactions.DEFAULT_ISOLATION;
                    work.run(postgres(Connection.class), Runnable::run);
                };
        SqlDatabase database = new SqlDatabase(transactions, AdaptiveTimeout.DEFAULT);
        assertThat(database.transact(database::dialect)).isEqualTo(SqlDialect.POSTGRESQL);
        Callable<Integer> serializable =
                () ->
                        database.transact(
                                Connection.TRANSACTION_SERIALIZABLE,
                                database.newLimit(),
                                connection -> level);

        assertThatThrownBy(serializable::call).matches(SqlDatabase::isTransient);
        assertThat(serializable.call()).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
        keepsSession.set(false);
        assertThatThrownBy(serializable::call).matches(SqlDatabase::isTransient);
    }

    @Test
    void isolationAfterEarlyQuery_leavesTheSessionUnchanged_ifItIsTheDefault() throws Exception {
        level = Connection.TRANSACTION_SERIALIZABLE;
        List<Integer> sessionLevels = new ArrayList<>();
        Transactions transactions =
                (isolation, limit, work) -> {
                    sessionLevels.add(isolation);
                    work.run(postgres(Connection.class), Runnable::run);
                };
        SqlDatabase database = new SqlDatabase(transactions, AdaptiveTimeout.DEFAULT);
        assertThat(database.transact(database::dialect)).isEqualTo(SqlDialect.POSTGRESQL);

        database.transact(level, database.newLimit(), connection -> true);
        database.transact(level, database.newLimit(), connection -> true);

        assertThat(sessionLevels).hasSize(3).containsOnly(Transactions.DEFAULT_ISOLATION);
    }

    @Test
    void genericStateInMySql_blamesTheDataOnlyForKnownCodes() {
        assertThat(SqlDatabase.isAmbiguous(new SQLException("check", "HY000", 3819))).isFalse();
        assertThat(SqlDatabase.isAmbiguous(new SQLException("full", "HY000", 1114))).isTrue();
        assertThat(SqlDatabase.isAmbiguous(new SQLException("read-only", "HY000", 1290))).isTrue();
        assertThat(SqlDatabase.isAmbiguous(new SQLException("other", "XX000", 3819))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "54000, 0, index row size 4016 exceeds btree version 4 maximum 2704, true",
        "54001, 0, stack depth limit exceeded, true",
        "42601, 0, syntax error in tsquery: a b, true",
        "42601, 0, syntax error at or near to_tsquery, false",
        "2F005, 0, control reached end of trigger procedure without RETURN, false",
        "20000, 0, case not found, true",
        "42000, 1118, Row size too large, true",
        "42000, 1172, Result consisted of more than one row, true",
        "HY000, 3906, Exceeded max total length of values per record, true",
        "54000, 0, database is not accepting commands to avoid wraparound data loss, false",
        "54000, 0, Limit für Multixact-Mitglieder überschritten, false",
        "54000, 0, too many notifications in the NOTIFY queue, false",
        "54011, 0, target lists can have at most 1664 entries, false",
        "42000, 1142, INSERT command denied, false",
        "42000, 1064, You have an error in your SQL syntax, false"
    })
    void failure_countsAgainstAnEvent_onlyIfValuesCauseIt(
            String state, int code, String message, boolean counts) {
        Exception failure = new SQLException(message, state, code);
        assertThat(!SqlDatabase.isTransient(failure) && !SqlDatabase.isAmbiguous(failure))
                .isEqualTo(counts);
    }

    @Test
    void valuesInTheMessageOfABatch_doNotAffectTheClassification() {
        SQLException batch =
                new SQLException("INSERT INTO t VALUES ('VACUUM') was aborted", "54000");
        batch.setNextException(new SQLException("index row size exceeds maximum", "54000"));
        assertThat(SqlDatabase.isAmbiguous(batch)).isFalse();
    }

    @Test
    void readOnlyMySqlServer_isTransient() {
        assertThat(SqlDatabase.isTransient(new SQLException("read-only", "HY000", 1290))).isTrue();
        assertThat(SqlDatabase.isTransient(new SQLException("full", "HY000", 1114))).isFalse();
    }

    @Test
    void recordChangedInMariaDb_isATransientConflict() {
        Exception failure =
                new IllegalStateException(new SQLException("Record has changed", "HY000", 1020));
        assertThat(SqlDatabase.isConflict(failure)).isTrue();
        assertThat(SqlDatabase.isTransient(failure)).isTrue();
        assertThat(SqlDatabase.isConflict(new SQLException("other", "HY000", 1021))).isFalse();
    }
}
