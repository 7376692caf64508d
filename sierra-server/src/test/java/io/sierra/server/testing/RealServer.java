package io.sierra.server.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.SierraServer;
import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.retention.RetentionManager;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A server on a free port with a real store. A temporary store is deleted on close. */
public final class RealServer implements ServerUnderTest {
    private static final int LONG_SEGMENT_BYTES = 64 << 20;

    /** Has only two buckets, because opening them is most of the cost of a short test. */
    private static final StoreOptions SMALL_STORE =
            StoreOptions.defaults().withPartitioning(32, 2).withSegmentSizeBytes(1 << 20);

    private final Path directory;
    private final boolean keepsDirectory;
    private final LocalNode node;
    private final SierraServer server;

    /** Starts a server with default settings and a small store. */
    public RealServer() throws IOException {
        this(_ -> {});
    }

    public RealServer(Consumer<TestServer.Settings> change) throws IOException {
        this(Files.createTempDirectory("sierra-real-server"), false, SMALL_STORE, change);
    }

    private RealServer(
            Path directory,
            boolean keepsDirectory,
            long segmentBytes,
            Consumer<TestServer.Settings> change)
            throws IOException {
        this(
                directory,
                keepsDirectory,
                StoreOptions.defaults().withSegmentSizeBytes(segmentBytes),
                change);
    }

    private RealServer(
            Path directory,
            boolean keepsDirectory,
            StoreOptions store,
            Consumer<TestServer.Settings> change)
            throws IOException {
        TestServer.Settings settings = new TestServer.Settings();
        change.accept(settings);
        this.directory = directory;
        this.keepsDirectory = keepsDirectory;
        node =
                LocalNode.open(
                        NodeOptions.in(directory).withStore(store),
                        settings.device.apply(FileDevice.open(directory)),
                        settings.clock,
                        settings.deadlines,
                        /* zone= */ "",
                        CloneOptions.OFF);
        server = serve(node, settings);
    }

    /** Starts a server for a node, and closes the node if that fails. */
    public static SierraServer serve(Node node, TestServer.Settings settings) throws IOException {
        try {
            return SierraServer.start(
                    node,
                    settings.toOptions(),
                    settings.access,
                    /* tls= */ null,
                    settings.retention,
                    ConfigGetValues.NONE,
                    settings.consumerClock);
        } catch (IOException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    public static RealServer withLongSegments() throws IOException {
        return withLongSegments(s -> s.maxConnections = 1000);
    }

    /**
     * For bursts of many megabytes, which would roll small segments faster than they are indexed.
     */
    public static RealServer withLongSegments(Consumer<TestServer.Settings> change)
            throws IOException {
        return new RealServer(
                Files.createTempDirectory("sierra-real-server"), false, LONG_SEGMENT_BYTES, change);
    }

    /** Uses the smallest segments, which roll over often, and allows many connections. */
    public static RealServer withSmallSegments() throws IOException {
        return new RealServer(
                Files.createTempDirectory("sierra-real-server"),
                false,
                StoreOptions.MIN_SEGMENT_BYTES,
                s -> s.maxConnections = 1000);
    }

    /** Uses the smallest segments, in a directory that is kept on close. */
    public static RealServer withSmallSegmentsIn(Path directory) throws IOException {
        return new RealServer(directory, true, StoreOptions.MIN_SEGMENT_BYTES, _ -> {});
    }

    /** Uses the given store options, in a directory that is kept on close. */
    public static RealServer with(StoreOptions store, Path directory) throws IOException {
        return new RealServer(directory, true, store, _ -> {});
    }

    public static RealServer with(
            StoreOptions store, Path directory, Consumer<TestServer.Settings> change)
            throws IOException {
        return new RealServer(directory, true, store, change);
    }

    /** Appends directly to the store, bypassing validation as an older server version would. */
    public void appendUnchecked(String stream, PartitionKey key, String name, String payload) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        name.getBytes(UTF_8),
                        /* id= */ null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload.getBytes(UTF_8),
                        /* metadata= */ new byte[0]);
        assertThat(BlockingAppend.append(node, new Command.Append(key, event)))
                .isInstanceOf(AppendResult.Appended.class);
    }

    public StreamGroupManager streamGroups() {
        return server.streamGroups();
    }

    public RetentionManager retention() {
        return server.retention();
    }

    public LocalNode node() {
        return node;
    }

    public SubscriptionManager subscriptions() {
        return server.subscriptions();
    }

    /** Closes the server, but leaves the node running. */
    public void shutDown() {
        server.close();
    }

    @Override
    public InetSocketAddress address() {
        return server.localAddress();
    }

    @Override
    public void close() throws IOException {
        server.close();
        node.close();
        if (keepsDirectory) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).forEach(RealServer::delete);
        }
    }

    private static void delete(Path file) {
        try {
            Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
