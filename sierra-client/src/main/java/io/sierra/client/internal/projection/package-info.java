/**
 * Runs processors: assigns partitions, calls handlers, stores checkpoints and parks failed events.
 * Start with {@link io.sierra.client.internal.projection.ProcessorRunner}.
 */
@NullMarked
package io.sierra.client.internal.projection;

import org.jspecify.annotations.NullMarked;
