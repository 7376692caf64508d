package io.sierra.server.streams;

import io.sierra.server.streams.GroupRequest.Take;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer that is blocked on a stream.
 *
 * @param take the read that the consumer is waiting to perform
 * @param call the call that performs the read
 * @param ticket completed by whichever ends the wait first: one of the streams, or the client
 */
public record Waiter(Take take, GroupCall call, CompletableFuture<Boolean> ticket) {}
