/**
 * Runs the client's processors: named subscriptions that update a read model or perform side
 * effects. It divides the partitions among the application's instances, calls the handlers, stores
 * checkpoints in a database, file or stream, and parks (dead-letters) events that keep failing.
 * Start with {@link ProcessorRunner}, then {@link ProcessorWorker}.
 */
@NullMarked
package io.sierra.client.internal.projection;

import org.jspecify.annotations.NullMarked;
