package io.sierra.server.testing;

import io.sierra.cluster.Node;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.config.DefaultRespVersion;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.resp.RespLimits;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A server on a free port, backed by a {@link FakeNode}. */
public final class TestServer implements ServerUnderTest {
    public final FakeNode node = new FakeNode();

    private final SierraServer server;

    public TestServer() throws IOException {
        this(_ -> {});
    }

    public TestServer(Consumer<Settings> change) throws IOException {
        Settings settings = new Settings();
        change.accept(settings);
        server = startOn(node, settings.toOptions(), settings.access, /* tls= */ null);
    }

    /** Starts a server on any node, with TLS unless {@code tls} is null. */
    public static SierraServer startOn(
            Node node,
            FrontEndOptions options,
            AccessControlOptions access,
            @Nullable TlsEndpoint tls)
            throws IOException {
        return SierraServer.start(
                node,
                options,
                access,
                tls,
                RetentionOptions.DEFAULT,
                ConfigGetValues.NONE,
                ConsumerClock.SYSTEM);
    }

    @Override
    public InetSocketAddress address() {
        return server.localAddress();
    }

    public SubscriptionManager subscriptions() {
        return server.subscriptions();
    }

    /** Closes the server, but leaves the node running. */
    public void shutDown() {
        server.close();
    }

    @Override
    public void close() {
        // The server stores its consumer groups when it closes, so the node must still answer.
        node.appendGate.open();
        node.readGate.open();
        server.close();
        node.close();
    }

    public static final class Settings {
        public InetSocketAddress address =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

        public int eventLoops = 2;

        public DefaultRespVersion protocol = DefaultRespVersion.AUTO;

        /** True if appends must have an EXPECTED_VERSION. */
        public boolean strict;

        public boolean readsLocally;

        public RespLimits limits = RespLimits.DEFAULT;

        public int maxConnections = 100;

        /** Retention options with a short interval, so that policies apply within milliseconds. */
        public RetentionOptions retention =
                new RetentionOptions(/* isEnabled= */ false, Duration.ofMillis(20));

        /** Clock of a real server's consumer groups. */
        public ConsumerClock consumerClock = ConsumerClock.SYSTEM;

        /** Clock of a real node's store. */
        public ShiftedClock clock = new ShiftedClock();

        public UnaryOperator<Device> device = UnaryOperator.identity();

        public DeadlineOptions deadlines = DeadlineOptions.DEFAULT;

        public int maxInFlight = 4096;

        public int readerThreads = 2;
        public int readerQueueLength = 8192;

        /** Maximum size of a page with more than one event. */
        public int pageBytes = 1 << 20;

        public int maxBlockMillis = 60_000;

        public long memoryBytes = 256L << 20;

        /** Inactivity after which a group member loses its partitions. */
        public int memberTimeoutMillis = 45_000;

        /** Number of deliveries after which an entry is parked. */
        public int maxDeliveries;

        public AccessControlOptions access = AccessControlOptions.OPEN;

        public FrontEndOptions toOptions() {
            FrontEndOptions defaults = FrontEndOptions.defaultsAt(address);
            return new FrontEndOptions(
                    "test-peer",
                    new FrontEndOptions.Listener(
                            address,
                            eventLoops,
                            maxConnections,
                            defaults.listener().keepaliveSeconds()),
                    new FrontEndOptions.RequestRules(
                            protocol,
                            strict,
                            limits,
                            defaults.requests().idsLikeOptions(),
                            readsLocally),
                    new FrontEndOptions.BufferLimits(maxInFlight, 64L << 20, 1 << 20, memoryBytes),
                    new FrontEndOptions.ReadLimits(
                            readerThreads,
                            /* subscriptionThreads= */ 2,
                            readerQueueLength,
                            pageBytes,
                            maxBlockMillis),
                    defaults.slowLog(),
                    new FrontEndOptions.GroupLimits(memberTimeoutMillis, maxDeliveries));
        }
    }
}
