package io.sierra.client.internal.projection;

import io.sierra.client.Deletion;
import io.sierra.client.Recorded;
import java.sql.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The application's side of a projection.
 *
 * @param onDeletion null unless {@code deletions} is {@link DeletionPolicy#HANDLE}
 */
public record ReadModel<E>(
        ReadModelTables tables,
        Handler<List<Recorded<E>>> handler,
        DeletionPolicy deletions,
        @Nullable Handler<Deletion> onDeletion) {
    /** Applies a change inside a database transaction. */
    @FunctionalInterface
    public interface Handler<T> {
        void handle(Connection transaction, T change) throws Exception;
    }
}
