package io.sierra.server.admin;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.server.connection.ClientListenerStatus;
import io.sierra.server.connection.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The admin HTTP server, which serves {@code /health/live}, {@code /health/ready}, {@code /metrics}
 * and the web console. Metrics are collected on a second thread, so that their disk reads delay no
 * health check.
 */
public final class AdminListener implements AutoCloseable {
    /** Limited because admin connections compete with clients for file descriptors. */
    public static final int MAX_CONNECTIONS = 32;

    private final EventLoopGroup thread;
    private final EventExecutor scraper;
    private final Channel serverChannel;
    private final AdminChannelInitializer connections;

    private AdminListener(
            InetSocketAddress address, AdminChannelInitializer connections, EventExecutor scraper)
            throws IOException {
        this.scraper = scraper;
        this.connections = connections;
        NettyTransport ioModel = NettyTransport.best();
        thread =
                new MultiThreadIoEventLoopGroup(
                        1, new DefaultThreadFactory("sierra-admin", true), ioModel.handlers());
        ChannelFuture bound =
                new ServerBootstrap()
                        .group(thread)
                        .channel(ioModel.channel())
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childHandler(connections)
                        .bind(address)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            close(thread);
            Throwable cause = bound.cause();
            throw new IOException(String.valueOf(cause.getMessage()), cause);
        }
        serverChannel = bound.channel();
    }

    /**
     * Starts listening.
     *
     * @param names the host names, besides {@code localhost}, under which browsers may open the
     *     console
     * @param frontEnd supplies the current status of the client listener
     * @param workers supplies the status of the XREADGROUP consumer groups; must not block on other
     *     nodes
     * @param entrance adopts the console's connections as client connections
     * @throws IOException if the address cannot be bound
     */
    public static AdminListener start(
            InetSocketAddress address,
            Set<String> names,
            Node node,
            Supplier<ClientListenerStatus> frontEnd,
            Supplier<List<GroupStatus>> workers,
            ConsoleConnectionHandoff entrance)
            throws IOException {
        ConsoleOriginPolicy originPolicy = new ConsoleOriginPolicy(names);
        MetricsEndpoint metrics = new MetricsEndpoint(node, frontEnd, workers);
        ConsoleLoginKeyStore keys = new ConsoleLoginKeyStore(System::nanoTime);
        EventExecutor scraper =
                new DefaultEventExecutor(new DefaultThreadFactory("sierra-metrics", true));
        AdminListener listener =
                new AdminListener(
                        address,
                        new AdminChannelInitializer(
                                new AdminRouter(node, metrics, originPolicy, keys),
                                new ConsoleWebSocketUpgrader(originPolicy, entrance, keys),
                                scraper),
                        scraper);
        listener.prepareSoon(metrics);
        return listener;
    }

    /** Prepares the metrics, retrying every second until the partition leaders have answered. */
    private void prepareSoon(MetricsEndpoint metrics) {
        Runnable attempt =
                () -> {
                    if (!metrics.prepare()) {
                        prepareSoon(metrics);
                    }
                };
        var _ = scraper.schedule(attempt, 1, TimeUnit.SECONDS);
    }

    /** Returns the bound address, whose port is never 0. */
    public InetSocketAddress localAddress() {
        return (InetSocketAddress) serverChannel.localAddress();
    }

    /** Closes all connections. The listener does not use the node after this method returns. */
    @Override
    public void close() {
        if (thread.isShuttingDown()) return;
        // An event loop that is busy when it is shut down may leave its channels open.
        serverChannel.close().awaitUninterruptibly();
        thread.submit(connections::closeAll).awaitUninterruptibly();
        close(scraper);
        close(thread);
    }

    private static void close(EventExecutorGroup thread) {
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
