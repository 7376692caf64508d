package io.sierra.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.server.access.AccessControl;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.commands.CommandRegistry;
import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.connection.ClientListener;
import io.sierra.server.connection.ClientListenerStatus;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.NettyTransport;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.info.InfoReplyBuilder;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.retention.RetentionManager;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A running SierraDB server, which serves the events of a {@link Node} to clients over the Redis
 * protocol (RESP). It owns the client listener, the subscriptions, the consumer groups and the
 * retention tasks.
 */
public final class SierraServer implements AutoCloseable {
    private final ClientListener listener;
    private final SubscriptionManager subscriptions;
    private final GroupManager groups;
    private final StreamGroupManager streamGroups;
    private final RetentionManager retention;

    private SierraServer(ClientListener listener, CommandRegistry commands) {
        this.listener = listener;
        this.subscriptions = commands.subscriptions();
        this.groups = commands.groups();
        this.streamGroups = commands.streamGroups();
        this.retention = commands.retention();
    }

    /**
     * Preloads the classes and resources that need no settings. Startup time is mostly class
     * loading, so call this on another thread while the node opens.
     */
    public static void preloadClasses() {
        CommandTable.load();
        ClientListener.preloadClasses();
    }

    /**
     * Starts serving clients from {@code node}. The caller closes the node after the server.
     *
     * @throws IOException if the address cannot be bound
     */
    public static SierraServer start(Node node, FrontEndOptions options) throws IOException {
        return start(
                node,
                options,
                AccessControlOptions.OPEN,
                /* tls= */ null,
                RetentionOptions.DEFAULT,
                ConfigGetValues.NONE,
                ConsumerClock.SYSTEM);
    }

    /**
     * Starts a server with all its options.
     *
     * @param tls null to accept no TLS connections
     * @param settings what {@code CONFIG GET} returns
     * @param clock the time of the consumer groups and the retention tasks
     */
    public static SierraServer start(
            Node node,
            FrontEndOptions options,
            AccessControlOptions access,
            @Nullable TlsEndpoint tls,
            RetentionOptions retention,
            ConfigGetValues settings,
            ConsumerClock clock)
            throws IOException {
        CommandTable table = CommandTable.load();
        StateMemoryBudget stateBudget = new StateMemoryBudget(options.buffers().memoryBytes());
        SubscriptionManager subscriptions =
                SubscriptionManager.start(node, options.reads().subscriptionThreads());
        ServerMetrics metrics =
                new ServerMetrics(
                        table.names(),
                        options.listener().eventLoops(),
                        stateBudget,
                        subscriptions::count);
        AtomicInteger port = new AtomicInteger();
        ServerFacts facts =
                ServerFacts.create(
                        port::get,
                        /* requiresTls= */ tls != null && tls.isOnly(),
                        options.listener().maxConnections(),
                        NettyTransport.best().name());
        InfoReplyBuilder info = new InfoReplyBuilder(facts, metrics, node);
        GroupManager groups =
                new GroupManager(
                        node,
                        Duration.ofMillis(options.groups().memberTimeoutMillis()),
                        stateBudget,
                        clock);
        CommandRegistry commands =
                new CommandRegistry(
                        table,
                        options,
                        node::keyRule,
                        facts,
                        info,
                        subscriptions,
                        groups,
                        retention,
                        settings,
                        stateBudget);
        ClientListener listener;
        try {
            groups.start();
            listener =
                    ClientListener.start(
                            node,
                            options,
                            new AccessControl(
                                    node,
                                    access,
                                    options.requests().readsLocally(),
                                    table,
                                    stateBudget),
                            metrics,
                            commands,
                            tls);
        } catch (IOException | RuntimeException e) {
            subscriptions.close();
            throw e;
        }
        port.set(listener.localAddress().getPort());
        // Without a warm-up, the first INFO would block an event loop for about 200 ms.
        Thread.ofPlatform().daemon().name("sierra-warm-up").start(info::warmUp);
        commands.retention().start();
        return new SierraServer(listener, commands);
    }

    /** Returns the address for TLS clients, or null if TLS is disabled. */
    public @Nullable InetSocketAddress tlsAddress() {
        return listener.tlsAddress();
    }

    /** Returns the bound client address, whose port is never 0. */
    public InetSocketAddress localAddress() {
        return listener.localAddress();
    }

    public SubscriptionManager subscriptions() {
        return subscriptions;
    }

    /** Returns the manager of the {@code XREADGROUP} consumer groups. */
    public StreamGroupManager streamGroups() {
        return streamGroups;
    }

    public RetentionManager retention() {
        return retention;
    }

    public ClientListenerStatus status() {
        return listener.status();
    }

    /**
     * Adopts a connection that another listener accepted. Call this on the connection's event loop.
     *
     * @param codec the handlers that translate between the connection's protocol and RESP
     */
    public void adoptConnection(Channel connection, List<ChannelHandler> codec) {
        listener.adoptConnection(connection, codec);
    }

    /** Waits up to 5 seconds for in-flight commands, then closes all connections. */
    @Override
    public void close() {
        listener.close();
        retention.close();
        streamGroups.close();
        groups.close();
        subscriptions.close();
    }
}
