package io.sierra.server.connection;

import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import org.jspecify.annotations.Nullable;

/** A Netty transport, epoll or NIO, with the name that {@code INFO} reports. */
public record NettyTransport(
        String name, IoHandlerFactory handlers, Class<? extends ServerChannel> channel) {
    public static NettyTransport best() {
        return Epoll.isAvailable() ? epoll() : nio();
    }

    static NettyTransport epoll() {
        return new NettyTransport(
                "epoll", HalfCloseSafeEpollHandler.newFactory(), EpollServerSocketChannel.class);
    }

    static NettyTransport nio() {
        return new NettyTransport("nio", NioIoHandler.newFactory(), NioServerSocketChannel.class);
    }

    boolean isEpoll() {
        return channel == EpollServerSocketChannel.class;
    }

    /**
     * Returns the reason why epoll is unavailable on Linux, or null if it is available or the
     * system is not Linux.
     *
     * <p>Netty first looks for its native library in {@code java.library.path}, where the installed
     * server has it. Otherwise Netty unpacks it into the temporary directory, which may be noexec.
     */
    static @Nullable String whyNoEpoll() {
        if (Epoll.isAvailable() || !System.getProperty("os.name", "").equals("Linux")) {
            return null;
        }
        Throwable cause = Epoll.unavailabilityCause();
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return String.valueOf(cause.getMessage());
    }
}
