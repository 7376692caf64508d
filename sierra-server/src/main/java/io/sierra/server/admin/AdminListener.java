package io.sierra.server.admin;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.sierra.cluster.Node;
import io.sierra.server.connection.FrontEndStatus;
import io.sierra.server.connection.IoModel;
import io.sierra.server.streams.GroupStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Answers {@code /health/live}, {@code /health/ready} and {@code /metrics} by HTTP, and serves the
 * console to browsers. It has its own thread, which may wait for the disk. The numbers are counted
 * anyway and read on request.
 */
public final class AdminListener implements AutoCloseable {
    private final EventLoopGroup thread;
    private final Channel listening;
    private final AdminConnections connections;

    private AdminListener(InetSocketAddress address, AdminConnections connections)
            throws IOException {
        this.connections = connections;
        IoModel ioModel = IoModel.best();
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
        listening = bound.channel();
    }

    /**
     * Starts to listen.
     *
     * @param names by which browsers may open the console, besides {@code localhost}
     * @param node to report on
     * @param frontEnd current status of the front end
     * @param entrance for the connections of the console
     * @throws IOException if the address cannot be bound; the message says why
     */
    public static AdminListener start(
            InetSocketAddress address,
            Set<String> names,
            Node node,
            Supplier<FrontEndStatus> frontEnd,
            ClientEntrance entrance)
            throws IOException {
        return start(address, names, node, frontEnd, List::of, entrance);
    }

    /**
     * Starts to listen, with metrics of the groups of workers on streams.
     *
     * @param workers their current figures; must not wait for other nodes
     * @throws IOException if the address cannot be bound; the message says why
     */
    public static AdminListener start(
            InetSocketAddress address,
            Set<String> names,
            Node node,
            Supplier<FrontEndStatus> frontEnd,
            Supplier<List<GroupStatus>> workers,
            ClientEntrance entrance)
            throws IOException {
        ConsoleVisitors visitors = new ConsoleVisitors(names);
        Metrics metrics = new Metrics(node, frontEnd, workers);
        TabKeys keys = new TabKeys(System::nanoTime);
        AdminListener listener =
                new AdminListener(
                        address,
                        new AdminConnections(
                                new AdminPages(node, metrics, visitors, keys),
                                new ConsoleConnection(visitors, entrance, keys)));
        listener.prepareSoon(metrics);
        return listener;
    }

    /** Prepares the metrics, again and again until the cluster has answered. */
    private void prepareSoon(Metrics metrics) {
        Runnable attempt =
                () -> {
                    if (!metrics.prepare()) {
                        prepareSoon(metrics);
                    }
                };
        var _ = thread.schedule(attempt, 1, TimeUnit.SECONDS);
    }

    /** Address of the admin port, which is never 0. */
    public InetSocketAddress localAddress() {
        return (InetSocketAddress) listening.localAddress();
    }

    /** Closes all connections. After that nothing here uses the node any more. */
    @Override
    public void close() {
        if (thread.isShuttingDown()) return;
        // An event loop that is busy when it is shut down may leave its channels open.
        listening.close().awaitUninterruptibly();
        thread.submit(connections::closeAll).awaitUninterruptibly();
        close(thread);
    }

    private static void close(EventLoopGroup thread) {
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
