package io.sierra.client;

import io.sierra.client.internal.aggregate.ConflictRetryQueue;
import io.sierra.client.internal.aggregate.SnapshotFailureTracker;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.connection.SslContextFactory;
import io.sierra.client.internal.connection.StoreGuard;
import io.sierra.client.internal.connection.UnreachableNodeTracker;
import io.sierra.client.internal.projection.StreamCheckpointStore;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.StreamEraser;
import io.sierra.client.internal.request.StreamTrimmer;
import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.PartitionEndPositionCache;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A client for a SierraDB server or cluster, with automatic retries and failover. Thread-safe:
 * create one client and share it across the application.
 *
 * <pre>{@code
 * try (SierraClient client = SierraClient.builder().nodes("localhost:9090").connect()) {
 *     TypedEvents<OrderEvent> orders = client.store(EventTypes.of(OrderEvent.class, codec));
 *     orders.append("candidates-17", ExpectedVersion.empty(), new OrderPlaced("c-9"));
 *     orders.read("candidates-17").forEach(System.out::println);
 * }
 * }</pre>
 *
 * <p>A call that exceeds its {@linkplain Builder#timeout timeout} throws {@link
 * UnavailableException} if nothing was stored, and {@link OutcomeUnknownException} otherwise.
 */
public final class SierraClient implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** How long one attempt of a command may hold up the other commands on its stream. */
    private static final Duration MAX_TURN = Duration.ofSeconds(2);

    private static final Set<String> CONNECTION_STATE_COMMANDS =
            Set.of(
                    "MULTI",
                    "EXEC",
                    "DISCARD",
                    "HELLO",
                    "AUTH",
                    "RESET",
                    "READONLY",
                    "READWRITE",
                    "QUIT",
                    "ESUB",
                    "EPSUB",
                    "SUBSCRIBE",
                    "PSUBSCRIBE",
                    "EREAD",
                    "EPREAD");

    /** Commands that are idempotent only if they carry an event id. */
    private static final Set<String> NEEDS_EVENT_ID =
            Set.of("EAPPEND", "EMAPPEND", "EERASE", "ETRIM", "XTRIM");

    private final ClientContext context;
    final SnapshotFailureTracker snapshotHealth = new SnapshotFailureTracker();
    final ConflictRetryQueue turns = new ConflictRetryQueue(MAX_TURN);
    private final RetryingCommandSender dispatcher;
    private final Runnable onClose;

    /** The poll that the processors share, for each {@code DataSource} or {@link Transactions}. */
    private final Map<Object, PollingQueryBatcher> polls = new ConcurrentHashMap<>();

    private SierraClient(
            List<NodeAddress> nodes,
            NodeConnector connector,
            int partitions,
            Duration timeout,
            Runnable onClose) {

        this.onClose = onClose;
        this.dispatcher = new RetryingCommandSender(nodes, connector, timeout, partitions);
        this.context =
                new ClientContext(
                        connector,
                        dispatcher,
                        ConcurrentHashMap.newKeySet(),
                        new ConcurrentHashMap<>(),
                        new PartitionEndPositionCache(Duration.ofSeconds(1), System::nanoTime));
    }

    /** Returns a builder for a new client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns the API for appending, reading and subscribing to events of these types.
     *
     * @throws IllegalArgumentException if an earlier version of an event class has no upcaster
     */
    public <E> TypedEvents<E> store(EventTypes<E> types) {
        return new TypedEvents<>(this, dispatcher, types, UnaryOperator.identity());
    }

    /**
     * Sends a raw command, such as {@code command("ESVER", "candidates-17")}. Like every call, the
     * command is resent after a lost connection, so give an {@code EAPPEND} an {@code EVENT_ID}.
     *
     * @param arguments byte arrays, or objects that are sent as their {@code toString()}
     * @throws IllegalArgumentException if the command would change the state of the connection,
     *     which all calls share
     */
    public CompletableFuture<RespValue> command(String name, Object... arguments) {
        if (CONNECTION_STATE_COMMANDS.contains(name.toUpperCase(Locale.ROOT))) {
            throw new IllegalArgumentException(
                    name
                            + " is not allowed: it changes the state of a connection, and this"
                            + " client shares its connections");
        }
        List<Object> words = new ArrayList<>(List.of(name));
        words.addAll(Arrays.asList(arguments));
        int keyHash =
                NEEDS_EVENT_ID.contains(name.toUpperCase(Locale.ROOT))
                        ? RemoteCall.UNKNOWN
                        : RemoteCall.IDEMPOTENT;
        return dispatcher.startAsync(RemoteCall.raw(words, keyHash), reply -> reply);
    }

    /**
     * Permanently erases the payload and metadata of all current events of a stream, and of its
     * snapshots. The events keep their positions, and typed reads skip them.
     *
     * @param id makes the call idempotent, so that a retry does not erase newer events
     * @throws RefusedException if the user lacks permission, or if the stream has events under an
     *     explicit partition key
     */
    public Erased erase(String stream, CommandId id) {
        return erase(stream, 0, Long.MAX_VALUE, id);
    }

    /**
     * Permanently erases a range of a stream's events, and all snapshots of the stream. In the
     * stream of a processor, the newest checkpoint is kept; it contains no personal data.
     *
     * @param firstVersion the first version to erase, inclusive
     * @param lastVersion the last version to erase, inclusive
     * @param id makes the call idempotent: a retry returns the original result
     * @throws RefusedException if the user lacks permission, if the range is reversed, if the
     *     stream has events under an explicit partition key, or if it is a trimmed stream with
     *     snapshots and the range covers only a part of it
     */
    public Erased erase(String stream, long firstVersion, long lastVersion, CommandId id) {
        StreamEraser eraser = new StreamEraser(dispatcher, AppendRequest.keyOf(stream), id);
        long last =
                Math.min(
                        lastVersion,
                        StreamCheckpointStore.lastErasableVersion(checkpointStreams(), stream));
        return eraser.erase(stream, firstVersion, last);
    }

    /**
     * Returns true once compaction has removed a stream's erased contents from the files of all
     * nodes, which takes about an hour, and the stream has no readable snapshot, not even a new
     * one. {@code command("EERASED", stream)} reports the progress.
     */
    public boolean isErasedFromFiles(String stream) {
        return StreamEraser.isDone(dispatcher, stream);
    }

    /**
     * Permanently removes all but the newest events of a stream. Versions are not reused. A command
     * handler can load the stream afterwards only if a snapshot covers the removed events.
     *
     * @param keep the number of events to keep
     * @throws RefusedException if the user lacks permission, or a consumer group has yet to
     *     acknowledge one of the events
     */
    public Trimmed trim(String stream, long keep) {
        return trim(stream, keep, TrimMode.WAIT_FOR_GROUPS);
    }

    /** Like {@link #trim(String, long)}, but can also remove unacknowledged events. */
    public Trimmed trim(String stream, long keep, TrimMode mode) {
        return trimmer(stream)
                .trim(StreamTrimmer.newId(), mode, "KEEP", requireNonNegative("keep", keep));
    }

    /**
     * Like {@link #trim(String, long)}, but removes the events before a version.
     *
     * @param version the first version to keep; at most the stream's next version
     */
    public Trimmed trimBefore(String stream, long version) {
        return trimBefore(stream, version, TrimMode.WAIT_FOR_GROUPS);
    }

    /** Like {@link #trimBefore(String, long)}, but can also remove unacknowledged events. */
    public Trimmed trimBefore(String stream, long version, TrimMode mode) {
        return trimmer(stream)
                .trim(
                        StreamTrimmer.newId(),
                        mode,
                        "BEFORE",
                        requireNonNegative("version", version));
    }

    /**
     * Deletes a stream: permanently removes all its events and snapshots. The stream id can be
     * reused. Command handlers then start from the initial state, and version numbers continue.
     *
     * @param id makes the call idempotent, so that a retry does not remove newer events
     * @throws RefusedException if the user lacks permission, or a consumer group has yet to
     *     acknowledge one of the events
     */
    public Trimmed trimAll(String stream, CommandId id) {
        return trimAll(stream, id, TrimMode.WAIT_FOR_GROUPS);
    }

    /** Like {@link #trimAll(String, CommandId)}, but can also remove unacknowledged events. */
    public Trimmed trimAll(String stream, CommandId id, TrimMode mode) {
        return trimmer(stream).trim(id, mode, "ALL");
    }

    private static long requireNonNegative(String name, long number) {
        if (number < 0) {
            throw new IllegalArgumentException(name + " must not be negative, but got " + number);
        }
        return number;
    }

    /**
     * Returns the number of partitions in the store.
     *
     * @throws UnavailableException if the client has never connected and cannot do so in time
     */
    public int partitions() {
        if (!dispatcher.hasConnected()) {
            var unused = dispatcher.await(dispatcher.ping());
        }
        return dispatcher.partitions();
    }

    /** Returns the partition of a stream, or of all streams with a tag like <code>{shop}</code>. */
    public int partitionOf(String stream) {
        return partitionOf(AppendRequest.keyOf(stream));
    }

    int partitionOf(PartitionKey key) {
        return key.hash() % partitions();
    }

    StreamTrimmer trimmer(String stream) {
        return new StreamTrimmer(dispatcher, stream, AppendRequest.keyOf(stream));
    }

    StreamCheckpointStore.StreamAccess checkpointStreams() {
        TypedEvents<RawEvent> events = store(EventTypes.raw());
        return new StreamCheckpointStore.StreamAccess() {
            @Override
            public List<Recorded<RawEvent>> readLast(String stream, int count) {
                return events.read(stream).current().backwards().limit(count).stream().toList();
            }

            @Override
            public long append(String stream, ExpectedVersion expected, RawEvent event) {
                return events.append(stream, expected, event).lastVersion();
            }

            @Override
            public StreamTrimmer trimmer(String stream) {
                return SierraClient.this.trimmer(stream);
            }

            @Override
            public EventLookup lookup() {
                return new EventLookup(dispatcher);
            }
        };
    }

    /**
     * Returns the failure of a subscription, processor or command handler that has found the
     * store's history replaced. Report the application as not ready while this is present. Closing
     * a failed {@link Subscription} withdraws its failure.
     */
    public Optional<DivergedException> divergence() {
        return context.divergences().values().stream().findAny();
    }

    /**
     * Returns why command handlers cannot store snapshots, by state class and snapshot version.
     * Commands still succeed, but a trim or a retention policy may remove events that no snapshot
     * covers. An entry disappears when a later snapshot shows that the cause is gone.
     */
    public Map<String, String> snapshotFailures() {
        return snapshotHealth.failures();
    }

    PollingQueryBatcher pollOf(Object database) {
        return polls.computeIfAbsent(database, unused -> new PollingQueryBatcher());
    }

    ClientContext context() {
        return context;
    }

    /**
     * Closes all subscriptions, waits up to five seconds for processors and workers to finish their
     * running handlers and store their progress, and closes the connections. Calls in flight fail.
     */
    @Override
    public void close() {
        List<SubscriptionTask> tasks = List.copyOf(context.subscriptions());
        tasks.forEach(SubscriptionTask::close);
        long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        tasks.forEach(task -> task.awaitProgressStored(deadline - System.nanoTime()));
        dispatcher.close();
        onClose.run();
    }

    /** Configures and connects a {@link SierraClient}. */
    public static final class Builder {
        private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);
        private static final long PAUSE_MILLIS = 100;

        /** The limit for each step of a node's first attempt, if it starts after the timeout. */
        private static final int LATE_ATTEMPT_MILLIS = 500;

        private List<NodeAddress> nodes = List.of(NodeAddress.parse("127.0.0.1"));
        private @Nullable String user;
        private String password = "";
        private @Nullable SSLContext tls;
        private String name = "";
        private Duration timeout = DEFAULT_TIMEOUT;
        private Runnable onClose = () -> {};
        private boolean isLazy;
        private boolean discovers = true;
        private boolean readsLocally;
        private @Nullable String clusterId;

        private Builder() {}

        /**
         * Sets the node addresses, as {@code host:port}. The default is {@code 127.0.0.1:9090}. Any
         * node serves any call, and the client discovers the other nodes of a cluster.
         */
        public Builder nodes(String... addresses) {
            if (addresses.length == 0) {
                throw new IllegalArgumentException(
                        "nodes() requires at least one address, such as db1:9090");
            }
            nodes = Arrays.stream(addresses).map(NodeAddress::parse).toList();
            return this;
        }

        /** Makes the client connect only to the addresses given to {@link #nodes}. */
        public Builder withoutDiscovery() {
            discovers = false;
            return this;
        }

        /**
         * Lets a cluster node answer queries, raw commands and subscriptions from its own data, by
         * sending {@code READONLY} on each connection. They then need no quorum, but can miss
         * acknowledged events, including this client's own. By default, a read reflects everything
         * that was acknowledged before it was sent.
         */
        public Builder localReads() {
            readsLocally = true;
            return this;
        }

        /**
         * Makes the client use only the nodes whose HELLO reply has this {@code cluster_id}. By
         * default, the client stays with the store that most listed addresses lead to, and follows
         * it through a restore. A restored cluster has a new id.
         */
        public Builder clusterId(String id) {
            if (!id.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")) {
                throw new IllegalArgumentException(
                        "clusterId must be the UUID that HELLO reports as cluster_id, but got '"
                                + id
                                + "'");
            }
            clusterId = id.toLowerCase(Locale.ROOT);
            return this;
        }

        /** Sets the credentials. By default, the client does not authenticate. */
        public Builder login(String newUser, String newPassword) {
            user = newUser;
            password = newPassword;
            return this;
        }

        /**
         * Enables TLS and trusts the given certificate authorities.
         *
         * @param authorities PEM files; if there are none, the JVM's default trust store is used
         */
        public Builder tls(Path... authorities) {
            return tls(SslContextFactory.trusting(authorities));
        }

        /** Enables TLS with a custom context, for example one with a client certificate. */
        public Builder tls(SSLContext context) {
            tls = context;
            return this;
        }

        /** Sets the client name that appears in {@code CLIENT LIST} and {@code ESUBS}. */
        public Builder name(String newName) {
            name = newName;
            return this;
        }

        /**
         * Sets the timeout of {@link #connect} and of each call, including retries and
         * reconnection. The default is 15 seconds.
         */
        public Builder timeout(Duration newTimeout) {
            if (newTimeout.isNegative() || newTimeout.isZero()) {
                throw new IllegalArgumentException(
                        "timeout must be positive, but got " + newTimeout);
            }
            timeout = newTimeout;
            return this;
        }

        /** Sets an action that runs after the client has closed. */
        public Builder onClose(Runnable action) {
            onClose = action;
            return this;
        }

        /**
         * Makes {@link #connect} return immediately, so that the application can start while the
         * store is unavailable. Calls then wait until their timeout, and subscriptions
         * indefinitely.
         */
        public Builder lazy() {
            isLazy = true;
            return this;
        }

        /**
         * Creates the client and, unless it is {@link #lazy}, connects to one of the nodes. A node
         * that has not been tried when the timeout expires still gets one short attempt.
         *
         * @throws UnavailableException if no node responds within the timeout, or if no store has
         *     most of the listed addresses
         * @throws RefusedException if all nodes reject the login
         */
        public SierraClient connect() {
            NodeConnector connector =
                    NodeConnector.of(
                            tls, user, password, name, nodes, discovers, readsLocally, clusterId);
            List<NodeAddress> candidates = new ArrayList<>(nodes);
            Collections.rotate(candidates, ThreadLocalRandom.current().nextInt(candidates.size()));
            connector.askListed();
            if (isLazy) {
                return connectInBackground(candidates, connector);
            }
            long startNanos = System.nanoTime();
            for (long attempt = 1; ; attempt++) {
                NodeAddress node = candidates.get(0);
                boolean isLate =
                        attempt > 1 && attempt <= candidates.size() && hasExpired(startNanos);
                try {
                    NodeConnector.OpenedConnection opened =
                            isLate
                                    ? connector.open(node, LATE_ATTEMPT_MILLIS)
                                    : connector.open(node);
                    opened.connection().close();
                    SierraClient client =
                            new SierraClient(
                                    candidates, connector, opened.partitions(), timeout, onClose);
                    client.dispatcher.onConnected(node, opened.index());
                    return client;
                } catch (StoreGuard.TieException e) {
                    throw new UnavailableException(String.valueOf(e.getMessage()));
                } catch (IOException e) {
                    if (connector.unreachable().isLoginRejected()) {
                        throw new RefusedException(e.getMessage() + " (" + node + ")");
                    }
                }
                if (attempt >= candidates.size() && connector.unreachable().isStoreStarting()) {
                    return connectInBackground(candidates, connector);
                }
                Collections.rotate(candidates, -1);
                if (attempt >= candidates.size() || Thread.currentThread().isInterrupted()) {
                    pauseAfter(connector.unreachable(), startNanos);
                }
            }
        }

        private SierraClient connectInBackground(
                List<NodeAddress> candidates, NodeConnector connector) {
            SierraClient client =
                    new SierraClient(candidates, connector, /* partitions= */ 0, timeout, onClose);
            var unused = client.dispatcher.ping();
            return client;
        }

        private boolean hasExpired(long startNanos) {
            return System.nanoTime() - startNanos >= timeout.toNanos();
        }

        private void pauseAfter(UnreachableNodeTracker nodes, long startNanos) {
            try {
                if (!hasExpired(startNanos)) {
                    Thread.sleep(PAUSE_MILLIS);
                    return;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new UnavailableException("no node is reachable: " + nodes);
        }
    }
}
