package io.sierra.server.connection;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketOption;
import java.nio.channels.SocketChannel;
import java.util.Set;
import jdk.net.ExtendedSocketOptions;

/**
 * Configures TCP keepalive to detect dead clients, like Redis's {@code tcp-keepalive}: after the
 * idle time, the kernel sends up to {@value #PROBES} probes. Linux's default idle time is 2 hours.
 */
record TcpKeepAlive(int idleSeconds) {
    private static final int PROBES = 3;

    /** Sets the keepalive options for the connections that the server will accept. */
    void applyTo(ServerBootstrap bootstrap, NettyTransport ioModel) {
        bootstrap.childOption(ChannelOption.SO_KEEPALIVE, idleSeconds > 0);
        if (idleSeconds == 0) {
            return;
        }
        int intervalSeconds = Math.max(1, idleSeconds / PROBES);
        if (ioModel.isEpoll()) {
            bootstrap
                    .childOption(EpollChannelOption.TCP_KEEPIDLE, idleSeconds)
                    .childOption(EpollChannelOption.TCP_KEEPINTVL, intervalSeconds)
                    .childOption(EpollChannelOption.TCP_KEEPCNT, PROBES);
        } else {
            applyIfSupported(bootstrap, ExtendedSocketOptions.TCP_KEEPIDLE, idleSeconds);
            applyIfSupported(bootstrap, ExtendedSocketOptions.TCP_KEEPINTERVAL, intervalSeconds);
            applyIfSupported(bootstrap, ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES);
        }
    }

    /** Sets an option if it is supported. Some systems do not allow configuring the probes. */
    private static void applyIfSupported(
            ServerBootstrap bootstrap, SocketOption<Integer> option, int value) {
        if (SupportedOptions.ALL.contains(option)) {
            bootstrap.childOption(NioChannelOption.of(option), value);
        }
    }

    /** Lazily determines the socket options that the JDK supports on this system. */
    private static final class SupportedOptions {
        static final Set<SocketOption<?>> ALL = read();

        private static Set<SocketOption<?>> read() {
            try (SocketChannel socket = SocketChannel.open()) {
                return socket.supportedOptions();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
