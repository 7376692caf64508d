/**
 * Retention policies, and the background tasks that turn them into tombstones. The storage module
 * applies the tombstones. Start at {@link io.sierra.server.retention.Retention}.
 */
@NullMarked
package io.sierra.server.retention;

import org.jspecify.annotations.NullMarked;
