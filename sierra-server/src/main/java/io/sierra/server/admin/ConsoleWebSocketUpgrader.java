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
 * Upgrades a console request to a WebSocket that carries RESP. The result is an ordinary client
 * connection from the browser's address, with the usual authentication, permissions and limits.
 */
record ConsoleWebSocketUpgrader(
        ConsoleOriginPolicy originPolicy,
        ConsoleConnectionHandoff entrance,
        ConsoleLoginKeyStore keys) {
    static final String PATH = "/console/connection";

    private static final String PATH_WITH_TAB = PATH + "?tab=";

    /** Kept small because no memory budget covers partial messages. The console splits commands. */
    private static final int MAX_MESSAGE_BYTES = 64 << 10;

    private static final String VERSION = "13";

    /** The GUID that the WebSocket handshake appends to the client's key (RFC 6455, 1.3). */
    private static final String KEY_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /** Returns the error response if the upgrade is not allowed, or else null. */
    @Nullable AdminResponse rejection(HttpRequest request) {
        HttpHeaders headers = request.headers();
        boolean isUpgradeRequest =
                request.method().equals(HttpMethod.GET)
                        && headers.containsValue(
                                HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
                        && VERSION.equals(headers.get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))
                        && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY);
        if (!isUpgradeRequest) {
            return AdminResponse.text(
                    HttpResponseStatus.BAD_REQUEST, "this URL accepts only WebSocket connections");
        }
        String reason = originPolicy.rejectionOfHost(headers);
        if (reason == null) {
            reason = originPolicy.rejectionOfOrigin(headers);
        }
        return reason == null ? null : AdminResponse.text(HttpResponseStatus.FORBIDDEN, reason);
    }

    /** Completes the WebSocket handshake and hands the connection to the client listener. */
    void begin(ChannelHandlerContext context, HttpRequest request) {
        Channel channel = context.channel();
        createKey(channel, request);
        // Pause reading until the WebSocket handlers are installed.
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
                        acceptHeaderFor(
                                request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_KEY, "")));
        context.writeAndFlush(response)
                .addListener(written -> {
                    if (written.isSuccess()) {
                        // Use a new task, because handlers must not be removed while they run.
                        channel.eventLoop().execute(() -> handOver(channel));
                    }
                });
    }

    /** Creates a login encryption key if the URL contains a tab id. */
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
        entrance.adoptConnection(channel, codec());
    }

    private static List<ChannelHandler> codec() {
        WebSocketDecoderConfig config =
                WebSocketDecoderConfig.newBuilder()
                        .maxFramePayloadLength(MAX_MESSAGE_BYTES)
                        .allowExtensions(false)
                        .build();
        WebSocket13FrameDecoder decoder = new WebSocket13FrameDecoder(config);
        decoder.setDiscardAfterReads(1); // by default, the buffer grows to hold 16 reads
        return List.of(
                decoder,
                new WebSocket13FrameEncoder(/* maskPayload= */ false),
                new WebSocketRespCodec());
    }

    private static String acceptHeaderFor(String key) {
        try {
            byte[] text = (key + KEY_SUFFIX).getBytes(StandardCharsets.US_ASCII);
            return Base64.getEncoder()
                    .encodeToString(MessageDigest.getInstance("SHA-1").digest(text));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JDK does not provide SHA-1", e);
        }
    }
}
