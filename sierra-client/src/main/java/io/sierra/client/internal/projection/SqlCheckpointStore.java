package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.Transaction;
import io.sierra.client.Transactions;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.sql.AdaptiveTimeout;
import io.sierra.client.internal.sql.ConnectionSchemaRestorer;
import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.internal.sql.SqlDatabase.RowMapper;
import io.sierra.client.internal.sql.SqlDatabase.Table;
import io.sierra.client.internal.sql.SqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Keeps checkpoints, event selections and parked events in the application's database. */
public final class SqlCheckpointStore implements CheckpointStore {
    private static final String WHERE = " WHERE processor = ? AND partition_id = ?";
    private static final String MOVE =
            "UPDATE sierra_positions SET next_sequence = ?" + WHERE + " AND next_sequence = ?";
    private static final String UPDATE_TEXT =
            "UPDATE sierra_selections SET selection = ? WHERE processor = ?";

    private static final Table[] TABLES = {
        Table.SIERRA_POSITIONS, Table.SIERRA_PARKED, Table.SIERRA_SELECTIONS
    };

    /** The change of a partition's checkpoint from an expected position. */
    record Move(int partition, long from, AnchoredCheckpoint to) {}

    private final SqlDatabase database;
    private final String processor;
    private final PollingQueryBatcher poll;
    private final PollingQueryBatcher.Member<Summary> summaries;

    public SqlCheckpointStore(DataSource database, Duration timeLimit, String processor) {
        this(new SqlDatabase(database, timeLimit, TABLES), processor, new PollingQueryBatcher());
    }

    public SqlCheckpointStore(Transactions transactions, Duration timeLimit, String processor) {
        this(
                new SqlDatabase(transactions, timeLimit, TABLES),
                processor,
                new PollingQueryBatcher());
    }

    private SqlCheckpointStore(SqlDatabase database, String processor, PollingQueryBatcher poll) {
        this.database = database;
        this.processor = processor;
        this.poll = poll;
        this.summaries = poll.member(database, this::summarize);
    }

    private Summary summarize(Connection connection) throws Exception {
        // Fails on a demoted primary, whose outdated rows an idle processor would keep reading.
        SqlDatabase.update(connection, "UPDATE sierra_positions SET next_sequence = 0 WHERE 1 = 0");
        return Summary.of(operations(connection));
    }

    private SqlOperations operations(Connection connection) throws SQLException {
        SqlDialect dialect = database.dialect(connection);
        return new SqlOperations(
                connection, dialect, new ConnectionSchemaRestorer(connection, dialect), processor);
    }

    /** See {@link SqlDatabase#requiringTables}. */
    public SqlCheckpointStore requiringTables() {
        return new SqlCheckpointStore(database.requiringTables(), processor, poll);
    }

    /** See {@link SqlDatabase#assumingTables}. */
    public SqlCheckpointStore assumingTables() {
        return new SqlCheckpointStore(database.assumingTables(), processor, poll);
    }

    /** Creates missing tables, and returns a store that takes part in the shared poll. */
    public SqlCheckpointStore prepare(PollingQueryBatcher poll) {
        database.prepare();
        return new SqlCheckpointStore(database, processor, poll);
    }

    /** Returns true if this store has found or created its tables in the database of a poll. */
    boolean usesTablesOf(PollingQueryBatcher other) {
        return poll.equals(other) && database.hasFoundTables();
    }

    @Override
    public Summary poll() throws Exception {
        return summaries.poll();
    }

    @Override
    public boolean defersSkips() {
        return true;
    }

    @Override
    public void flush() {
        summaries.leave();
    }

    /** A transaction with access to both the JDBC connection and the processor's tables. */
    @FunctionalInterface
    interface SqlTransaction<T> {
        T run(SqlOperations changes) throws Exception;
    }

    @Override
    public <T> T transact(Transaction<T> transaction) throws Exception {
        return transact(Transactions.DEFAULT_ISOLATION, newLimit(), transaction::run);
    }

    AdaptiveTimeout newLimit() {
        return database.newLimit();
    }

    <T> T transact(int isolation, AdaptiveTimeout limit, SqlTransaction<T> transaction)
            throws Exception {
        return database.transact(
                isolation,
                limit,
                connection -> {
                    SqlOperations changes = operations(connection);
                    T result = transaction.run(changes);
                    changes.schema().beforeCommit();
                    return result;
                });
    }

    /** Accesses the processor's tables within one transaction. */
    record SqlOperations(
            Connection connection,
            SqlDialect dialect,
            ConnectionSchemaRestorer schema,
            String processor)
            implements Operations {
        /**
         * Calls a handler.
         *
         * @throws SQLException if the handler swallowed an error that rolled the transaction back,
         *     such as a deadlock. PostgreSQL fails the next statement, but other databases silently
         *     start a new transaction
         */
        void call(ConnectionSchemaRestorer.Statements handler) throws Exception {
            if (dialect.hasNoImplicitTransactionEnd()) {
                schema.call(handler);
                return;
            }
            // Detect a rollback with a marker row, because CREATE TABLE would release a savepoint.
            String mark = "transaction " + UUID.randomUUID();
            insertText(mark, "");
            schema.call(handler);
            if (!deleteText(mark)) {
                throw new SQLException(
                        "the transaction was rolled back within the handler: a handler must not"
                            + " call rollback(), and must rethrow any SQLException that aborts the"
                            + " transaction",
                        "40000");
            }
        }

        private int update(String sql, @Nullable Object... values) throws SQLException {
            return SqlDatabase.update(connection, sql, values);
        }

        private <T> List<T> query(RowMapper<T> row, String sql, Object... values)
                throws SQLException {
            return SqlDatabase.query(connection, row, sql, values);
        }

        /** Reads a row of {@code sierra_selections}, which also holds anchors and notes. */
        private Optional<String> readText(String key, String lock) throws SQLException {
            String sql = "SELECT selection FROM sierra_selections WHERE processor = ?" + lock;
            return query(row -> row.getString(1), sql, key).stream().findFirst();
        }

        private void insertText(String key, String text) throws SQLException {
            update("INSERT INTO sierra_selections (processor, selection) VALUES (?, ?)", key, text);
        }

        private void updateText(String key, String text) throws SQLException {
            update(UPDATE_TEXT, text, key);
        }

        private void lockText(String key) throws SQLException {
            // Unlike FOR UPDATE, an UPDATE makes a transaction fail if its snapshot predates the
            // previous lock holder's commit.
            update("UPDATE sierra_selections SET selection = selection WHERE processor = ?", key);
        }

        private boolean deleteText(String key) throws SQLException {
            return update("DELETE FROM sierra_selections WHERE processor = ?", key) > 0;
        }

        private Optional<SelectionRegistry> readSelections(String lock) throws SQLException {
            return readText(processor, lock).map(SelectionRegistry::parse);
        }

        @Override
        public SelectionRegistry selections() throws SQLException {
            return readSelections("").orElse(SelectionRegistry.NONE);
        }

        @Override
        public SelectionRegistry latestSelections() throws SQLException {
            return readSelections(dialect.latestReadSuffix()).orElse(SelectionRegistry.NONE);
        }

        @Override
        public SelectionRegistry lockSelections() throws SQLException {
            lockText(processor);
            Optional<SelectionRegistry> locked = readSelections(dialect.latestReadSuffix());
            if (locked.isEmpty()) {
                insertText(processor, "");
            }
            return locked.orElse(SelectionRegistry.NONE);
        }

        @Override
        public void setSelections(SelectionRegistry selections) throws SQLException {
            updateText(processor, selections.toString());
        }

        @Override
        public Map<Integer, Long> lockPositions() throws SQLException {
            // Unlike FOR UPDATE, an UPDATE also fails checkpoint updates that have an older
            // snapshot.
            update(
                    "UPDATE sierra_positions SET next_sequence = next_sequence WHERE processor = ?",
                    processor);
            return positions();
        }

        @Override
        public Map<Integer, Long> positions() throws SQLException {
            Map<Integer, Long> positions = new HashMap<>();
            query(
                            row -> Map.entry(row.getInt(1), row.getLong(2)),
                            "SELECT partition_id, next_sequence FROM sierra_positions"
                                    + " WHERE processor = ?",
                            processor)
                    .forEach(position -> positions.put(position.getKey(), position.getValue()));
            return positions;
        }

        /** Returns the next sequence to handle, or -1 if the partition has no checkpoint. */
        long position(int partition) throws SQLException {
            return position(partition, "");
        }

        private long position(int partition, String lock) throws SQLException {
            List<Long> positions =
                    query(
                            row -> row.getLong(1),
                            "SELECT next_sequence FROM sierra_positions" + WHERE + lock,
                            processor,
                            partition);
            return positions.isEmpty() ? -1 : positions.get(0);
        }

        @Override
        public void begin(int partition) throws SQLException {
            update(
                    "INSERT INTO sierra_positions (processor, partition_id, next_sequence)"
                            + " VALUES (?, ?, 0)",
                    processor,
                    partition);
        }

        @Override
        public boolean move(int partition, long from, long to) throws SQLException {
            if (from == to) { // MySQL drivers may count only changed rows
                return position(partition, " FOR UPDATE") == from;
            }
            return update(MOVE, to, processor, partition, from) == 1;
        }

        /**
         * Compares and sets several checkpoints with their anchors, in order. Returns false if one
         * has another position; the transaction must then be rolled back.
         */
        boolean moveAll(List<Move> moves) throws SQLException {
            if (moves.size() > 1 && dialect.countsBatchedUpdates()) {
                return moveInBatches(moves);
            }
            for (Move move : moves) {
                if (!move(move.partition(), move.from(), move.to().position())) {
                    return false;
                }
                setAnchor(move.partition(), move.to());
            }
            return true;
        }

        /** Takes two round trips, although a transaction in time order moves most checkpoints. */
        private boolean moveInBatches(List<Move> moves) throws SQLException {
            List<List<Object>> positions = new ArrayList<>();
            List<List<Object>> anchors = new ArrayList<>();
            for (Move move : moves) {
                positions.add(
                        List.of(move.to().position(), processor, move.partition(), move.from()));
                anchors.add(List.of(move.to().toString(), anchorKey(move.partition())));
            }
            int[] changed = SqlDatabase.updateEach(connection, MOVE, positions);
            if (Arrays.stream(changed).anyMatch(rows -> rows != 1)) {
                return false;
            }
            var unused = SqlDatabase.updateEach(connection, UPDATE_TEXT, anchors);
            return true;
        }

        /**
         * Returns the key of an anchor's row in {@code sierra_selections}, which holds anchors so
         * that no table needs another column. A processor's name ends with a hyphen and a number
         * instead.
         */
        private String anchorKey(int partition) {
            return processor + "#" + partition;
        }

        @Override
        public @Nullable AnchoredCheckpoint anchor(int partition) throws SQLException {
            return readText(anchorKey(partition), "")
                    .map(text ->
                            text.isEmpty()
                                    ? AnchoredCheckpoint.START
                                    : AnchoredCheckpoint.parse(text))
                    .orElse(null);
        }

        @Override
        public void createAnchor(int partition) throws SQLException {
            // In MySQL, inserting after a missed update can deadlock.
            insertText(anchorKey(partition), "");
        }

        @Override
        public void setAnchor(int partition, AnchoredCheckpoint checkpoint) throws SQLException {
            updateText(anchorKey(partition), checkpoint.toString());
        }

        /** Returns the key of a note's row in {@code sierra_selections}. */
        String rowOfNote(String key) {
            return processor + "#" + key;
        }

        @Override
        public String note(String key) throws SQLException {
            return readText(rowOfNote(key), "").orElse("");
        }

        /** Locks an existing note until the transaction ends, like {@link #lockSelections}. */
        void lockNote(String key) throws SQLException {
            lockText(rowOfNote(key));
        }

        /** Changes an existing note. */
        void updateNote(String key, String text) throws SQLException {
            updateText(rowOfNote(key), text);
        }

        @Override
        public void setNote(String key, String text) throws SQLException {
            String row = rowOfNote(key);
            if (!note(key).isEmpty()) {
                deleteText(row);
            }
            if (!text.isEmpty()) {
                insertText(row, text);
            }
        }

        /** Rewinds all checkpoints to the start. Returns false if they were all there already. */
        boolean rewind() throws SQLException {
            for (int partition : lockPositions().keySet()) {
                setAnchor(partition, AnchoredCheckpoint.START);
            }
            return update(
                            "UPDATE sierra_positions SET next_sequence = 0 WHERE processor = ? AND"
                                    + " next_sequence <> 0",
                            processor)
                    > 0;
        }

        void removeAllParked() throws SQLException {
            update("DELETE FROM sierra_parked WHERE processor = ?", processor);
        }

        private List<ParkedEvents.Entry> select(String condition, Object... values)
                throws SQLException {
            return query(
                    row ->
                            new ParkedEvents.Entry(
                                    row.getString(1),
                                    row.getInt(2),
                                    row.getLong(3),
                                    UUID.fromString(row.getString(4)),
                                    row.getString(5)),
                    "SELECT stream, partition_id, event_sequence, event_id, reason"
                            + " FROM sierra_parked WHERE processor = ?"
                            + condition
                            + " ORDER BY partition_id, event_sequence",
                    values);
        }

        @Override
        public List<ParkedEvents.Entry> parked() throws SQLException {
            return select("", processor);
        }

        /** Returns the streams that have parked events, for an inclusive range of partitions. */
        Map<Integer, List<String>> parkedStreams(int firstPartition, int lastPartition)
                throws SQLException {
            String sql =
                    "SELECT DISTINCT partition_id, stream FROM sierra_parked"
                            + " WHERE processor = ? AND partition_id BETWEEN ? AND ?";
            RowMapper<Map.Entry<Integer, String>> parked =
                    row -> Map.entry(row.getInt(1), row.getString(2));
            return query(parked, sql, processor, firstPartition, lastPartition).stream()
                    .collect(
                            Collectors.groupingBy(
                                    Map.Entry::getKey,
                                    Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
        }

        @Override
        public int countParked() throws SQLException {
            return query(
                            row -> row.getInt(1),
                            "SELECT COUNT(*) FROM sierra_parked WHERE processor = ?",
                            processor)
                    .get(0);
        }

        @Override
        public List<ParkedEvents.Entry> toRetry() throws SQLException {
            return select(" AND reason IS NULL", processor);
        }

        @Override
        public Optional<ParkedEvents.Entry> firstOf(int partition, String stream)
                throws SQLException {
            return select(
                            " AND partition_id = ? AND event_sequence = (SELECT MIN(event_sequence)"
                                    + " FROM sierra_parked"
                                    + WHERE
                                    + " AND stream = ?)",
                            processor,
                            partition,
                            processor,
                            partition,
                            stream)
                    .stream()
                    .findFirst();
        }

        @Override
        public void park(ParkedEvents.Entry entry) throws SQLException {
            var unused = remove(entry);
            update(
                    "INSERT INTO sierra_parked"
                            + " (processor, partition_id, event_sequence, event_id, stream, reason)"
                            + " VALUES (?, ?, ?, ?, ?, ?)",
                    processor,
                    entry.partition(),
                    entry.sequence(),
                    entry.id().toString(),
                    entry.stream(),
                    entry.reason());
        }

        @Override
        public boolean remove(ParkedEvents.Entry entry) throws SQLException {
            return update(
                            "DELETE FROM sierra_parked" + WHERE + " AND event_sequence = ?",
                            processor,
                            entry.partition(),
                            entry.sequence())
                    == 1;
        }
    }
}
