/**
 * The client's network layer. It discovers the nodes of a cluster, pipelines commands on shared
 * connections, and retries them on other nodes after a failure, while preserving append order and
 * read-your-writes. Start with {@link RetryingCommandSender}.
 */
@NullMarked
package io.sierra.client.internal.connection;

import org.jspecify.annotations.NullMarked;
