package io.sierra.server.admin;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Sets up HTTP on each connection, within limits. A new connection always gets a place: browsers
 * that keep theirs open must not shut out the probe that decides whether the server is restarted.
 */
final class AdminConnections extends ChannelInitializer<Channel> {
    /** Most connections: each takes an open file from the clients. */
    private static final int MOST = 32;

    /** Longer than the time between two scrapes, so that one connection serves them. */
    private static final int SILENCE_SECONDS = 150;

    private static final int MAX_LINE_BYTES = 4 << 10;
    private static final int MAX_HEADER_BYTES = 16 << 10;
    private static final int MAX_BODY_BYTES = 4 << 10;

    private final AdminPages pages;
    private final ConsoleConnection console;

    /** Open connections, the longest silent one first. Used only by the single event loop. */
    private final LinkedHashSet<Channel> open = new LinkedHashSet<>();

    AdminConnections(AdminPages pages, ConsoleConnection console) {
        this.pages = pages;
        this.console = console;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // no client is left who needs the result
    protected void initChannel(Channel channel) {
        if (open.size() == MOST) {
            open.removeFirst().close();
        }
        HttpDecoderConfig limits =
                new HttpDecoderConfig()
                        .setMaxInitialLineLength(MAX_LINE_BYTES)
                        .setMaxHeaderSize(MAX_HEADER_BYTES);
        channel.pipeline()
                .addLast(
                        new Place(),
                        new ReadTimeoutHandler(SILENCE_SECONDS),
                        new HttpServerCodec(limits),
                        new HttpServerKeepAliveHandler(),
                        new HttpObjectAggregator(MAX_BODY_BYTES),
                        new AdminRequests(pages, console));
    }

    /** Closes those that the console has not taken. Only for the event loop. */
    @SuppressWarnings("FutureReturnValueIgnored") // done at once, on the event loop
    void closeAll() {
        List.copyOf(open).forEach(Channel::close);
    }

    /** Keeps a connection's place until it is closed, or the console takes it. */
    private final class Place extends ChannelInboundHandlerAdapter {
        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            open.addLast(context.channel());
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            open.addLast(context.channel());
            context.fireChannelRead(message);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            open.remove(context.channel());
        }
    }
}
