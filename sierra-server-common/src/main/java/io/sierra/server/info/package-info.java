/**
 * Server statistics and the {@code INFO} command. Start with {@link InfoReport}, which assembles
 * the sections, and {@link ServerMetrics}, which holds the counters.
 */
@NullMarked
package io.sierra.server.info;

import org.jspecify.annotations.NullMarked;
