/** Statistics for {@code sierradb stats}. Start with {@link StatsReader}, which takes no lock. */
@NullMarked
package io.sierra.storage.stats;

import org.jspecify.annotations.NullMarked;
