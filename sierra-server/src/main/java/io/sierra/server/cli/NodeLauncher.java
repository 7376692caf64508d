package io.sierra.server.cli;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.ScrubOptions;
import io.sierra.cluster.membership.Hello;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessOptions;
import io.sierra.server.admin.AdminListener;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.Settings;
import io.sierra.server.config.internal.ServerConfig;
import io.sierra.server.connection.DefaultProtocol;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.TlsEntrance;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.resp.RespLimits;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a node and its front end. */
final class NodeLauncher implements ServerLauncher {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLauncher.class);

    /**
     * Most bytes to read for rebuilding indexes before a start is complete: less than a second.
     * With segments up to this size clients never notice that a kill came before an index was
     * written.
     */
    private static final long MAX_REBUILD_BYTES_AT_START = 64L << 20;

    /** Divisor of the memory for all connections: the part for one connection's appends. */
    private static final int APPENDS_PART = 4;

    private static final int PAGE_PART = 16;

    /** Delay of the first pass: its list of all segments would hold up the first commands. */
    private static final Duration SCRUB_DELAY = Duration.ofSeconds(10);

    /** Delay before damage is confirmed, which takes partitions out of service until a repair. */
    private static final Duration SCRUB_DOUBT = Duration.ofSeconds(10);

    /** File name, beside the store. */
    private static final String COPY_OF_USERS = "users.acl";

    @Override
    public void prepare() {
        HeapLimit.ofThisProcess().leaveDirectMemory();
        Thread.ofPlatform().daemon().name("sierra-prepare").start(SierraServer::prepare);
    }

    @Override
    public RunningServer launch(ServerConfig config) {
        Settings settings = config.settings();
        FrontEndOptions frontEnd = frontEndOptions(settings);
        tellOfLimits(settings.limits(), frontEnd);
        TlsEntrance tls = TlsSetup.of(settings.tls());
        requireOthersFree(settings);
        LocalNode node = open(settings);
        try {
            AccessOptions access = accessOptions(settings);
            RetentionOptions retention =
                    RetentionOptions.DEFAULT.withEnabled(settings.erase().isRetentionEnabled());
            Running running =
                    start(
                            settings,
                            node,
                            SierraServer.start(
                                    node, frontEnd, access, tls, retention, config.values()));
            node.startScrub(scrubOptions(settings));
            node.startArchive(archiveOptions(settings.archive()), config.archiveGrace());
            return running;
        } catch (IOException e) {
            node.close();
            throw cannotListen(
                    settings.network().clientAddress(),
                    clientSetting(settings),
                    String.valueOf(e.getMessage()),
                    e);
        } catch (RuntimeException | Error e) {
            node.close();
            throw e;
        }
    }

    private static Running start(Settings settings, LocalNode node, SierraServer server) {
        try {
            return new Running(
                    settings, node, server, AdminPort.open(settings.admin(), node, server));
        } catch (RuntimeException | Error e) {
            server.close();
            throw e;
        }
    }

    private static void tellOfLimits(Settings.Limits wanted, FrontEndOptions frontEnd) {
        HeapLimit heap = HeapLimit.ofThisProcess();
        if (frontEnd.memoryBytes() < wanted.memoryBytes()) {
            LOG.info(
                    "reduced limits.memory_bytes to {} from {} to fit the heap (SIERRA_HEAP) of {}"
                            + " bytes",
                    frontEnd.memoryBytes(),
                    wanted.memoryBytes(),
                    heap.bytes());
        }
        int connections = frontEnd.maxConnections();
        if (connections < wanted.maxConnections()) {
            boolean isForHeap = connections == heap.connections(wanted.maxConnections());
            LOG.warn(
                    "accepting only {} connections instead of limits.max_connections = {}: {}",
                    connections,
                    wanted.maxConnections(),
                    isForHeap
                            ? "the heap is too small (increase SIERRA_HEAP)"
                            : "the open file limit is too low (raise ulimit -n)");
        }
    }

    /** Names address and setting: transports describe this failure in different words. */
    static CommandFailedException cannotListen(
            HostAndPort address, String setting, String reason, IOException cause) {
        return new CommandFailedException(
                reason.toLowerCase(Locale.ROOT).contains("already in use")
                        ? "cannot listen on %s: the address is already in use (%s)"
                                .formatted(address, setting)
                        : reason,
                cause);
    }

    private static String clientSetting(Settings settings) {
        Settings.Tls tls = settings.tls();
        return tls != null && tls.isOnly() ? "network.tls_address" : "network.client_address";
    }

    private record Running(
            Settings settings, LocalNode node, SierraServer server, @Nullable AdminListener admin)
            implements RunningServer {
        @Override
        public InetSocketAddress address() {
            return server.localAddress();
        }

        @Override
        public void onRestartNeeded(Runnable restart) {
            node.onOtherLayout(this::mayHave, restart);
        }

        /** Whether this layout agrees with all that the user has chosen. */
        private boolean mayHave(Hello.Layout layout) {
            Settings.Partition partition = settings.partition();
            Settings.Segment segment = settings.segment();
            boolean fits =
                    (!partition.isChosen() || partition.count() == layout.partitionCount())
                            && (!segment.isChosen()
                                    || segment.sizeBytes() == layout.segmentSizeBytes());
            if (fits) {
                LOG.info(
                        "this empty node adopts the cluster's settings partition.count = {} and"
                                + " segment.size_bytes = {}",
                        layout.partitionCount(),
                        layout.segmentSizeBytes());
            }
            return fits;
        }

        @Override
        public void close() {
            if (admin != null) {
                admin.close(); // uses both of the others
            }
            node.transferLeadership();
            // Order matters: accepted commands are answered first, then made durable.
            server.close();
            node.close();
        }
    }

    private static LocalNode open(Settings settings) {
        try {
            if (EventStore.meta(settings.directory()).isEmpty()) {
                requireFree(settings.network().clientAddress(), clientSetting(settings));
            }
            NodeOptions options = nodeOptions(settings);
            Settings.Cluster cluster = settings.cluster();
            return cluster == null
                    ? LocalNode.open(options)
                    : openWithOthers(
                            options.withCluster(clusterOptions(settings, cluster)), cluster);
        } catch (IOException e) {
            throw new CommandFailedException(
                    "cannot open the data directory "
                            + settings.directory()
                            + ": "
                            + Failures.reasonOf(e),
                    e);
        }
    }

    private static LocalNode openWithOthers(NodeOptions options, Settings.Cluster cluster)
            throws IOException {
        HostAndPort address = cluster.address();
        requireFree(address, "network.cluster_address");
        int second = address.port() + ClusterOptions.SECOND_PORT_OFFSET;
        if (cluster.keys() == null && second <= HostAndPort.MAX_PORT) {
            requireFree(
                    new HostAndPort(address.host(), second),
                    "the port of network.cluster_address plus " + (second - address.port()));
        }
        return LocalNode.open(options);
    }

    /** Checks the other addresses that the user has chosen, besides that of the clients. */
    private static void requireOthersFree(Settings settings) {
        HostAndPort admin = settings.admin().address();
        if (admin != null && settings.admin().isChosen()) {
            requireFree(admin, "network.admin_address");
        }
        Settings.Tls tls = settings.tls();
        if (tls != null && !tls.isOnly()) {
            requireFree(tls.address(), "network.tls_address");
        }
    }

    /**
     * Tries an address before a store is created, as a failed start would leave its settings fixed.
     * Binding fails only if somebody listens there; without listening nobody accepts clients.
     */
    private static void requireFree(HostAndPort address, String setting) {
        try (SocketChannel socket = SocketChannel.open()) {
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(resolve(address));
        } catch (IOException e) {
            throw cannotListen(
                    address,
                    setting,
                    "cannot listen on %s: %s (%s)".formatted(address, e.getMessage(), setting),
                    e);
        }
    }

    static NodeOptions nodeOptions(Settings settings) {
        HeapLimit heap = HeapLimit.ofThisProcess();
        StoreOptions store =
                StoreOptions.defaults()
                        .withPartitioning(settings.partition().count(), settings.bucket().count())
                        .withSegmentSizeBytes(settings.segment().sizeBytes())
                        .withCacheBytes(heap.cacheBytes(settings.cache().capacityBytes()))
                        .withIndexBytes(heap.indexBytes())
                        .withMaxMappings(settings.cache().mappedFiles())
                        .withMaxRebuildBytesAtOpen(MAX_REBUILD_BYTES_AT_START)
                        .withEraseDelayMillis(settings.erase().delayMillis());
        return new NodeOptions(
                settings.directory(),
                store,
                settings.sync().policy(),
                Duration.ofMillis(settings.sync().intervalMillis()),
                settings.threads().write(),
                settings.threads().subscribe(),
                /* cluster= */ null);
    }

    static ClusterOptions clusterOptions(Settings settings, Settings.Cluster cluster) {
        Path keys = cluster.keys();
        if (keys != null && !Files.isReadable(keys)) {
            throw new CommandFailedException(
                    "cannot read the cluster keys in %1$s: create the file once with `sierradb cluster keys %1$s` and copy it to all nodes"
                            .formatted(keys));
        }
        Settings.Tls tls = settings.tls();
        return new ClusterOptions(
                cluster.nodeIndex(),
                cluster.nodeCount(),
                cluster.replicationFactor(),
                resolve(cluster.address()),
                cluster.peers().stream().map(HostAndPort::toString).toList(),
                cluster.multicast(),
                keys,
                cluster.moveBytesPerSecond(),
                reachable(addressForOthers(settings), cluster).toString(),
                tls == null ? "" : reachable(tls.address(), cluster).toString(),
                ServerFacts.productVersion(),
                Duration.ofMillis(cluster.appendTimeoutMillis()));
    }

    /** The clients' address for other machines: that of TLS if there is no other way for them. */
    private static HostAndPort addressForOthers(Settings settings) {
        HostAndPort plain = settings.network().clientAddress();
        Settings.Tls tls = settings.tls();
        return tls != null
                        && resolve(plain).getAddress().isLoopbackAddress()
                        && !resolve(tls.address()).getAddress().isLoopbackAddress()
                ? tls.address()
                : plain;
    }

    /** Replaces a wildcard, which leads nowhere, by the host that the other nodes use. */
    private static HostAndPort reachable(HostAndPort clientAddress, Settings.Cluster cluster) {
        return resolve(clientAddress).getAddress().isAnyLocalAddress()
                ? new HostAndPort(cluster.address().host(), clientAddress.port())
                : clientAddress;
    }

    static AccessOptions accessOptions(Settings settings) {
        Settings.Access access = settings.access();
        return new AccessOptions(
                access.password(),
                access.usersFile(),
                settings.directory().resolve(COPY_OF_USERS),
                access.isProtected());
    }

    private static ArchiveOptions archiveOptions(Settings.Archive archive) {
        Path directory = archive.directory();
        return directory == null
                ? ArchiveOptions.OFF
                : new ArchiveOptions(directory.toString(), Duration.ofDays(archive.afterDays()));
    }

    private static ScrubOptions scrubOptions(Settings settings) {
        return new ScrubOptions(
                SCRUB_DELAY,
                settings.scrub().bytesPerSecond(),
                Duration.ofHours(settings.scrub().intervalHours()),
                SCRUB_DOUBT);
    }

    static FrontEndOptions frontEndOptions(Settings settings) {
        Settings.Limits limits = settings.limits();
        HeapLimit heap = HeapLimit.ofThisProcess();
        long memoryBytes = heap.clientBytes(limits.memoryBytes());
        int outputBytes = Math.toIntExact(limits.outputBufferBytes());
        FrontEndOptions defaults =
                FrontEndOptions.defaultsAt(resolve(settings.network().clientAddress()));
        return new FrontEndOptions(
                defaults.clientAddress(),
                settings.threads().eventLoops(),
                switch (settings.network().defaultProtocol()) {
                    case AUTO -> DefaultProtocol.AUTO;
                    case RESP2 -> DefaultProtocol.RESP2;
                    case RESP3 -> DefaultProtocol.RESP3;
                },
                settings.append().strictVersioning(),
                new RespLimits(
                        Math.toIntExact(limits.maxBulkBytes()),
                        limits.maxRequestBytes(),
                        limits.maxArrayLength(),
                        limits.maxNesting(),
                        Math.toIntExact(limits.maxInlineBytes())),
                OpenFileLimit.ofThisProcess()
                        .connections(
                                heap.connections(limits.maxConnections()),
                                settings.bucket().count(),
                                settings.threads().eventLoops()),
                limits.commandsInFlight(),
                Math.min(limits.bytesInFlight(), memoryBytes / APPENDS_PART),
                outputBytes,
                outputBytes / 4,
                memoryBytes,
                settings.threads().read(),
                defaults.readerQueueLength(),
                (int) Math.min(limits.pageBytes(), memoryBytes / PAGE_PART),
                limits.maxBlockMillis(),
                UUID.randomUUID().toString(),
                settings.stream().idsLikeOptions(),
                settings.network().keepaliveSeconds(),
                settings.slowLog().slowerThanMicros(),
                settings.slowLog().maxLength(),
                settings.group().memberTimeoutMillis(),
                settings.stream().maxDeliveries());
    }

    static InetSocketAddress resolve(HostAndPort address) {
        InetSocketAddress resolved = new InetSocketAddress(address.host(), address.port());
        if (resolved.isUnresolved()) {
            throw new CommandFailedException(
                    "cannot listen on " + address + ": unknown host " + address.host(),
                    new UnknownHostException(address.host()));
        }
        return resolved;
    }
}
