package io.sierra.server.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import io.netty.util.concurrent.EventExecutor;
import io.sierra.protocol.reply.ErrorReplyClassifier;
import io.sierra.server.info.EventLoopMetrics;
import io.sierra.server.tls.TlsContext;
import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/** Creates a {@link ClientConnection} for each socket, up to the connection limit. */
final class ConnectionAcceptor extends ChannelInitializer<Channel> {

    private final ConnectionServices frontEnd;
    private final ChannelGroup clients;
    private final IdentityHashMap<EventExecutor, EventLoopContext> loops;
    private final @Nullable TlsContext tls;

    ConnectionAcceptor(
            ConnectionServices frontEnd, ChannelGroup clients, Iterable<EventExecutor> eventLoops) {
        this(frontEnd, clients, new IdentityHashMap<>(), /* tls= */ null);
        for (EventExecutor eventLoop : eventLoops) {
            EventLoopMetrics metrics = frontEnd.metrics().eventLoopMetrics(loops.size());
            CompletionQueue completions = new CompletionQueue(eventLoop, frontEnd.memory());
            loops.put(eventLoop, new EventLoopContext(completions, metrics));
        }
    }

    private ConnectionAcceptor(
            ConnectionServices frontEnd,
            ChannelGroup clients,
            IdentityHashMap<EventExecutor, EventLoopContext> loops,
            @Nullable TlsContext tls) {
        this.frontEnd = frontEnd;
        this.clients = clients;
        this.loops = loops;
        this.tls = tls;
    }

    /** Returns a TLS acceptor that shares this acceptor's event loops and connection limit. */
    ConnectionAcceptor with(TlsContext context) {
        return new ConnectionAcceptor(frontEnd, clients, loops, context);
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failure to close needs no handling
    protected void initChannel(Channel channel) {
        if (!frontEnd.metrics()
                .tryAdmitConnection(frontEnd.options().listener().maxConnections())) {
            if (tls == null) {
                channel.pipeline()
                        .addLast(new RejectionHandler(ErrorReplyClassifier.TOO_MANY_CLIENTS));
            } else {
                channel.close(); // an error reply would need a TLS handshake first
            }
            return;
        }
        channel.closeFuture().addListener(_ -> frontEnd.metrics().onDisconnected());
        clients.add(channel);
        EventLoopContext loop = loops.get(channel.eventLoop());
        if (loop == null) {
            throw new IllegalStateException("the event loop does not belong to this server");
        }
        if (tls != null) {
            channel.pipeline()
                    .addLast(tls.current().newHandler(channel.alloc()), new TlsErrorHandler());
        }
        channel.pipeline()
                .addLast(new ClientConnection(frontEnd, channel, loop.completions, loop.metrics));
    }

    private record EventLoopContext(CompletionQueue completions, EventLoopMetrics metrics) {}

    /** Serves an adopted connection, or rejects it with {@code rejection} if that is not null. */
    void takeOver(Channel channel, @Nullable String rejection) {
        // Add the acceptor as a handler, so that Netty closes the socket if initialization fails.
        channel.pipeline().addLast(rejection == null ? this : new RejectionHandler(rejection));
        channel.pipeline().fireChannelActive();
    }

    private static final class RejectionHandler extends ChannelInboundHandlerAdapter {
        private final byte[] reply;

        RejectionHandler(String error) {
            reply = ("-" + error + "\r\n").getBytes(StandardCharsets.US_ASCII);
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.writeAndFlush(Unpooled.wrappedBuffer(reply))
                    .addListener(ChannelFutureListener.CLOSE);
        }
    }
}
