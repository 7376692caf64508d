package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.server.access.Access;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.info.SlowLog;
import java.time.Clock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The services that all client connections share, and the open connections by id. */
public record FrontEnd(
        FrontEndOptions options,
        Node node,
        Access access,
        ServerMetrics metrics,
        RequestHandler.Factory commands,
        MemoryBudget memory,
        ReaderPool readers,
        SlowLog slowLog,
        Map<Long, ClientConnection> connections,
        AtomicLong lastConnectionId) {

    static FrontEnd of(
            Node node,
            FrontEndOptions options,
            Access access,
            ServerMetrics metrics,
            RequestHandler.Factory commands,
            ByteBufAllocator allocator) {
        MemoryBudget memory = new MemoryBudget(options.memoryBytes(), metrics.stateBudget());
        return new FrontEnd(
                options,
                node,
                access,
                metrics,
                commands,
                memory,
                new ReaderPool(node, options, allocator, memory),
                new SlowLog(Clock.systemUTC(), options.slowerThanMicros(), options.slowLogLength()),
                new ConcurrentHashMap<>(),
                new AtomicLong());
    }
}
