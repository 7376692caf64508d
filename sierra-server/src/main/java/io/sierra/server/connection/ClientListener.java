package io.sierra.server.connection;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.sierra.cluster.Node;
import io.sierra.server.access.AccessControl;
import io.sierra.server.info.ServerMetrics;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server's TCP listener for clients: accepts their connections, and serves their Redis protocol
 * (RESP) commands from the event store's node.
 */
public final class ClientListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientListener.class);
    private static final ByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;

    /** The listen backlog. The kernel caps it at its own limit. */
    private static final int BACKLOG = 4096;

    private static final int SHUTDOWN_TIMEOUT_SECONDS = 5;

    private final EventLoopGroup eventLoops;
    private final ConnectionServices frontEnd;
    private final ChannelGroup clients = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final ConnectionAcceptor acceptor;
    private final Map<ChannelOption<?>, Object> connectionOptions;
    private final Channel serverChannel;
    private final @Nullable TlsEndpoint tls;
    private final @Nullable Channel tlsChannel;
    private final ScheduledFuture<?> secondTimer;

    private ClientListener(ConnectionServices frontEnd, @Nullable TlsEndpoint tls)
            throws IOException {
        this.frontEnd = frontEnd;
        this.tls = tls;
        FrontEndOptions options = frontEnd.options();
        AccessControl access = frontEnd.access();
        NettyTransport ioModel = NettyTransport.best();
        warnOfMissingEpoll();
        PermissionChangeListener permissions = new PermissionChangeListener(frontEnd);
        access.accounts().setChangeListener(permissions);
        eventLoops =
                new MultiThreadIoEventLoopGroup(
                        options.listener().eventLoops(),
                        new DefaultThreadFactory("sierra-client"),
                        ioModel.handlers());
        ServerBootstrap bootstrap = bootstrap(ioModel, options);
        acceptor = new ConnectionAcceptor(frontEnd, clients, eventLoops);
        connectionOptions = bootstrap.config().childOptions();
        if (tls == null) {
            serverChannel = bind(bootstrap, acceptor, options.listener().address());
            tlsChannel = null;
        } else {
            ConnectionAcceptor encrypted = acceptor.with(tls.context());
            tlsChannel = bind(bootstrap, encrypted, tls.address());
            serverChannel =
                    tls.isOnly()
                            ? tlsChannel
                            : bind(bootstrap, acceptor, options.listener().address());
            tls.context().watchFiles();
        }
        access.warnIfUnprotected(localAddress().getAddress());
        if (tlsChannel != null && !tlsChannel.equals(serverChannel)) {
            access.warnIfUnprotected(((InetSocketAddress) tlsChannel.localAddress()).getAddress());
        }
        secondTimer =
                eventLoops
                        .next()
                        .scheduleAtFixedRate(
                                () -> {
                                    frontEnd.metrics().onTick();
                                    frontEnd.pollers().expireIdleConsumers(System.nanoTime());
                                    frontEnd.commands().onTick();
                                    permissions.onSecond();
                                },
                                1,
                                1,
                                TimeUnit.SECONDS);
    }

    /** Preloads Netty and its native transport. Meant to run in parallel with startup. */
    public static void preloadClasses() {
        NettyTransport.best();
        ALLOCATOR.ioBuffer(BudgetedRecvAllocator.FIRST_READ_BYTES).release();
    }

    /**
     * Starts listening for clients.
     *
     * @param commands creates the request handler of each connection
     * @param tls the TLS endpoint, or null to disable TLS
     * @throws IOException if an address cannot be bound
     */
    public static ClientListener start(
            Node node,
            FrontEndOptions options,
            AccessControl access,
            ServerMetrics metrics,
            RequestHandler.Factory commands,
            @Nullable TlsEndpoint tls)
            throws IOException {
        return new ClientListener(
                ConnectionServices.of(node, options, access, metrics, commands, ALLOCATOR), tls);
    }

    /** Returns the bound address, whose port is never 0. */
    public InetSocketAddress localAddress() {
        return (InetSocketAddress) serverChannel.localAddress();
    }

    /** Returns the address for TLS clients, or null if TLS is disabled. */
    public @Nullable InetSocketAddress tlsAddress() {
        Channel channel = tlsChannel;
        return channel == null ? null : (InetSocketAddress) channel.localAddress();
    }

    public ClientListenerStatus status() {
        return new ClientListenerStatus(
                frontEnd.metrics(),
                frontEnd.pollers(),
                frontEnd.options().listener().maxConnections(),
                frontEnd.readers().queued(),
                frontEnd.memory().heldBytes(),
                frontEnd.options().buffers().memoryBytes(),
                tls == null ? null : tls.context());
    }

    /**
     * Accepts no more connections and commands, answers pending commands for at most {@value
     * #SHUTDOWN_TIMEOUT_SECONDS} seconds, and closes the connections. The node stays open.
     */
    @Override
    public void close() {

        serverChannel.close().awaitUninterruptibly();
        if (tls != null && tlsChannel != null) {
            tlsChannel.close().awaitUninterruptibly();
            tls.context().close();
        }
        for (ClientConnection connection : frontEnd.connections().values()) {
            connection.shutDownSoon();
        }
        if (!clients.newCloseFuture()
                .awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            LOG.warn(
                    "shutdown timed out: closing {} connections with unanswered commands",
                    clients.size());
        }
        clients.close().awaitUninterruptibly();
        secondTimer.cancel(false);
        stopThreads();
    }

    /**
     * Adopts a connection that another listener accepted. Call this on the connection's event loop.
     *
     * @param codec the handlers that translate between the connection's protocol and RESP
     */
    public void adoptConnection(Channel connection, List<ChannelHandler> codec) {
        connection
                .deregister()
                .addListener(_ ->
                        eventLoops
                                .register(connection)
                                .addListener(registered -> {
                                    if (registered.isSuccess()) {
                                        serve(connection, codec);
                                    } else {
                                        connection.unsafe().closeForcibly();
                                    }
                                }));
    }

    private void serve(Channel connection, List<ChannelHandler> codec) {
        connection.config().setOptions(connectionOptions);
        connection.pipeline().addLast(codec.toArray(ChannelHandler[]::new));
        String rejection =
                tls == null
                        ? null
                        : tls.rejectionWithout(
                                connection.remoteAddress(), localAddress().getAddress());
        acceptor.takeOver(connection, rejection);
        connection.config().setAutoRead(true);
    }

    private static void warnOfMissingEpoll() {
        String reason = NettyTransport.whyNoEpoll();
        if (reason != null) {
            LOG.warn(
                    "epoll is unavailable, so the server uses nio, which needs more CPU time: {}",
                    reason);
        }
    }

    private ServerBootstrap bootstrap(NettyTransport ioModel, FrontEndOptions options) {
        ServerBootstrap bootstrap =
                new ServerBootstrap()
                        .group(eventLoops)
                        .channel(ioModel.channel())
                        .option(ChannelOption.SO_BACKLOG, BACKLOG)
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childOption(ChannelOption.ALLOCATOR, ALLOCATOR)
                        .childOption(ChannelOption.TCP_NODELAY, true)
                        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                        .childOption(
                                ChannelOption.WRITE_BUFFER_WATER_MARK,
                                new WriteBufferWaterMark(
                                        options.buffers().outputLowWatermarkBytes(),
                                        options.buffers().outputHighBytes()))
                        .childOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                new BudgetedRecvAllocator(frontEnd.memory()));
        new TcpKeepAlive(options.listener().keepaliveSeconds()).applyTo(bootstrap, ioModel);
        return bootstrap;
    }

    private Channel bind(
            ServerBootstrap bootstrap, ConnectionAcceptor acceptor, InetSocketAddress address)
            throws IOException {
        ChannelFuture bound =
                bootstrap
                        .clone()
                        .handler(new AcceptThrottle())
                        .childHandler(acceptor)
                        .bind(address)
                        .awaitUninterruptibly();
        if (bound.isSuccess()) {
            return bound.channel();
        }
        stopThreads();
        Throwable cause = bound.cause();
        throw new IOException("cannot listen on " + address + ": " + cause.getMessage(), cause);
    }

    private void stopThreads() {
        frontEnd.access().close();
        frontEnd.readers().close();
        frontEnd.memory().close();
        eventLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
