package io.sierra.server.admin;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns a request into a client's connection by a WebSocket. From then on the connection is like
 * all others, with their login, rights and limits, and with the browser's address.
 */
final class ConsoleConnection {
    static final String PATH = "/console/connection";

    private static final String PATH_WITH_TAB = PATH + "?tab=";

    /** Longest message. The console splits longer commands: no limit counts a partial message. */
    private static final int MAX_MESSAGE_BYTES = 64 << 10;

    private static final String VERSION = "13";

    /** RFC 6455, section 1.3. */
    private static final String KEY_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private final ConsoleVisitors visitors;
    private final ClientEntrance entrance;
    private final TabKeys keys;

    ConsoleConnection(ConsoleVisitors visitors, ClientEntrance entrance, TabKeys keys) {
        this.visitors = visitors;
        this.entrance = entrance;
        this.keys = keys;
    }

    /** The answer to a request that cannot have a connection; null if it can. */
    @Nullable Page refusal(HttpRequest request) {
        HttpHeaders headers = request.headers();
        boolean asksForIt =
                request.method().equals(HttpMethod.GET)
                        && headers.containsValue(
                                HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
                        && VERSION.equals(headers.get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))
                        && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY);
        if (!asksForIt) {
            return Page.text(
                    HttpResponseStatus.BAD_REQUEST, "this URL accepts only WebSocket connections");
        }
        String reason = visitors.refusalOfHost(headers);
        if (reason == null) {
            reason = visitors.refusalOfOrigin(headers);
        }
        return reason == null ? null : Page.text(HttpResponseStatus.FORBIDDEN, reason);
    }

    /** Accepts the WebSocket and hands over the connection. */
    void begin(ChannelHandlerContext context, HttpRequest request) {
        Channel channel = context.channel();
        createKey(channel, request);
        // The browser's next bytes are for the new handlers.
        channel.config().setAutoRead(false);
        context.pipeline().remove(HttpServerKeepAliveHandler.class);
        FullHttpResponse response =
                new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1,
                        HttpResponseStatus.SWITCHING_PROTOCOLS,
                        Unpooled.EMPTY_BUFFER);
        response.headers()
                .set(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET)
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE)
                .set(
                        HttpHeaderNames.SEC_WEBSOCKET_ACCEPT,
                        answerTo(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_KEY, "")));
        context.writeAndFlush(response)
                .addListener(written -> {
                    if (written.isSuccess()) {
                        // The handlers that are removed must not be running.
                        channel.eventLoop().execute(() -> handOver(channel));
                    }
                });
    }

    /** Creates a key for a connection whose URL has the id of a tab. */
    private void createKey(Channel channel, HttpRequest request) {
        if (request.uri().startsWith(PATH_WITH_TAB)) {
            String id = request.uri().substring(PATH_WITH_TAB.length());
            if (keys.create(id)) {
                var _ = channel.closeFuture().addListener(_ -> keys.release(id));
            }
        }
    }

    private void handOver(Channel channel) {
        while (channel.pipeline().last() != null) {
            channel.pipeline().removeLast();
        }
        entrance.takeOver(channel, codec());
    }

    private static List<ChannelHandler> codec() {
        WebSocketDecoderConfig config =
                WebSocketDecoderConfig.newBuilder()
                        .maxFramePayloadLength(MAX_MESSAGE_BYTES)
                        .allowExtensions(false)
                        .build();
        return List.of(
                new WebSocket13FrameDecoder(config),
                new WebSocket13FrameEncoder(/* maskPayload= */ false),
                new RespInMessages());
    }

    private static String answerTo(String key) {
        try {
            byte[] text = (key + KEY_SUFFIX).getBytes(StandardCharsets.US_ASCII);
            return Base64.getEncoder()
                    .encodeToString(MessageDigest.getInstance("SHA-1").digest(text));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JDK does not provide SHA-1", e);
        }
    }
}
