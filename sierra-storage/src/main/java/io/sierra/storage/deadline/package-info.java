/**
 * Deadlines are scheduled events: the server appends one to a stream at a given time, unless the
 * stream gets another event first. Each deadline is stored as a record in the log. This package
 * tracks the pending deadlines in memory, and decides when they are due. Start with {@link
 * DeadlineScheduler}.
 */
@NullMarked
package io.sierra.storage.deadline;

import org.jspecify.annotations.NullMarked;
