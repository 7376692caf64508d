package io.sierra.client.test.groups;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.sierra.server.testing.RespReply;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** The server's end of a {@link Connection}. */
final class SimulatedChannel extends AbstractChannel {
    private static final SocketAddress ADDRESS =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final ChannelMetadata METADATA = new ChannelMetadata(/* hasDisconnect= */ false);

    private final ChannelConfig config = new DefaultChannelConfig(this);
    private final Consumer<RespReply> client;
    private boolean isOpen = true;

    SimulatedChannel(Consumer<RespReply> client) {
        super(/* parent= */ null);
        this.client = client;
    }

    void receive(String request) {
        ByteBuf bytes = Unpooled.wrappedBuffer(request.getBytes(StandardCharsets.ISO_8859_1));
        eventLoop().execute(() -> pipeline().fireChannelRead(bytes).fireChannelReadComplete());
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer output) {
        StringBuilder frames = new StringBuilder();
        while (output.current() instanceof ByteBuf bytes) {
            frames.append(bytes.toString(StandardCharsets.ISO_8859_1));
            output.remove();
        }
        RespReply.parseAll(frames.toString()).forEach(client);
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                throw new UnsupportedOperationException();
            }
        };
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop instanceof SimulatedEventLoop;
    }

    @Override
    protected SocketAddress localAddress0() {
        return ADDRESS;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return ADDRESS;
    }

    @Override
    protected void doBind(SocketAddress address) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doClose() {
        isOpen = false;
    }

    @Override
    protected void doBeginRead() {}

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public boolean isActive() {
        return isOpen;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}
