package io.sierra.server.admin;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;

/** Carries RESP in binary WebSocket messages, as a byte stream that ignores message boundaries. */
final class WebSocketRespCodec extends ChannelDuplexHandler {
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failure means that the client disconnected
    public void channelRead(ChannelHandlerContext context, Object message) {
        WebSocketFrame frame = (WebSocketFrame) message;
        switch (frame) {
            case BinaryWebSocketFrame _, ContinuationWebSocketFrame _ ->
                    context.fireChannelRead(frame.content());
            case PingWebSocketFrame _ ->
                    context.writeAndFlush(
                            new PongWebSocketFrame(frame.content()), context.voidPromise());
            case PongWebSocketFrame _ -> frame.release();
            default -> {
                frame.release();
                WebSocketCloseStatus status =
                        frame instanceof CloseWebSocketFrame
                                ? WebSocketCloseStatus.NORMAL_CLOSURE
                                : WebSocketCloseStatus.INVALID_MESSAGE_TYPE;
                context.writeAndFlush(new CloseWebSocketFrame(status))
                        .addListener(ChannelFutureListener.CLOSE);
            }
        }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the result is reported through the promise
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        ByteBuf bytes = (ByteBuf) message;
        context.write(bytes.isReadable() ? new BinaryWebSocketFrame(bytes) : bytes, promise);
    }
}
