/**
 * Collects the server's statistics and the cluster's health, and formats them as the reply to
 * Redis's {@code INFO} command. The command-line tools parse the cluster section with the same
 * classes. Start with {@link InfoReplyBuilder}, which assembles the sections, and {@link
 * ServerMetrics}, which holds the counters.
 */
@NullMarked
package io.sierra.server.info;

import org.jspecify.annotations.NullMarked;
