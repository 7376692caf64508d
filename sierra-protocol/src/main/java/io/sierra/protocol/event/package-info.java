/** Inputs of appends and reads: new events, preconditions and filters. See {@link NewEvent}. */
@NullMarked
package io.sierra.protocol.event;

import org.jspecify.annotations.NullMarked;
