package io.sierra.client.internal.projection;

import io.sierra.client.Transactions;
import io.sierra.client.internal.sql.AdaptiveTimeout;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Resets a projection (an event processor that builds a read model), so that its instances replay
 * all events.
 *
 * <p>The reset changes the revision id of the {@link SelectionRegistry}, which is stored with the
 * checkpoints. Every client version compares that revision before it commits, and reloads its
 * checkpoints if the revision has changed. No transaction that began before the reset can therefore
 * commit after it.
 *
 * @param tables null if the application has named none, as for a reaction
 */
public record ProjectionReset(
        SqlCheckpointStore store, ProcessorSelection selection, @Nullable ReadModelTables tables) {
    /** The key of the note that identifies the latest reset. */
    static final String NOTE = ProcessorStateKeys.RESET;

    private static final int ATTEMPTS = 10;

    /** The application's statements that empty its tables. */
    public interface Cleaner {
        void clear(Connection transaction) throws Exception;
    }

    /**
     * Checks for gaps, and then resets the checkpoints and empties the read model in one
     * transaction.
     *
     * @param startMillis the server's time before the check, which becomes the projection's start
     */
    public void run(HistoryGapCheck check, long startMillis, Cleaner cleaner) throws Exception {
        check.run(
                store.transact(CheckpointStore.Operations::selections).afterReset(selection),
                startMillis);
        AdaptiveTimeout limit = store.newLimit();
        for (int attempt = 1; ; attempt++) {
            try {
                store.transact(
                        Transactions.DEFAULT_ISOLATION,
                        limit,
                        changes -> reset(changes, startMillis, cleaner));
                return;
            } catch (Exception e) {
                if (attempt == ATTEMPTS || !SqlDatabase.isConflict(e)) {
                    throw e;
                }
            }
        }
    }

    private boolean reset(
            SqlCheckpointStore.SqlOperations changes, long startMillis, Cleaner cleaner)
            throws Exception {
        SelectionRegistry next = changes.lockSelections().afterReset(selection);
        changes.setSelections(next);
        if (tables != null) {
            tables.reset(changes);
        } else if (!changes.note(ReadModelDefinition.NOTE).isEmpty()) {
            throw new IllegalArgumentException(
                    "the rebuild of %s needs the projection's tables: add tables(...) to the processor"
                            .formatted(changes.processor()));
        }
        var unused = changes.rewind();
        changes.removeAllParked();
        changes.setNote(ProcessorStart.NOTE, "");
        changes.setNote(ProcessorStateKeys.SINCE, Long.toString(startMillis));
        changes.setNote(NOTE, next.revision());
        changes.schema().call(() -> cleaner.clear(changes.connection()));
        // TRUNCATE commits in MySQL and H2, after which instances may have written rows too early.
        if (!changes.lockSelections().equals(next) || changes.rewind()) {
            throw new SQLException(
                    "the transaction ended while the tables were being cleared: use DELETE instead"
                            + " of TRUNCATE, and neither commit nor roll back",
                    "40000");
        }
        return true;
    }
}
