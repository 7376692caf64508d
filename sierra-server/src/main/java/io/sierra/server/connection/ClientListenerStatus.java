package io.sierra.server.connection;

import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.tls.TlsContext;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the resources that client connections use, for monitoring.
 *
 * @param pollers the {@code EFEED} consumers that have a name
 * @param queuedReads the number of reads waiting for a reader thread
 * @param heldBytes memory used by partial requests, unsent replies, in-flight appends and server
 *     state
 * @param memoryBytes the limit for {@code heldBytes}
 * @param tls the server's TLS context, or null if TLS is disabled
 */
public record ClientListenerStatus(
        ServerMetrics metrics,
        FeedConsumerRegistry pollers,
        int maxConnections,
        int queuedReads,
        long heldBytes,
        long memoryBytes,
        @Nullable TlsContext tls) {}
