package io.sierra.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.sierra.cluster.Node;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.access.Access;
import io.sierra.server.access.AccessOptions;
import io.sierra.server.commands.Commands;
import io.sierra.server.config.internal.SettingValues;
import io.sierra.server.connection.ClientListener;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.FrontEndStatus;
import io.sierra.server.connection.IoModel;
import io.sierra.server.connection.TlsEntrance;
import io.sierra.server.groups.Groups;
import io.sierra.server.info.InfoReport;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.internal.ConsumerClock;
import io.sierra.server.internal.StateBudget;
import io.sierra.server.retention.Retention;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.streams.StreamGroups;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A running server: the front end that serves a node's data to RESP clients. */
public final class SierraServer implements AutoCloseable {
    private final ClientListener listener;
    private final Groups groups;
    private final StreamGroups streamGroups;
    private final Retention retention;

    private SierraServer(
            ClientListener listener,
            Groups groups,
            StreamGroups streamGroups,
            Retention retention) {
        this.retention = retention;
        this.streamGroups = streamGroups;
        this.listener = listener;
        this.groups = groups;
    }

    /**
     * Preloads the classes and resources that need no settings. Startup time is mostly class
     * loading, so call this on another thread while the node opens.
     */
    public static void prepare() {
        CommandTable.load();
        ClientListener.prepare();
    }

    /**
     * Starts serving clients from {@code node}. The caller closes the node after the server.
     *
     * @throws IOException if the address cannot be bound
     */
    public static SierraServer start(Node node, FrontEndOptions options) throws IOException {
        return start(node, options, AccessOptions.OPEN, /* tls= */ null);
    }

    /** Starts a server with access control, and with TLS unless {@code tls} is null. */
    public static SierraServer start(
            Node node, FrontEndOptions options, AccessOptions access, @Nullable TlsEntrance tls)
            throws IOException {
        return start(node, options, access, tls, RetentionOptions.DEFAULT);
    }

    /** Starts a server with access control and the given retention options. */
    public static SierraServer start(
            Node node,
            FrontEndOptions options,
            AccessOptions access,
            @Nullable TlsEntrance tls,
            RetentionOptions retention)
            throws IOException {
        return start(node, options, access, tls, retention, SettingValues.NONE);
    }

    /** Starts a server whose {@code CONFIG GET} returns {@code settings}. */
    @Internal
    public static SierraServer start(
            Node node,
            FrontEndOptions options,
            AccessOptions access,
            @Nullable TlsEntrance tls,
            RetentionOptions retention,
            SettingValues settings)
            throws IOException {
        return start(node, options, access, tls, retention, settings, ConsumerClock.SYSTEM);
    }

    /** Starts a server whose consumer groups and retention tasks follow {@code clock}. */
    @Internal
    public static SierraServer start(
            Node node,
            FrontEndOptions options,
            AccessOptions access,
            @Nullable TlsEntrance tls,
            RetentionOptions retention,
            SettingValues settings,
            ConsumerClock clock)
            throws IOException {
        CommandTable table = CommandTable.load();
        StateBudget stateBudget = new StateBudget(options.memoryBytes());
        ServerMetrics metrics = new ServerMetrics(table.names(), options.eventLoops(), stateBudget);
        AtomicInteger port = new AtomicInteger();
        ServerFacts facts =
                ServerFacts.ofStart(port::get, options.maxConnections(), IoModel.best().name());
        InfoReport info = new InfoReport(facts, metrics, node);
        Groups groups =
                new Groups(
                        node, Duration.ofMillis(options.memberTimeoutMillis()), stateBudget, clock);

        groups.start();
        Commands commands =
                new Commands(
                        table,
                        options,
                        node::keyRule,
                        facts,
                        info,
                        groups,
                        retention,
                        settings,
                        stateBudget);
        ClientListener listener =
                ClientListener.start(
                        node,
                        options,
                        Access.open(node, access, table, stateBudget),
                        metrics,
                        commands,
                        tls);
        port.set(listener.localAddress().getPort());
        // Without a warm-up, the first INFO would block an event loop for about 200 ms.
        Thread.ofPlatform().daemon().name("sierra-warm-up").start(info::warmUp);
        commands.retention().start();
        return new SierraServer(listener, groups, commands.streamGroups(), commands.retention());
    }

    /** Returns the address for TLS clients, or null if TLS is disabled. */
    public @Nullable InetSocketAddress tlsAddress() {
        return listener.tlsAddress();
    }

    /** Returns the bound client address, whose port is never 0. */
    public InetSocketAddress localAddress() {
        return listener.localAddress();
    }

    /** Returns the manager of the {@code XREADGROUP} consumer groups. */
    public StreamGroups streamGroups() {
        return streamGroups;
    }

    @Internal
    public Retention retention() {
        return retention;
    }

    public FrontEndStatus status() {
        return listener.status();
    }

    /**
     * Adopts a connection that another listener accepted. Call this on the connection's event loop.
     *
     * @param codec the handlers that translate between the connection's protocol and RESP
     */
    public void takeOver(Channel connection, List<ChannelHandler> codec) {
        listener.takeOver(connection, codec);
    }

    /** Waits up to 5 seconds for in-flight commands, then closes all connections. */
    @Override
    public void close() {
        listener.close();
        retention.close();
        streamGroups.close();
        groups.close();
    }

    /**
     * @deprecated Exists for the deprecated {@code start} methods of {@link ClientListener}. Use
     *     the methods of this class.
     */
    @Deprecated
    public ClientListener listener() {
        return listener;
    }
}
