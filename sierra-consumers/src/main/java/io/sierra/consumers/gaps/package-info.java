/**
 * Decides whether a consumer would miss events. Only the server decides that, and only here.
 *
 * <p>A scan shows a <i>hole</i> where events have expired or were lost. Compaction removes their
 * stream ids, so the tombstones tell whose events they were. A hole is a <i>gap</i> if the consumer
 * needs these events: {@link RequiredEvents} says which events it selects, and {@link GapPolicy}
 * which deletions it accepts. Start with {@link CompletenessGuard}, which judges the holes of one
 * page. See docs/reference/feed.md#complete-polls.
 */
@NullMarked
package io.sierra.consumers.gaps;

import org.jspecify.annotations.NullMarked;
