package io.sierra.client.internal.projection;

import io.sierra.client.ProjectionException;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.projection.ResolvedTables.Observation;
import io.sierra.client.internal.projection.SqlCheckpointStore.SqlOperations;
import io.sierra.client.internal.sql.MissingTableException;
import io.sierra.client.internal.sql.TableName;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the tables of a projection match its checkpoints, so that no event is applied twice
 * or omitted. Only emptiness is compared, because it survives a dump and a rewrite of a table.
 *
 * <p>Invariant: once the {@link ReadModelDefinition} is stored, every partition has a checkpoint,
 * unless a projection that starts from now has yet to create them all.
 */
public final class ReadModelTables {
    private static final String SECURED_ROWS =
            " (under row-level security, also hidden or deleted ones)";

    private final String processor;
    private final List<TableName> names;
    private final IntSupplier partitions;
    private final boolean startsFromNow;

    /** Written by {@link #prepare}, which precedes the first batch. */
    @Published private volatile @Nullable ResolvedTables resolved;

    /**
     * Creates the checks of one projection.
     *
     * @param partitions returns the store's number of partitions
     */
    public ReadModelTables(
            String processor,
            List<TableName> names,
            IntSupplier partitions,
            boolean startsFromNow) {
        this.processor = processor;
        this.names = names;
        this.partitions = partitions;
        this.startsFromNow = startsFromNow;
    }

    /**
     * Verifies the tables. At the first start, also stores the definition and the checkpoints.
     *
     * @throws ProjectionException if the tables do not match the checkpoints
     */
    void prepare(SqlOperations changes) throws SQLException {
        ResolvedTables tables = ResolvedTables.resolve(names, changes);
        resolved = tables;
        if (verify(changes, tables).isEmpty()) {
            return; // without a lock, which a slow transaction of another instance may hold
        }
        var unused = changes.lockSelections();
        Optional<ReadModelDefinition> definition = verify(changes, tables);
        if (definition.isPresent()) {
            if (changes.note(ReadModelDefinition.NOTE).isEmpty()) {
                requireAdoptable(tables, definition.get(), changes);
            }
            if (!startsFromNow || !changes.positions().isEmpty()) {
                createCheckpoints(changes);
            }
            store(definition.get(), changes);
        }
    }

    /** Returns the definition to store, or nothing if it and all checkpoints are up to date. */
    private Optional<ReadModelDefinition> verify(SqlOperations changes, ResolvedTables tables)
            throws SQLException {
        // The checkpoints are read last, because another instance creates them before any rows.
        Observation seen = tables.observe(changes, /* lock= */ "");
        Optional<String> withRows = seen.current().filled().stream().sorted().findFirst();
        if (withRows.isEmpty()) {
            withRows = tables.securedTableWithRows(changes);
        }
        Map<Integer, Long> positions = changes.positions();
        requireOwner(seen);

        boolean isFirstStart = seen.stored() == null;
        boolean hasAllCheckpoints = positions.size() >= partitions.getAsInt();
        if (withRows.isPresent() && (isFirstStart ? positions.isEmpty() : !hasAllCheckpoints)) {
            throw new ProjectionException(
                    "%s lacks checkpoints, but table %s has rows%s, so events would be applied twice. Restore the rows of sierra_positions, or start over with rebuild(...)"
                            .formatted(
                                    processor,
                                    withRows.get(),
                                    seen.current().filled().isEmpty() ? SECURED_ROWS : ""));
        }
        Optional<String> lost = seen.lostTable();
        if (lost.isPresent() && hasProgress(positions)) {
            throw new ProjectionException(
                    "table %s is empty or no longer listed, but had rows when %s last committed. Restore the rows, or replay all events with rebuild(...)"
                            .formatted(lost.get(), processor));
        }
        boolean isUpToDate = !isFirstStart && hasAllCheckpoints && lost.isEmpty();
        return isUpToDate ? Optional.empty() : Optional.of(seen.current());
    }

    private static boolean hasProgress(Map<Integer, Long> positions) {
        return positions.values().stream().anyMatch(position -> position > 0);
    }

    /** Checkpoints without a definition do not tell for which schema they have passed events. */
    private void requireAdoptable(
            ResolvedTables tables, ReadModelDefinition current, SqlOperations changes)
            throws SQLException {
        boolean areEmpty = current.filled().isEmpty() && tables.secured().isEmpty();
        boolean areElsewhere = !tables.schema().isEmpty();
        if (areEmpty && areElsewhere && !startsFromNow && hasProgress(changes.positions())) {
            throw new ProjectionException(
                    "the tables of %s in schema %s are empty, and its checkpoints may belong to another schema. Give each schema its own processor name. If the checkpoints belong to these tables, call rebuild(...)"
                            .formatted(processor, tables.schema()));
        }
    }

    private void requireOwner(Observation seen) {
        ReadModelDefinition stored = seen.stored();
        if (stored != null && !stored.schema().equals(seen.current().schema())) {
            throw new ProjectionException(
                    "the checkpoints of %s belong to tables in %s, but %s is in %s. Give each schema its own processor name, or its own sierra_* tables at the start of the search path. If you have moved the tables, run DELETE FROM sierra_selections WHERE processor = '%s#%s'"
                            .formatted(
                                    processor,
                                    describeSchema(stored),
                                    names.get(0),
                                    describeSchema(seen.current()),
                                    processor.replace("'", "''"),
                                    ReadModelDefinition.NOTE));
        }
    }

    private static String describeSchema(ReadModelDefinition definition) {
        return definition.schema().isEmpty()
                ? "the schema of sierra_positions"
                : "schema " + definition.schema();
    }

    private void createCheckpoints(SqlOperations changes) throws SQLException {
        Set<Integer> existing = changes.positions().keySet();
        for (int partition = 0; partition < partitions.getAsInt(); partition++) {
            if (!existing.contains(partition)) {
                changes.begin(partition);
            }
        }
    }

    /** Keeps an existing row, for whose lock a parallel transaction may be waiting. */
    private static void store(ReadModelDefinition definition, SqlOperations changes)
            throws SQLException {
        if (changes.note(ReadModelDefinition.NOTE).isEmpty()) {
            changes.setNote(ReadModelDefinition.NOTE, definition.toString());
        } else {
            changes.updateNote(ReadModelDefinition.NOTE, definition.toString());
        }
    }

    /** Returns false if a batch must not be applied. {@link #prepare} then finds the reason. */
    boolean areIntact(SqlOperations changes) throws SQLException {
        try {
            Observation seen = Objects.requireNonNull(resolved).observe(changes, /* lock= */ "");
            return seen.stored() != null && seen.lostTable().isEmpty();
        } catch (SQLException e) {
            if (MissingTableException.isReportedBy(e)) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Records which tables have rows at the end of a transaction.
     *
     * @param isParallel whether other transactions may be running. Two of them could each delete
     *     the row that the other sees, so they take turns from here until their commit
     */
    void recordFilled(SqlOperations changes, boolean isParallel) throws SQLException {
        if (isParallel) {
            changes.lockNote(ReadModelDefinition.NOTE);
        }
        String lock = isParallel ? changes.dialect().latestReadSuffix() : "";
        Observation seen = Objects.requireNonNull(resolved).observe(changes, lock);
        if (!seen.current().equals(seen.stored())) {
            changes.updateNote(ReadModelDefinition.NOTE, seen.current().toString());
        }
    }

    /**
     * Prepares a rebuild: creates lost checkpoints, and expects no rows. The caller must have
     * locked the selections.
     */
    void reset(SqlOperations changes) throws SQLException {
        ResolvedTables tables = ResolvedTables.resolve(names, changes);
        requireOwner(tables.observe(changes, /* lock= */ ""));
        var unused = changes.lockPositions(); // before the note, as in all other transactions
        createCheckpoints(changes);
        store(tables.definitionWith(Set.of()), changes);
    }
}
