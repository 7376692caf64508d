package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.sierra.cluster.Node;
import io.sierra.server.access.Access;
import io.sierra.server.access.AccessOptions;
import io.sierra.server.commands.Commands;
import io.sierra.server.groups.Groups;
import io.sierra.server.info.InfoReport;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.spec.CommandTable;
import java.io.IOException;
import java.net.InetSocketAddress;

/** Serves commands on channels that the caller provides, with all permissions and no listener. */
public final class EmbeddedFrontEnd {
    private static final CommandTable TABLE = CommandTable.load();
    private static final ByteBufAllocator ALLOCATOR =
            new UnpooledByteBufAllocator(
                    /* preferDirect= */ false, /* disableLeakDetector= */ true);

    private final FrontEnd frontEnd;
    private final CompletionQueue completions;

    public EmbeddedFrontEnd(Groups groups, EventLoop eventLoop) throws IOException {
        Node node = groups.node();
        FrontEndOptions options = FrontEndOptions.defaultsAt(new InetSocketAddress(0));
        ServerMetrics metrics = new ServerMetrics(TABLE.names(), /* loopCount= */ 1);
        ServerFacts facts = ServerFacts.ofStart(() -> 0, options.maxConnections(), "embedded");
        InfoReport info = new InfoReport(facts, metrics, node);
        Commands commands = new Commands(TABLE, options, node::keyRule, facts, info, groups);
        Access access = Access.open(node, AccessOptions.OPEN, TABLE);
        access.close(); // only stops the polling for changed users
        frontEnd = FrontEnd.of(node, options, access, metrics, commands, ALLOCATOR);
        completions = new CompletionQueue(eventLoop, frontEnd.memory());
    }

    /** Serves a channel, which the caller must then register with the event loop. */
    public void serve(Channel channel) {
        FrontEndOptions options = frontEnd.options();
        channel.config()
                .setAllocator(ALLOCATOR)
                .setWriteBufferWaterMark(
                        new WriteBufferWaterMark(
                                options.outputLowBytes(), options.outputHighBytes()));
        channel.pipeline()
                .addLast(
                        new ClientConnection(
                                frontEnd, channel, completions, frontEnd.metrics().loop(0)));
    }
}
