package io.sierra.server.cli;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.ScrubOptions;
import io.sierra.cluster.internal.CloneOptions;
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
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.deadline.internal.DeadlineOptions;
import io.sierra.storage.io.FileDevice;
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

/** Starts the real server: opens the node and starts its network listeners. */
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
        HeapBudget.ofThisProcess().limitNettyDirectMemory();
        Thread.ofPlatform().daemon().name("sierra-prepare").start(SierraServer::prepare);
    }

    @Override
    public RunningServer launch(ServerConfig config) {
        Settings settings = config.settings();
        FrontEndOptions frontEnd = frontEndOptions(settings);
        logReducedLimits(settings.limits(), frontEnd);
        TlsEntrance tls = TlsSetup.of(settings.tls());
        requireAdminAndTlsFree(settings);
        requireAvailable(config.codec());
        LocalNode node = open(config);
        node.setReadCacheBytes(
                HeapBudget.ofThisProcess()
                        .configure(
                                config.readCacheBytes(),
                                settings.limits().memoryBytes(),
                                settings.cache().capacityBytes()));
        try {
            node.startCompression(config.codec());
            AccessOptions access = accessOptions(settings);
            RetentionOptions retention =
                    RetentionOptions.DEFAULT.withEnabled(settings.erase().isRetentionEnabled());
            RunningNode running =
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
        HeapBudget heap = HeapBudget.ofThisProcess();
        if (frontEnd.memoryBytes() < configured.memoryBytes()) {
            LOG.info(
                    "reduced limits.memory_bytes to {} from {} to fit the heap (SIERRA_HEAP) of {}"
                            + " bytes",
                    frontEnd.memoryBytes(),
                    configured.memoryBytes(),
                    heap.bytes());
        }
        int connections = frontEnd.maxConnections();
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
            node.onOtherLayout(this::canAdopt, restart);
            node.onCloneComplete(restart);
        }

        /** Returns true if the cluster's layout matches every explicitly configured setting. */
        private boolean canAdopt(Hello.Layout layout) {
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
            node.transferLeadership();
            // Order matters: accepted commands are answered first, then made durable.
            server.close();
            node.close();
        }
    }

    private static LocalNode open(ServerConfig config) {
        Settings settings = config.settings();
        WriteBufferCheck buffers =
                new WriteBufferCheck(settings.bucket().count(), settings.segment().sizeBytes());
        buffers.requireRoom();
        try {
            if (EventStore.meta(settings.directory()).isEmpty()) {
                requireFree(settings.network().clientAddress(), clientSetting(settings));
            }
            NodeOptions options = nodeOptions(settings);
            Settings.Cluster cluster = settings.cluster();
            if (cluster != null) {
                options =
                        options.withCluster(
                                clusterOptions(settings, cluster, config.moveBytesPerSecond()));
                requireClusterPortsFree(cluster);
            }
            return LocalNode.open(
                    options,
                    FileDevice.open(options.directory()),
                    InstantSource.system(),
                    DeadlineOptions.DEFAULT.withEnabled(config.firesDeadlines()),
                    config.zone(),
                    new CloneOptions(config.clones(), count -> bucketCountProblem(config, count)));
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
    private static @Nullable String bucketCountProblem(ServerConfig config, int count) {
        int own = config.settings().bucket().count();
        if (count != own && config.isBucketCountChosen()) {
            return "the node has %d buckets, but this node is configured with bucket.count = %d"
                    .formatted(count, own);
        }
        return count <= own
                        || new WriteBufferCheck(count, config.settings().segment().sizeBytes())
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
        HeapBudget heap = HeapBudget.ofThisProcess();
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

    static ClusterOptions clusterOptions(
            Settings settings, Settings.Cluster cluster, long moveBytesPerSecond) {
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
                moveBytesPerSecond,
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

    static AccessOptions accessOptions(Settings settings) {
        Settings.Access access = settings.access();
        return new AccessOptions(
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
        Settings.Limits limits = settings.limits();
        long memoryBytes = HeapBudget.ofThisProcess().clientBytes(limits.memoryBytes());
        return FrontEndOptions.of(
                /* peerId= */ UUID.randomUUID().toString(),
                new FrontEndOptions.Listener(
                        resolve(settings.network().clientAddress()),
                        settings.threads().eventLoops(),
                        maxConnections(settings),
                        settings.network().keepaliveSeconds()),
                requestRules(settings),
                new FrontEndOptions.BufferLimits(
                        limits.commandsInFlight(),
                        Math.min(limits.bytesInFlight(), memoryBytes / APPENDS_DIVISOR),
                        Math.toIntExact(limits.outputBufferBytes()),
                        memoryBytes),
                new FrontEndOptions.ReadLimits(
                        settings.threads().read(),
                        (int) Math.min(limits.pageBytes(), memoryBytes / PAGE_DIVISOR),
                        limits.maxBlockMillis()),
                new FrontEndOptions.SlowLogLimits(
                        settings.slowLog().slowerThanMicros(), settings.slowLog().maxLength()),
                new FrontEndOptions.GroupLimits(
                        settings.group().memberTimeoutMillis(), settings.stream().maxDeliveries()));
    }

    /** Returns the configured limit, reduced to fit the heap and the open file limit. */
    private static int maxConnections(Settings settings) {
        int nodeCount = settings.cluster() == null ? 0 : settings.cluster().nodeCount();
        return OpenFileLimit.ofThisProcess()
                .connections(
                        HeapBudget.ofThisProcess().connections(settings.limits().maxConnections()),
                        settings.bucket().count(),
                        settings.threads().eventLoops(),
                        OpenFileLimit.reservedFiles(settings.threads().read(), nodeCount));
    }

    private static FrontEndOptions.RequestRules requestRules(Settings settings) {
        Settings.Limits limits = settings.limits();
        return new FrontEndOptions.RequestRules(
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
                settings.stream().idsLikeOptions());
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
