package io.sierra.server.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import io.netty.util.concurrent.EventExecutor;
import io.sierra.server.info.LoopMetrics;
import io.sierra.server.tls.TlsContext;
import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/** Makes a {@link ClientConnection} of each socket, or turns it away when there are too many. */
final class ConnectionAcceptor extends ChannelInitializer<Channel> {
    private static final String TOO_MANY = "ERR max number of clients reached";

    private final FrontEnd frontEnd;
    private final ChannelGroup clients;
    private final IdentityHashMap<EventExecutor, Loop> loops;
    private final @Nullable TlsContext tls;

    ConnectionAcceptor(
            FrontEnd frontEnd, ChannelGroup clients, Iterable<EventExecutor> eventLoops) {
        this(frontEnd, clients, new IdentityHashMap<>(), /* tls= */ null);
        for (EventExecutor eventLoop : eventLoops) {
            LoopMetrics metrics = frontEnd.metrics().loop(loops.size());
            CompletionQueue completions = new CompletionQueue(eventLoop, frontEnd.memory());
            loops.put(eventLoop, new Loop(completions, metrics));
        }
    }

    private ConnectionAcceptor(
            FrontEnd frontEnd,
            ChannelGroup clients,
            IdentityHashMap<EventExecutor, Loop> loops,
            @Nullable TlsContext tls) {
        this.frontEnd = frontEnd;
        this.clients = clients;
        this.loops = loops;
        this.tls = tls;
    }

    /** An acceptor for TLS, whose connections count as those of this one. */
    ConnectionAcceptor with(TlsContext context) {
        return new ConnectionAcceptor(frontEnd, clients, loops, context);
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // nobody is left who would want to know
    protected void initChannel(Channel channel) {
        if (!frontEnd.metrics().tryConnect(frontEnd.options().maxConnections())) {
            if (tls == null) {
                channel.pipeline().addLast(new TurnAway(TOO_MANY));
            } else {
                channel.close(); // the reason could be sent only after a handshake
            }
            return;
        }
        channel.closeFuture().addListener(_ -> frontEnd.metrics().onDisconnected());
        clients.add(channel);
        Loop loop = loops.get(channel.eventLoop());
        if (loop == null) {
            throw new IllegalStateException("the event loop does not belong to this server");
        }
        if (tls != null) {
            channel.pipeline()
                    .addLast(tls.current().newHandler(channel.alloc()), new TlsFailures());
        }
        channel.pipeline()
                .addLast(new ClientConnection(frontEnd, channel, loop.completions, loop.metrics));
    }

    /** Objects that the connections of an event loop share. */
    private record Loop(CompletionQueue completions, LoopMetrics metrics) {}

    /**
     * Serves an open connection that an event loop of ours has got from another one.
     *
     * @param refusal why it is not served, as an error; null if it is
     */
    void takeOver(Channel channel, @Nullable String refusal) {
        // Added as a handler, so that Netty closes the socket if it fails.
        channel.pipeline().addLast(refusal == null ? this : new TurnAway(refusal));
        channel.pipeline().fireChannelActive();
    }

    private static final class TurnAway extends ChannelInboundHandlerAdapter {
        private final byte[] reply;

        TurnAway(String error) {
            reply = ("-" + error + "\r\n").getBytes(StandardCharsets.US_ASCII);
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.writeAndFlush(Unpooled.wrappedBuffer(reply))
                    .addListener(ChannelFutureListener.CLOSE);
        }
    }
}
