package io.sierra.server.admin;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the HTTP requests of one admin connection. */
final class AdminRequestHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(AdminRequestHandler.class);

    private static final int LINGER_SECONDS = 2;

    private final AdminRouter pages;
    private final ConsoleWebSocketUpgrader console;
    private final Executor scraper;

    /** The requests that were pipelined behind the running scrape. */
    private final Queue<FullHttpRequest> waiting = new ArrayDeque<>();

    private boolean isScraping;

    AdminRequestHandler(AdminRouter pages, ConsoleWebSocketUpgrader console, Executor scraper) {
        this.pages = pages;
        this.console = console;
        this.scraper = scraper;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failure means that the client disconnected
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
        if (isScraping) {
            waiting.add(request.retain());
            return;
        }
        if (request.decoderResult().isFailure()) {
            rejectAndClose(context, problemWith(request.decoderResult().cause()));
            return;
        }
        String path = pathOf(request);
        AdminResponse rejection =
                path.equals(ConsoleWebSocketUpgrader.PATH) ? console.rejection(request) : null;
        if (path.equals(ConsoleWebSocketUpgrader.PATH) && rejection == null) {
            console.begin(context, request);
            return;
        }
        boolean isGetOrHead =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        if (isGetOrHead && path.equals(AdminRouter.METRICS_PATH)) {
            scrape(context, request.headers());
            return;
        }
        AdminResponse page =
                isGetOrHead
                        ? rejection == null ? pageOf(path, request.headers()) : rejection
                        : AdminResponse.text(
                                HttpResponseStatus.METHOD_NOT_ALLOWED,
                                "method not allowed: use GET or HEAD");
        FullHttpResponse response = responseOf(page);
        if (!isGetOrHead) {
            response.headers().set(HttpHeaderNames.ALLOW, "GET, HEAD");
        }
        context.writeAndFlush(response, context.voidPromise());
    }

    private void scrape(ChannelHandlerContext context, HttpHeaders headers) {
        setScraping(context, true);
        scraper.execute(() -> {
            AdminResponse page = null;
            try {
                if (context.channel().isActive()) {
                    page = pageOf(AdminRouter.METRICS_PATH, headers);
                }
            } finally {
                AdminResponse result = page;
                context.executor().execute(() -> onScraped(context, result));
            }
        });
    }

    /** During a scrape, reading pauses, and the end of the input does not close the connection. */
    private void setScraping(ChannelHandlerContext context, boolean isRunning) {
        isScraping = isRunning;
        context.channel()
                .config()
                .setAutoRead(!isRunning)
                .setOption(ChannelOption.ALLOW_HALF_CLOSURE, isRunning);
    }

    private void onScraped(ChannelHandlerContext context, @Nullable AdminResponse page) {
        if (page == null || !context.channel().isActive()) {
            closeNow(context);
            return;
        }
        ChannelFuture sent = context.writeAndFlush(responseOf(page));
        setScraping(context, false);
        while (!isScraping && !waiting.isEmpty()) {
            FullHttpRequest next = waiting.remove();
            try {
                channelRead0(context, next);
            } finally {
                next.release();
            }
        }
        if (!isScraping && ((DuplexChannel) context.channel()).isInputShutdown()) {
            var _ = sent.addListener(ChannelFutureListener.CLOSE);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        waiting.forEach(FullHttpRequest::release);
        waiting.clear();
    }

    /**
     * Sends an error and closes the connection after a delay, so that a client that is still
     * sending can read the error. The codec discards further input.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // a failure means that the client disconnected
    private static void rejectAndClose(ChannelHandlerContext context, AdminResponse problem) {
        context.pipeline().remove(HttpServerKeepAliveHandler.class); // would close immediately
        context.writeAndFlush(responseOf(problem))
                .addListener(_ -> ((DuplexChannel) context.channel()).shutdownOutput());
        context.executor().schedule(() -> closeNow(context), LINGER_SECONDS, SECONDS);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failure to close needs no handling
    private static void closeNow(ChannelHandlerContext context) {
        context.close();
    }

    private static String pathOf(FullHttpRequest request) {
        return request.uri().split("[?#]", 2)[0];
    }

    private AdminResponse pageOf(String path, HttpHeaders headers) {
        try {
            return pages.page(path, headers);
        } catch (IOException | RuntimeException e) {
            LOG.warn("failed to serve {} on the admin port", path, e);
            return AdminResponse.text(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error: see the server log");
        }
    }

    private static AdminResponse problemWith(Throwable cause) {
        return switch (cause) {
            case TooLongHttpLineException _ ->
                    AdminResponse.text(
                            HttpResponseStatus.REQUEST_URI_TOO_LONG, "the request URL is too long");
            case TooLongHttpHeaderException _ ->
                    AdminResponse.text(
                            HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                            "the request headers are too large");
            default ->
                    AdminResponse.text(
                            HttpResponseStatus.BAD_REQUEST,
                            "invalid HTTP request: this is the admin port, not the client port");
        };
    }

    /** Builds the HTTP response. For a HEAD request, the codec omits the body. */
    private static FullHttpResponse responseOf(AdminResponse page) {
        ByteBuf body = Unpooled.wrappedBuffer(page.body());
        FullHttpResponse response =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, page.status(), body);
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, page.contentType())
                .set(HttpHeaderNames.CONTENT_LENGTH, page.body().length)
                .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
                .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, page.contentPolicy())
                .set(HttpHeaderNames.X_FRAME_OPTIONS, "DENY")
                .set("Referrer-Policy", "no-referrer")
                .set("X-Content-Type-Options", "nosniff");
        return response;
    }

    /** Closes the connection after an I/O error or idle timeout. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("closing an admin port connection after an error", cause);
        closeNow(context);
    }
}
