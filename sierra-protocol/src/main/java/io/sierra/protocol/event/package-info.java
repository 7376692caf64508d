/**
 * The inputs of appends and reads: new events with their preconditions and timestamps, and filters
 * for reading. The package also defines how the server stores scheduled events (deadlines) and
 * consumers' rejection reasons as events. Start with {@link NewEvent}.
 */
@NullMarked
package io.sierra.protocol.event;

import org.jspecify.annotations.NullMarked;
