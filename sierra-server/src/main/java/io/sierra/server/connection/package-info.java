/**
 * The network layer for clients, built on Netty: pipelining, reply order, limits and back-pressure,
 * independent of individual commands. Start with {@link ClientConnection}, which serves one socket.
 *
 * <p>Appends run on the storage's writer threads, and reads in the {@code ReaderPool}. Results
 * return through the {@link CompletionQueue}, and the {@link ReplyQueue} sends them in request
 * order. {@code BackPressure} bounds the memory of one connection, and the {@link MemoryBudget}
 * bounds the total.
 */
@NullMarked
package io.sierra.server.connection;

import org.jspecify.annotations.NullMarked;
