/**
 * Client connections: pipelining, limits and back-pressure, independent of individual commands.
 * Start with {@link ClientConnection}, which {@link ConnectionAcceptor} creates for each socket.
 *
 * <p>A {@link RequestHandler} parses the client's commands into {@linkplain Request requests}.
 * Appends go to buckets, and reads to the {@link ReaderPool}. Results return through the {@link
 * CompletionQueue}, and the {@link ReplyQueue} sends them in request order.
 *
 * <p>{@link BackPressure} bounds the memory of one connection, and the {@link MemoryBudget} bounds
 * the total. The {@link CommandRecorder} times commands for the metrics and the slow log.
 */
@NullMarked
package io.sierra.server.connection;

import org.jspecify.annotations.NullMarked;
