/**
 * The state of Redis Streams consumer groups ({@code XREADGROUP}): which entries of a stream were
 * delivered to which consumer, and which are acknowledged. Start with {@link StreamGroupManager}.
 *
 * <p>A group has no coordinator. Its requests are events of the stream {@code $pending-<stream>},
 * and every node applies them in log order to a {@code GroupStateMachine}, so all nodes agree on
 * which consumer owns which entry.
 */
@NullMarked
package io.sierra.consumers.streamgroups;

import org.jspecify.annotations.NullMarked;
