/**
 * The SierraDB server, which serves the event store of a node to clients over the Redis protocol
 * (RESP). Start with {@link SierraServer}, which assembles the parts, and which an application can
 * embed.
 *
 * <p>A request arrives in {@code io.sierra.server.connection}, is decoded by {@code
 * io.sierra.server.resp}, authorized by {@code io.sierra.server.access} and executed by {@code
 * io.sierra.server.commands}. The executable is in {@code io.sierra.server.cli}.
 */
@NullMarked
package io.sierra.server;

import org.jspecify.annotations.NullMarked;
