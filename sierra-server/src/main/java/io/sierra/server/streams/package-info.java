/**
 * Redis-style consumer groups on streams ({@code XREADGROUP}). Start at {@link
 * io.sierra.server.streams.StreamGroups}.
 *
 * <p>A group has no coordinator. Its requests are events of the stream {@code $pending-<stream>},
 * and every node applies them in log order, so all nodes agree on which consumer owns which entry.
 */
@NullMarked
package io.sierra.server.streams;

import org.jspecify.annotations.NullMarked;
