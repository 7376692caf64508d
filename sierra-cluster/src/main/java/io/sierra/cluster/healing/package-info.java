/**
 * The network side of healing, in which a running node replaces corrupt log entries with intact
 * copies from other nodes. The storage engine finds and rewrites the corrupt segments; this package
 * runs that work in the background, and fetches and serves the entries. Start with {@link
 * HealingService}.
 */
@NullMarked
package io.sierra.cluster.healing;

import org.jspecify.annotations.NullMarked;
