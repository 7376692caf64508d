package io.sierra.client.internal.projection;

import io.sierra.client.ProjectionException;
import io.sierra.client.internal.projection.SqlCheckpointStore.SqlOperations;
import io.sierra.client.internal.sql.MissingTableException;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.internal.sql.TableName;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tables of a projection as its database resolves them, and the queries for their emptiness.
 *
 * @param schema see {@link ReadModelDefinition#schema}
 * @param secured the tables under row-level security. They never count as filled, because only the
 *     handler may know how to see their rows
 */
record ResolvedTables(String schema, List<TableName> plain, List<TableName> secured) {
    private static final TableName CHECKPOINTS =
            TableName.parse(SqlDatabase.Table.SIERRA_POSITIONS.toString());

    /**
     * The stored definition and the current one, from one snapshot of the database.
     *
     * @param stored null before the first start
     */
    record Observation(@Nullable ReadModelDefinition stored, ReadModelDefinition current) {
        /** Returns a table whose rows are lost. */
        Optional<String> lostTable() {
            return stored == null ? Optional.empty() : stored.lostIn(current).findFirst();
        }
    }

    /** Looks the tables up; throws {@link ProjectionException} unless all exist in one schema. */
    static ResolvedTables resolve(List<TableName> tables, SqlOperations changes)
            throws SQLException {
        Set<String> schemas = new TreeSet<>();
        List<TableName> plain = new ArrayList<>();
        List<TableName> secured = new ArrayList<>();
        for (TableName table : tables) {
            String schema = schemaOf(table, changes);
            schemas.add(schema);
            boolean isSecured = changes.dialect().hidesRows(changes.connection(), table);
            (isSecured ? secured : plain).add(changes.dialect().pin(table, schema));
        }
        if (schemas.size() > 1) {
            throw new ProjectionException(
                    "the tables of %s must be in one schema, but are in %s"
                            .formatted(changes.processor(), schemas));
        }
        String schema = schemas.iterator().next();
        boolean hasCheckpoints =
                schema.equals(changes.dialect().schemaOf(changes.connection(), CHECKPOINTS));
        return new ResolvedTables(hasCheckpoints ? "" : schema, plain, secured);
    }

    private static String schemaOf(TableName table, SqlOperations changes) throws SQLException {
        try {
            return changes.dialect().schemaOf(changes.connection(), table);
        } catch (SQLException e) {
            if (MissingTableException.isReportedBy(e)) {
                throw new ProjectionException(
                        "table %s of %s does not exist. Create it before the start, or correct its name in tables(...). If the table was dropped, also call rebuild(...)"
                                .formatted(table, changes.processor()));
            }
            throw e;
        }
    }

    ReadModelDefinition definitionWith(Set<String> filled) {
        Set<String> names =
                Stream.concat(plain.stream(), secured.stream())
                        .map(TableName::table)
                        .collect(Collectors.toSet());
        return new ReadModelDefinition(schema, names, filled);
    }

    /**
     * Reads the stored definition and the first row of each table, in one statement.
     *
     * @param lock the suffix of each query
     */
    Observation observe(SqlOperations changes, String lock) throws SQLException {
        StringBuilder sql = new StringBuilder("SELECT ");
        sql.append(
                "(SELECT selection FROM sierra_selections WHERE processor = ?%s)".formatted(lock));
        for (TableName table : plain) {
            sql.append(", (SELECT 1 FROM %s LIMIT 1%s)".formatted(table.sql(), lock));
        }
        String key = changes.rowOfNote(ReadModelDefinition.NOTE);
        return SqlDatabase.query(changes.connection(), this::observationOf, sql.toString(), key)
                .get(0);
    }

    private Observation observationOf(ResultSet row) throws SQLException {
        String note = row.getString(1);
        Set<String> filled = new HashSet<>();
        for (int i = 0; i < plain.size(); i++) {
            if (row.getInt(i + 2) == 1) {
                filled.add(plain.get(i).table());
            }
        }
        return new Observation(
                note == null ? null : ReadModelDefinition.parse(note), definitionWith(filled));
    }

    /**
     * Returns a secured table that may have rows of this projection. Only its storage reveals the
     * rows that need a handler's settings, and these rows may also belong to another tenant.
     */
    Optional<String> securedTableWithRows(SqlOperations changes) throws SQLException {
        for (TableName table : secured) {
            if (showsRows(changes.connection(), table)
                    || (changes.dialect().occupiesStorage(changes.connection(), table)
                            && !isShared(table, changes))) {
                return Optional.of(table.table());
            }
        }
        return Optional.empty();
    }

    private static boolean showsRows(Connection connection, TableName table) throws SQLException {
        Savepoint before = connection.setSavepoint();
        try {
            String sql = "SELECT 1 FROM %s LIMIT 1".formatted(table.sql());
            return !SqlDatabase.query(connection, row -> true, sql).isEmpty();
        } catch (SQLException e) { // the policy needs a setting that only the handler makes
            connection.rollback(before);
            return false;
        }
    }

    /** Returns true if the definition of another processor lists the table. */
    private boolean isShared(TableName table, SqlOperations changes) throws SQLException {
        String sql =
                "SELECT selection FROM sierra_selections WHERE processor LIKE ? AND processor <> ?";
        return SqlDatabase.query(
                        changes.connection(),
                        row -> ReadModelDefinition.parse(row.getString(1)),
                        sql,
                        "%#" + ReadModelDefinition.NOTE,
                        changes.rowOfNote(ReadModelDefinition.NOTE))
                .stream()
                .anyMatch(other ->
                        other.schema().equals(schema) && other.tables().contains(table.table()));
    }
}
