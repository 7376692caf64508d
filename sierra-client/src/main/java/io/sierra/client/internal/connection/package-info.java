/**
 * Sends commands to the nodes, with pipelining, failover and retries. Start with {@link
 * io.sierra.client.internal.connection.RetryingDispatcher}.
 */
@NullMarked
package io.sierra.client.internal.connection;

import org.jspecify.annotations.NullMarked;
