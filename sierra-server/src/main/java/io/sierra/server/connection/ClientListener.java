package io.sierra.server.connection;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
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
import io.sierra.server.SierraServer;
import io.sierra.server.access.Access;
import io.sierra.server.access.AccessOptions;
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

/** Listens to clients and serves them from a node until it is closed. */
public final class ClientListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientListener.class);
    private static final ByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;

    /** Queue of new connections; the kernel cuts it to its own limit. */
    private static final int BACKLOG = 4096;

    private static final int SMALLEST_READ_BYTES = 256;
    private static final int FIRST_READ_BYTES = 4096;
    private static final int LARGEST_READ_BYTES = 64 << 10;
    private static final int FAREWELL_SECONDS = 5;

    private final EventLoopGroup eventLoops;
    private final FrontEnd frontEnd;
    private final ChannelGroup clients = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final ConnectionAcceptor acceptor;
    private final Map<ChannelOption<?>, Object> ofConnections;
    private final Channel listening;
    private final @Nullable TlsEntrance tls;
    private final @Nullable Channel listeningToTls;
    private final ScheduledFuture<?> seconds;

    /** The server that a deprecated {@code start} method created; closed with this listener. */
    private @Nullable Runnable closeOwnedServer;

    private ClientListener(FrontEnd frontEnd, @Nullable TlsEntrance tls) throws IOException {
        this.frontEnd = frontEnd;
        this.tls = tls;
        FrontEndOptions options = frontEnd.options();
        Access access = frontEnd.access();
        IoModel ioModel = IoModel.best();
        warnOfMissingEpoll();
        access.accounts().onChange(new ChangedRights(frontEnd));
        eventLoops =
                new MultiThreadIoEventLoopGroup(
                        options.eventLoops(),
                        new DefaultThreadFactory("sierra-client"),
                        ioModel.handlers());
        ServerBootstrap bootstrap = bootstrap(ioModel, options);
        acceptor = new ConnectionAcceptor(frontEnd, clients, eventLoops);
        ofConnections = bootstrap.config().childOptions();
        if (tls == null) {
            listening = bind(bootstrap, acceptor, options.clientAddress());
            listeningToTls = null;
        } else {
            ConnectionAcceptor encrypted = acceptor.with(tls.context());
            listeningToTls = bind(bootstrap, encrypted, tls.address());
            listening =
                    tls.isOnly()
                            ? listeningToTls
                            : bind(bootstrap, acceptor, options.clientAddress());
            tls.context().followFiles();
        }
        access.warnOfOpenDoor(localAddress().getAddress());
        if (listeningToTls != null && listeningToTls != listening) {
            access.warnOfOpenDoor(((InetSocketAddress) listeningToTls.localAddress()).getAddress());
        }
        seconds =
                eventLoops
                        .next()
                        .scheduleAtFixedRate(
                                () -> {
                                    frontEnd.metrics().onSecond();
                                    frontEnd.commands().onSecond();
                                },
                                1,
                                1,
                                TimeUnit.SECONDS);
    }

    /**
     * Does the part of a start that needs no settings: loads Netty and the native transport. For a
     * thread beside the one that starts the server.
     */
    public static void prepare() {
        IoModel.best();
        ALLOCATOR.ioBuffer(FIRST_READ_BYTES).release();
    }

    /**
     * Starts to listen to clients.
     *
     * @param commands carries out their requests
     * @param tls entrance by TLS, beside the plain one or alone; null: no TLS
     * @throws IOException if the address cannot be bound; its message says which and why
     */
    public static ClientListener start(
            Node node,
            FrontEndOptions options,
            Access access,
            ServerMetrics metrics,
            RequestHandler.Factory commands,
            @Nullable TlsEntrance tls)
            throws IOException {
        return new ClientListener(
                FrontEnd.of(node, options, access, metrics, commands, ALLOCATOR), tls);
    }

    /** The address where it listens; never with port 0. */
    public InetSocketAddress localAddress() {
        return (InetSocketAddress) listening.localAddress();
    }

    /** The address for TLS; null if clients cannot connect by it. */
    public @Nullable InetSocketAddress tlsAddress() {
        Channel channel = listeningToTls;
        return channel == null ? null : (InetSocketAddress) channel.localAddress();
    }

    /** The current status. */
    public FrontEndStatus status() {
        return new FrontEndStatus(
                frontEnd.metrics(),
                frontEnd.options().maxConnections(),
                frontEnd.readers().queued(),
                frontEnd.memory().heldBytes(),
                frontEnd.options().memoryBytes(),
                tls == null ? null : tls.context());
    }

    /**
     * Accepts no more connections and commands, answers pending commands for at most {@value
     * #FAREWELL_SECONDS} seconds, and closes the connections. The node stays open.
     */
    @Override
    public void close() {
        Runnable closeServer = closeOwnedServer;
        if (closeServer != null) {
            closeOwnedServer = null;
            closeServer.run(); // calls this method again
            return;
        }
        listening.close().awaitUninterruptibly();
        if (tls != null && listeningToTls != null) {
            listeningToTls.close().awaitUninterruptibly();
            tls.context().close();
        }
        for (ClientConnection connection : frontEnd.connections().values()) {
            connection.shutDownSoon();
        }
        if (!clients.newCloseFuture().awaitUninterruptibly(FAREWELL_SECONDS, TimeUnit.SECONDS)) {
            LOG.warn(
                    "shutdown timed out: closing {} connections with unanswered commands",
                    clients.size());
        }
        clients.close().awaitUninterruptibly();
        seconds.cancel(false);
        stopThreads();
    }

    /**
     * Serves a client that has connected elsewhere. Called by the event loop of the connection,
     * which gives it up.
     *
     * @param codec between its bytes and those of the clients' protocol
     */
    public void takeOver(Channel connection, List<ChannelHandler> codec) {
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
        connection.config().setOptions(ofConnections);
        connection.pipeline().addLast(codec.toArray(ChannelHandler[]::new));
        acceptor.takeOver(
                connection, tls == null ? null : tls.refusalWithout(connection.remoteAddress()));
        connection.config().setAutoRead(true);
    }

    private static void warnOfMissingEpoll() {
        String reason = IoModel.whyNoEpoll();
        if (reason != null) {
            LOG.warn(
                    "epoll is unavailable, so the server uses nio, which needs more CPU time: {}",
                    reason);
        }
    }

    private ServerBootstrap bootstrap(IoModel ioModel, FrontEndOptions options) {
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
                                        options.outputLowBytes(), options.outputHighBytes()))
                        .childOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                new AdaptiveRecvByteBufAllocator(
                                        SMALLEST_READ_BYTES, FIRST_READ_BYTES, LARGEST_READ_BYTES));
        new KeepAlive(options.keepaliveSeconds()).applyTo(bootstrap, ioModel);
        return bootstrap;
    }

    private Channel bind(
            ServerBootstrap bootstrap, ConnectionAcceptor acceptor, InetSocketAddress address)
            throws IOException {
        ChannelFuture bound =
                bootstrap.clone().childHandler(acceptor).bind(address).awaitUninterruptibly();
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

    /**
     * @deprecated Use {@link SierraServer#start(Node, FrontEndOptions)}.
     */
    @Deprecated
    public static ClientListener start(Node node, FrontEndOptions options) throws IOException {
        return start(node, options, AccessOptions.OPEN, /* tls= */ null);
    }

    /**
     * @deprecated Use {@link SierraServer#start(Node, FrontEndOptions, AccessOptions,
     *     TlsEntrance)}.
     */
    @Deprecated
    public static ClientListener start(
            Node node,
            FrontEndOptions options,
            AccessOptions accessOptions,
            @Nullable TlsEntrance tls)
            throws IOException {
        SierraServer server = SierraServer.start(node, options, accessOptions, tls);
        ClientListener listener = server.listener();
        listener.closeOwnedServer = server::close;
        return listener;
    }
}
