package io.sierra.server.streams;

import io.sierra.server.streams.GroupRequest.Take;
import java.util.concurrent.CompletableFuture;

/**
 * A blocked worker in the line of a stream.
 *
 * @param take that it waits to make
 * @param call that makes it
 * @param ticket completed by the first who ends the wait: one of its streams, or its client
 */
public record Waiter(Take take, GroupCall call, CompletableFuture<Boolean> ticket) {}
