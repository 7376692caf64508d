package io.sierra.client.internal.projection;

import io.sierra.client.Processor;
import org.jspecify.annotations.Nullable;

/**
 * The application's side of a projection.
 *
 * @param onDeletion null unless {@code deletions} is {@link DeletionPolicy#HANDLE}
 */
public record ReadModel<E>(
        ReadModelTables tables,
        Processor.SqlHandler<E> handler,
        DeletionPolicy deletions,
        Processor.@Nullable DeletionHandler onDeletion) {}
