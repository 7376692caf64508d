package io.sierra.server.cli;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.node.ClusterNode;
import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.admin.AdminListener;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.ReadMode;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.Settings;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.clone.Seed;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.DataDirectory;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a server from its settings: opens the node's storage, joins the cluster if there is one,
 * and starts the network listeners.
 */
final class NodeLauncher implements ServerLauncher {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLauncher.class);

    /**
     * Startup waits for index rebuilds that read at most this many bytes, which takes under a
     * second. For segments up to this size, clients never notice an index lost in a crash.
     */
    private static final long MAX_REBUILD_BYTES_AT_START = 64L << 20;

    /** One connection's in-flight appends may use a quarter of the memory for all connections. */
    private static final int APPENDS_DIVISOR = 4;

    private static final int PAGE_DIVISOR = 16;

    /** Delays the first scrub pass, whose listing of all segments would slow the first commands. */
    private static final Duration SCRUB_DELAY = Duration.ofSeconds(10);

    /** Delay before the scrubber rereads corrupt data; if confirmed, partitions go offline. */
    private static final Duration SCRUB_RECHECK_DELAY = Duration.ofSeconds(10);

    /** The local copy of the ACL users, in the data directory. */
    private static final String USERS_COPY_FILE = "users.acl";

    @Override
    public void prepare() {
        HeapSettingsLimiter.ofThisProcess().limitNettyDirectMemory();
        Thread.ofPlatform().daemon().name("sierra-prepare").start(SierraServer::preloadClasses);
    }

    @Override
    public RunningServer launch(ServerConfig config) {
        Settings settings = config.settings();
        FrontEndOptions frontEnd = frontEndOptions(settings);
        logReducedLimits(settings.limits(), frontEnd);
        TlsEndpoint tls = TlsSetup.of(settings.tls());
        requireAdminAndTlsFree(settings);
        requireAvailable(settings.segment().codec());
        LocalNode node = open(settings);
        node.setReadCacheBytes(
                HeapSettingsLimiter.ofThisProcess()
                        .configure(
                                settings.cache().readBytes(),
                                settings.limits().memoryBytes(),
                                settings.cache().capacityBytes()));
        try {
            node.maintenance().startCompression(settings.segment().codec());
            AccessControlOptions access = accessOptions(settings);
            RetentionOptions retention =
                    RetentionOptions.DEFAULT.withEnabled(settings.erase().isRetentionEnabled());
            RunningNode running =
                    start(
                            settings,
                            node,
                            SierraServer.start(
                                    node,
                                    frontEnd,
                                    access,
                                    tls,
                                    retention,
                                    config.values(),
                                    ConsumerClock.SYSTEM));
            node.maintenance().startScrub(scrubOptions(settings));
            node.maintenance()
                    .startArchive(archiveOptions(settings.archive()), settings.archive().grace());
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

    private static void requireAvailable(SegmentCodec codec) {
        try {
            codec.requireAvailable();
        } catch (IOException e) {
            throw new CommandFailedException("cannot use segment.codec: " + e.getMessage(), e);
        }
    }

    private static RunningNode start(Settings settings, LocalNode node, SierraServer server) {
        try {
            return new RunningNode(
                    settings,
                    node,
                    server,
                    AdminListenerLauncher.open(settings.admin(), node, server));
        } catch (RuntimeException | Error e) {
            server.close();
            throw e;
        }
    }

    private static void logReducedLimits(Settings.Limits configured, FrontEndOptions frontEnd) {
        HeapSettingsLimiter heap = HeapSettingsLimiter.ofThisProcess();
        if (frontEnd.buffers().memoryBytes() < configured.memoryBytes()) {
            LOG.info(
                    "reduced limits.memory_bytes to {} from {} to fit the heap (SIERRA_HEAP) of {}"
                            + " bytes",
                    frontEnd.buffers().memoryBytes(),
                    configured.memoryBytes(),
                    heap.bytes());
        }
        int connections = frontEnd.listener().maxConnections();
        if (connections < configured.maxConnections()) {
            boolean isLimitedByHeap = connections == heap.connections(configured.maxConnections());
            LOG.warn(
                    "accepting only {} connections instead of limits.max_connections = {}: {}",
                    connections,
                    configured.maxConnections(),
                    isLimitedByHeap
                            ? "the heap is too small (increase SIERRA_HEAP)"
                            : "the open file limit is too low (raise ulimit -n)");
        }
    }

    /** Creates a uniform "address in use" error, since each transport words it differently. */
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

    private record RunningNode(
            Settings settings, LocalNode node, SierraServer server, @Nullable AdminListener admin)
            implements RunningServer {
        @Override
        public InetSocketAddress address() {
            return server.localAddress();
        }

        @Override
        public void onRestartNeeded(Runnable restart) {
            node.onLayoutMismatch(this::canAdopt, restart);
            node.onCloneComplete(restart);
        }

        /** Returns true if the cluster's layout matches every explicitly configured setting. */
        private boolean canAdopt(Handshake.Layout layout) {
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
                admin.close(); // first, because it uses the node and the server
            }
            ClusterNode cluster = node.cluster();
            if (cluster != null) {
                cluster.transferLeadership();
            }
            // Order matters: accepted commands are answered first, then made durable.
            server.close();
            node.close();
        }
    }

    private static LocalNode open(Settings settings) {
        WriteBufferMemoryCheck buffers =
                new WriteBufferMemoryCheck(
                        settings.bucket().count(), settings.segment().sizeBytes());
        buffers.requireRoom();
        try {
            if (StoreMetadata.readIfPresent(settings.directory()).isEmpty()) {
                requireFree(settings.network().clientAddress(), clientSetting(settings));
            }
            NodeOptions options = nodeOptions(settings);
            Settings.Cluster cluster = settings.cluster();
            if (cluster != null) {
                options = options.withCluster(clusterOptions(settings, cluster));
                requireClusterPortsFree(cluster);
                if (cluster.nodeIndex() != 0) {
                    try (Device directory = DataDirectory.open(options.directory())) {
                        new Seed(directory).createFromStandby();
                    }
                }
            }
            return LocalNode.open(
                    options,
                    DataDirectory.open(options.directory()),
                    InstantSource.system(),
                    DeadlineOptions.DEFAULT.withEnabled(settings.firesDeadlines()),
                    settings.zone(),
                    new CloneOptions(
                            cluster != null && cluster.clones(),
                            count -> bucketCountProblem(settings, count)));
        } catch (OutOfMemoryError e) {
            throw buffers.explain(e);
        } catch (IOException e) {
            throw new CommandFailedException(
                    "cannot open the data directory "
                            + settings.directory()
                            + ": "
                            + FailurePrinter.reasonOf(e),
                    e);
        }
    }

    /** Returns why this node could not start with the bucket count of a clone's donor, or null. */
    private static @Nullable String bucketCountProblem(Settings settings, int count) {
        int own = settings.bucket().count();
        if (count != own && settings.bucket().isChosen()) {
            return "the node has %d buckets, but this node is configured with bucket.count = %d"
                    .formatted(count, own);
        }
        return count <= own
                        || new WriteBufferMemoryCheck(count, settings.segment().sizeBytes())
                                .leavesMostMemory()
                ? null
                : "the node has %d buckets, which need a larger SIERRA_HEAP on this node"
                        .formatted(count);
    }

    private static void requireClusterPortsFree(Settings.Cluster cluster) {
        HostAndPort address = cluster.address();
        requireFree(address, "network.cluster_address");
        int secondPort = address.port() + ClusterOptions.SECOND_PORT_OFFSET;
        if (cluster.keys() == null && secondPort <= HostAndPort.MAX_PORT) {
            requireFree(
                    new HostAndPort(address.host(), secondPort),
                    "the port of network.cluster_address plus " + (secondPort - address.port()));
        }
    }

    /** Checks that the explicitly configured admin and TLS addresses are free. */
    private static void requireAdminAndTlsFree(Settings settings) {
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
     * Test-binds an address before the store is created, because a failed startup would leave a
     * store with fixed settings behind. Binding fails only if another process listens there. The
     * socket does not listen, so it accepts no clients.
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
        HeapSettingsLimiter heap = HeapSettingsLimiter.ofThisProcess();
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
                withoutWildcard(advertisedAddress(settings), cluster).toString(),
                tls == null ? "" : withoutWildcard(tls.address(), cluster).toString(),
                ServerFacts.productVersion(),
                Duration.ofMillis(cluster.appendTimeoutMillis()));
    }

    /** Returns the client address to advertise, preferring TLS if the plain one is loopback. */
    private static HostAndPort advertisedAddress(Settings settings) {
        HostAndPort plain = settings.network().clientAddress();
        Settings.Tls tls = settings.tls();
        return tls != null
                        && resolve(plain).getAddress().isLoopbackAddress()
                        && !resolve(tls.address()).getAddress().isLoopbackAddress()
                ? tls.address()
                : plain;
    }

    /**
     * Replaces a wildcard host, which is not a connectable address, with the cluster address's
     * host.
     */
    private static HostAndPort withoutWildcard(
            HostAndPort clientAddress, Settings.Cluster cluster) {
        return resolve(clientAddress).getAddress().isAnyLocalAddress()
                ? new HostAndPort(cluster.address().host(), clientAddress.port())
                : clientAddress;
    }

    static AccessControlOptions accessOptions(Settings settings) {
        Settings.Access access = settings.access();
        return new AccessControlOptions(
                access.password(),
                access.usersFile(),
                settings.directory().resolve(USERS_COPY_FILE),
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
                SCRUB_RECHECK_DELAY);
    }

    static FrontEndOptions frontEndOptions(Settings settings) {
        Settings.Cluster cluster = settings.cluster();
        Settings.Limits limits = settings.limits();
        long memoryBytes = HeapSettingsLimiter.ofThisProcess().clientBytes(limits.memoryBytes());
        return new FrontEndOptions(
                /* peerId= */ UUID.randomUUID().toString(),
                new FrontEndOptions.Listener(
                        resolve(settings.network().clientAddress()),
                        settings.threads().eventLoops(),
                        maxConnections(settings),
                        settings.network().keepaliveSeconds()),
                new FrontEndOptions.RequestRules(
                        settings.network().defaultProtocol(),
                        settings.append().strictVersioning(),
                        limits.requests(),
                        settings.stream().idsLikeOptions(),
                        cluster != null && cluster.reads() == ReadMode.LOCAL),
                new FrontEndOptions.BufferLimits(
                        limits.commandsInFlight(),
                        Math.min(limits.bytesInFlight(), memoryBytes / APPENDS_DIVISOR),
                        Math.toIntExact(limits.outputBufferBytes()),
                        memoryBytes),
                new FrontEndOptions.ReadLimits(
                        settings.threads().read(),
                        settings.threads().subscribe(),
                        FrontEndOptions.ReadLimits.DEFAULT_QUEUE_LENGTH,
                        (int) Math.min(limits.pageBytes(), memoryBytes / PAGE_DIVISOR),
                        limits.maxBlockMillis()),
                settings.slowLog(),
                new FrontEndOptions.GroupLimits(
                        settings.group().memberTimeoutMillis(), settings.stream().maxDeliveries()));
    }

    /** Returns the configured limit, reduced to fit the heap and the open file limit. */
    private static int maxConnections(Settings settings) {
        int nodeCount = settings.cluster() == null ? 0 : settings.cluster().nodeCount();
        return OpenFileLimit.ofThisProcess()
                .connections(
                        HeapSettingsLimiter.ofThisProcess()
                                .connections(settings.limits().maxConnections()),
                        settings.bucket().count(),
                        settings.threads().eventLoops(),
                        OpenFileLimit.reservedFiles(settings.threads().read(), nodeCount));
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
