package io.sierra.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.sierra.cluster.Node;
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

/** A running server: a node and its front end, which serves clients. */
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
     * Prepares what a start needs later anyway and what needs no settings, so that another thread
     * can do it meanwhile. A start is mostly class loading.
     */
    public static void prepare() {
        CommandTable.load();
        ClientListener.prepare();
    }

    /**
     * Starts to serve clients from {@code node}, which the caller closes after the server.
     *
     * @throws IOException if the address cannot be bound; its message says which and why
     */
    public static SierraServer start(Node node, FrontEndOptions options) throws IOException {
        return start(node, options, AccessOptions.OPEN, /* tls= */ null);
    }

    /**
     * Starts a server for the clients that {@code access} lets in.
     *
     * @param tls entrance by TLS, beside the plain one or alone; null: no TLS
     * @throws IOException also if the users cannot be read
     */
    public static SierraServer start(
            Node node, FrontEndOptions options, AccessOptions access, @Nullable TlsEntrance tls)
            throws IOException {
        return start(node, options, access, tls, RetentionOptions.DEFAULT);
    }

    /** The same with other settings of the work for rules. */
    public static SierraServer start(
            Node node,
            FrontEndOptions options,
            AccessOptions access,
            @Nullable TlsEntrance tls,
            RetentionOptions retention)
            throws IOException {
        return start(node, options, access, tls, retention, SettingValues.NONE);
    }

    /** The same with the settings that {@code CONFIG GET} returns. Not public API. */
    public static SierraServer start(
            Node node,
            FrontEndOptions options,
            AccessOptions access,
            @Nullable TlsEntrance tls,
            RetentionOptions retention,
            SettingValues settings)
            throws IOException {
        CommandTable table = CommandTable.load();
        ServerMetrics metrics = new ServerMetrics(table.names(), options.eventLoops());
        AtomicInteger port = new AtomicInteger();
        ServerFacts facts =
                ServerFacts.ofStart(port::get, options.maxConnections(), IoModel.best().name());
        InfoReport info = new InfoReport(facts, metrics, node);
        Groups groups = new Groups(node, Duration.ofMillis(options.memberTimeoutMillis()));

        Commands commands =
                new Commands(
                        table, options, node::keyRule, facts, info, groups, retention, settings);
        ClientListener listener =
                ClientListener.start(
                        node, options, Access.open(node, access, table), metrics, commands, tls);
        port.set(listener.localAddress().getPort());
        // The first INFO would hold an event loop up for a fifth of a second.
        Thread.ofPlatform().daemon().name("sierra-warm-up").start(info::warmUp);
        commands.retention().start();
        return new SierraServer(listener, groups, commands.streamGroups(), commands.retention());
    }

    /** Address for clients by TLS; null if there is none. */
    public @Nullable InetSocketAddress tlsAddress() {
        return listener.tlsAddress();
    }

    /** Address for clients; its port is never 0. */
    public InetSocketAddress localAddress() {
        return listener.localAddress();
    }

    /** The groups of workers on streams. */
    public StreamGroups streamGroups() {
        return streamGroups;
    }

    public FrontEndStatus status() {
        return listener.status();
    }

    /**
     * Serves a client whose connection came in elsewhere. Called by the connection's event loop.
     *
     * @param codec between its bytes and those of the clients' protocol
     */
    public void takeOver(Channel connection, List<ChannelHandler> codec) {
        listener.takeOver(connection, codec);
    }

    /** Answers what has been accepted, for at most 5 seconds, and closes the connections. */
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
