package io.sierra.server.admin;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the requests of one connection in turn. */
final class AdminRequests extends SimpleChannelInboundHandler<FullHttpRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(AdminRequests.class);

    private static final int FAREWELL_SECONDS = 2;

    private final AdminPages pages;
    private final ConsoleConnection console;

    AdminRequests(AdminPages pages, ConsoleConnection console) {
        this.pages = pages;
        this.console = console;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failure means that the client is gone
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
        if (request.decoderResult().isFailure()) {
            refuse(context, problemWith(request.decoderResult().cause()));
            return;
        }
        String path = pathOf(request);
        Page refusal = path.equals(ConsoleConnection.PATH) ? console.refusal(request) : null;
        if (path.equals(ConsoleConnection.PATH) && refusal == null) {
            console.begin(context, request);
            return;
        }
        boolean reads =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        Page page =
                reads
                        ? refusal == null ? pageOf(path, request) : refusal
                        : Page.text(
                                HttpResponseStatus.METHOD_NOT_ALLOWED,
                                "method not allowed: use GET or HEAD");
        FullHttpResponse response = responseOf(page);
        if (!reads) {
            response.headers().set(HttpHeaderNames.ALLOW, "GET, HEAD");
        }
        context.writeAndFlush(response, context.voidPromise());
    }

    /**
     * Sends the problem and ends the connection, but with a delay: a client that is still sending
     * could not read it otherwise. The codec discards further input.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // a failure means that the client is gone
    private static void refuse(ChannelHandlerContext context, Page problem) {
        context.pipeline().remove(HttpServerKeepAliveHandler.class); // it closes at once
        context.writeAndFlush(responseOf(problem))
                .addListener(_ -> ((DuplexChannel) context.channel()).shutdownOutput());
        context.executor().schedule(() -> closeNow(context), FAREWELL_SECONDS, SECONDS);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // no client is left who needs the result
    private static void closeNow(ChannelHandlerContext context) {
        context.close();
    }

    private static String pathOf(FullHttpRequest request) {
        return request.uri().split("[?#]", 2)[0];
    }

    private Page pageOf(String path, FullHttpRequest request) {
        try {
            return pages.page(path, request.headers());
        } catch (IOException | RuntimeException e) {
            LOG.warn("failed to serve {} on the admin port", path, e);
            return Page.text(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error: see the server log");
        }
    }

    private static Page problemWith(Throwable cause) {
        return switch (cause) {
            case TooLongHttpLineException _ ->
                    Page.text(
                            HttpResponseStatus.REQUEST_URI_TOO_LONG, "the request URL is too long");
            case TooLongHttpHeaderException _ ->
                    Page.text(
                            HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                            "the request headers are too large");
            default ->
                    Page.text(
                            HttpResponseStatus.BAD_REQUEST,
                            "invalid HTTP request: this is the admin port, not the client port");
        };
    }

    /** Makes the response. For a HEAD the codec drops the body. */
    private static FullHttpResponse responseOf(Page page) {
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

    /** Closes the connection of a client that has gone, or was silent for too long. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("closing an admin port connection after an error", cause);
        closeNow(context);
    }
}
