package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads the keepalive options of accepted sockets back from the operating system. */
class TcpKeepAliveTest {
    private static final List<ChannelOption<Integer>> EPOLL =
            List.of(
                    EpollChannelOption.TCP_KEEPIDLE,
                    EpollChannelOption.TCP_KEEPINTVL,
                    EpollChannelOption.TCP_KEEPCNT);

    private static final List<ChannelOption<Integer>> NIO =
            List.of(
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT));

    @ParameterizedTest
    @CsvSource({"300, 100", "2, 1"})
    void epoll_setsTheSameProbeOptionsAsRedis(int idleSeconds, int intervalSeconds)
            throws Exception {
        assumeTrue(Epoll.isAvailable(), "needs epoll");

        assertThat(optionsOfAClient(NettyTransport.epoll(), idleSeconds, EPOLL))
                .containsExactly(1, idleSeconds, intervalSeconds, 3);
    }

    @Test
    void nio_setsTheSameProbeOptionsAsRedis() throws Exception {
        assertThat(optionsOfAClient(NettyTransport.nio(), 300, NIO))
                .containsExactly(1, 300, 100, 3);
    }

    @Test
    void zeroIdleTime_disablesKeepAlive() throws Exception {
        assertThat(optionsOfAClient(NettyTransport.best(), 0, List.of())).containsExactly(0);
    }

    /** Returns SO_KEEPALIVE as 1 or 0, followed by the values of the given options. */
    private static List<Integer> optionsOfAClient(
            NettyTransport model, int idleSeconds, List<ChannelOption<Integer>> options)
            throws Exception {
        CompletableFuture<Channel> accepted = new CompletableFuture<>();
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, model.handlers());
        try {
            ServerBootstrap bootstrap =
                    new ServerBootstrap()
                            .group(group)
                            .channel(model.channel())
                            .childHandler(new ChannelCaptor(accepted));
            new TcpKeepAlive(idleSeconds).applyTo(bootstrap, model);
            Channel server = bootstrap.bind(InetAddress.getLoopbackAddress(), 0).sync().channel();
            int port = ((InetSocketAddress) server.localAddress()).getPort();
            try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
                Channel client = accepted.get(20, TimeUnit.SECONDS);
                boolean isEnabled = client.config().getOption(ChannelOption.SO_KEEPALIVE);
                List<Integer> values = new ArrayList<>(List.of(isEnabled ? 1 : 0));
                options.forEach(option -> values.add(client.config().getOption(option)));
                return values;
            }
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    private static final class ChannelCaptor extends ChannelInboundHandlerAdapter {
        private final CompletableFuture<Channel> accepted;

        ChannelCaptor(CompletableFuture<Channel> accepted) {
            this.accepted = accepted;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            accepted.complete(context.channel());
        }
    }
}
