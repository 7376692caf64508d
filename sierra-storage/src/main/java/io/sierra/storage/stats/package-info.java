/**
 * Computes the event counts and file sizes that {@code sierradb stats} prints. It reads the data
 * directory without a lock, so a server may be running. Start with {@link StatsReader}.
 */
@NullMarked
package io.sierra.storage.stats;

import org.jspecify.annotations.NullMarked;
