package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.server.access.AccessControl;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.info.SlowLog;
import java.time.Clock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The services that all client connections share, such as the node, access control, the memory
 * budget and the reader threads, and the open connections by id.
 */
public record ConnectionServices(
        FrontEndOptions options,
        Node node,
        AccessControl access,
        ServerMetrics metrics,
        FeedConsumerRegistry pollers,
        RequestHandler.Factory commands,
        MemoryBudget memory,
        ReaderPool readers,
        SlowLog slowLog,
        Map<Long, ClientConnection> connections,
        AtomicLong lastConnectionId) {

    static ConnectionServices of(
            Node node,
            FrontEndOptions options,
            AccessControl access,
            ServerMetrics metrics,
            RequestHandler.Factory commands,
            ByteBufAllocator allocator) {
        MemoryBudget memory =
                new MemoryBudget(options.buffers().memoryBytes(), metrics.stateBudget());
        Cluster cluster = node.cluster();
        if (cluster != null) {
            cluster.setAppendMemory(memory.forwardedAppends());
        }
        return new ConnectionServices(
                options,
                node,
                access,
                metrics,
                new FeedConsumerRegistry(metrics.stateBudget()),
                commands,
                memory,
                new ReaderPool(node, options, allocator, memory),
                new SlowLog(
                        Clock.systemUTC(),
                        options.slowLog().slowerThanMicros(),
                        options.slowLog().maxLength()),
                new ConcurrentHashMap<>(),
                new AtomicLong());
    }
}
