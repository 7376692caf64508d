/**
 * Groups of workers that share the entries of a stream, as Redis has them.
 *
 * <p>A group has no leader. Its requests are events of the stream {@code $pending-<stream>}. Every
 * node applies them in the order of that log, so all know who has what.
 */
@NullMarked
package io.sierra.server.streams;

import org.jspecify.annotations.NullMarked;
