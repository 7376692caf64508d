package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest.Take;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer whose {@code XREADGROUP} is blocked until a stream has an entry for it.
 *
 * @param take the read that the consumer is waiting to perform
 * @param call the call that performs the read
 * @param ticket completed by whichever ends the wait first: one of the streams, or the client
 */
public record BlockedConsumer(Take take, GroupCall call, CompletableFuture<Boolean> ticket) {}
