/**
 * Building blocks for the state that the server itself keeps, such as users, retention policies and
 * consumer groups. Start with {@link SystemStream}, which stores such state as events, so that all
 * nodes share it. {@link StateMemoryBudget} limits the state's memory, and other classes list
 * streams or hide the server's own streams from clients.
 */
@NullMarked
package io.sierra.server.state;

import org.jspecify.annotations.NullMarked;
