package io.sierra.client;

import io.sierra.client.internal.aggregate.Snapshots;
import io.sierra.client.internal.connection.Call;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.connection.Connector;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.Trust;
import io.sierra.client.internal.connection.Unreachable;
import io.sierra.client.internal.projection.StreamStore;
import io.sierra.client.internal.request.Append;
import io.sierra.client.internal.request.Erasing;
import io.sierra.client.internal.request.Trimming;
import io.sierra.client.internal.subscription.Home;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Connections to a server or cluster. Thread-safe; a program needs only one. */
public final class SierraClient implements AutoCloseable {
    private static final Set<String> OF_A_CONNECTION =
            Set.of(
                    "MULTI",
                    "EXEC",
                    "DISCARD",
                    "HELLO",
                    "AUTH",
                    "RESET",
                    "QUIT",
                    "ESUB",
                    "EPSUB",
                    "SUBSCRIBE",
                    "PSUBSCRIBE",
                    "EREAD",
                    "EPREAD");

    /** Commands that have another effect when they are repeated, unless they have an id. */
    private static final Set<String> WITH_ID =
            Set.of("EAPPEND", "EMAPPEND", "EERASE", "ETRIM", "XTRIM");

    private final Home home;
    private final Calls calls;
    private final Runnable onClose;

    private SierraClient(
            List<NodeAddress> nodes,
            Connector connector,
            int partitions,
            Duration patience,
            Runnable onClose) {

        this.onClose = onClose;
        this.calls =
                new Calls(nodes, connector, new DefaultExceptionFactory(), patience, partitions);
        this.home = new Home(nodes, connector, calls, ConcurrentHashMap.newKeySet());
    }

    /** Begins the description of a client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Gives access to events of these types.
     *
     * @throws IllegalArgumentException if a class has a version above 1, and the types do not say
     *     how older events are read
     */
    public <E> TypedEvents<E> store(EventTypes<E> types) {
        return new TypedEvents<>(this, calls, types, UnaryOperator.identity());
    }

    /**
     * Sends any command of the protocol, such as {@code command("ESVER", "order-17")}. Like all
     * calls it is repeated if a node is lost: an {@code EAPPEND} needs an {@code EVENT_ID}.
     *
     * @param arguments strings, byte arrays or objects whose text is sent
     * @throws IllegalArgumentException if it would change the connection, which other calls share
     */
    public CompletableFuture<RespValue> command(String name, Object... arguments) {
        if (OF_A_CONNECTION.contains(name.toUpperCase(Locale.ROOT))) {
            throw new IllegalArgumentException(
                    name
                            + " is not allowed: it changes the state of a connection, and this"
                            + " client shares its connections");
        }
        List<Object> words = new ArrayList<>(List.of(name));
        words.addAll(Arrays.asList(arguments));
        int keyHash =
                WITH_ID.contains(name.toUpperCase(Locale.ROOT)) ? Call.UNKNOWN : Call.REPEATABLE;
        return calls.startAsync(
                new Call<>(RespConnection.encode(words), keyHash, RespReader::read),
                reply -> reply);
    }

    /**
     * Erases the contents of all events that a stream has now, for good. The events stay in their
     * places, without payload and metadata, and typed reads pass over them. The stream's snapshots
     * are erased, too.
     *
     * @param id of the request: if it is repeated, later events stay
     * @throws RefusedException if a right is missing
     */
    public Erased erase(String stream, CommandId id) {
        return erase(stream, 0, Long.MAX_VALUE, id);
    }

    /**
     * Erases the contents of some events of a stream, and all of its snapshots. The newest event of
     * a processor's stream has its positions and stays, without personal data.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive
     * @param id of the request: if it is repeated, it gets its first answer
     * @throws RefusedException if a right is missing
     */
    public Erased erase(String stream, long firstVersion, long lastVersion, CommandId id) {
        Erasing erasing = new Erasing(calls, Append.keyOf(stream), id);
        long last =
                Math.min(
                        lastVersion,
                        StreamStore.lastToErase(store(EventTypes.raw()), this::trimming, stream));
        Erased erased = erasing.erase(stream, firstVersion, last);
        if (Snapshots.arePossible(stream)) {
            var unused = erasing.erase(stream + Snapshots.SUFFIX, 0, Long.MAX_VALUE);
        }
        return erased;
    }

    /**
     * Whether the contents of a stream's erased events are gone from the files of all nodes. That
     * takes about an hour. {@code command("EERASED", stream)} tells what it waits for.
     */
    public boolean isErasedFromFiles(String stream) {
        return Erasing.isDone(calls, stream)
                && (!Snapshots.arePossible(stream)
                        || Erasing.isDone(calls, stream + Snapshots.SUFFIX));
    }

    /**
     * Takes all but the newest events out of a stream, for good. Its versions go on. A command
     * handler needs a snapshot that covers the events that go.
     *
     * @param keep number of events that stay
     * @throws RefusedException if a right is missing
     */
    public Trimmed trim(String stream, long keep) {
        return trim(stream, Trimming.newId(), "KEEP", notNegative("keep", keep));
    }

    /**
     * The same for the events before a version.
     *
     * @param version first one that stays
     */
    public Trimmed trimBefore(String stream, long version) {
        return trim(stream, Trimming.newId(), "BEFORE", notNegative("version", version));
    }

    /**
     * Takes all events out of a stream, and its snapshots, for good. The name can be used again:
     * command handlers begin with an empty state, and versions go on.
     *
     * @param id of the request: if it is repeated, later events stay
     * @throws RefusedException if a right is missing
     */
    public Trimmed trimAll(String stream, CommandId id) {
        return trim(stream, id, "ALL");
    }

    private Trimmed trim(String stream, CommandId id, Object... extent) {
        return calls.await(trimming(stream).start(id, extent));
    }

    private static long notNegative(String name, long number) {
        if (number < 0) {
            throw new IllegalArgumentException(name + " must not be negative, but got " + number);
        }
        return number;
    }

    /**
     * Number of partitions of the store.
     *
     * @throws UnavailableException if no node has ever answered, and none does in time
     */
    public int partitions() {
        if (!calls.hasConnected()) {
            var unused = calls.await(calls.ping());
        }
        return calls.partitions();
    }

    /** The partition of a stream, or of all streams with a tag such as <code>{shop}</code>. */
    public int partitionOf(String stream) {
        return partitionOf(Append.keyOf(stream));
    }

    int partitionOf(PartitionKey key) {
        return key.hash() % partitions();
    }

    Trimming trimming(String stream) {
        return new Trimming(calls, stream, Append.keyOf(stream));
    }

    Home home() {
        return home;
    }

    /** Ends all calls and subscriptions. */
    @Override
    public void close() {
        home.subscriptions().forEach(SubscriptionTask::close);
        calls.close();
        onClose.run();
    }

    /** Settings of a client. */
    public static final class Builder {
        private static final Duration PATIENCE = Duration.ofSeconds(15);
        private static final long PAUSE_MILLIS = 100;

        private List<NodeAddress> nodes = List.of(NodeAddress.parse("127.0.0.1"));
        private @Nullable String user;
        private String password = "";
        private @Nullable SSLContext tls;
        private String name = "";
        private Duration patience = PATIENCE;
        private Runnable onClose = () -> {};
        private boolean isLazy;

        private Builder() {}

        /** Sets some or all nodes as {@code host:port}; any node answers everything. */
        public Builder nodes(String... addresses) {
            if (addresses.length == 0) {
                throw new IllegalArgumentException(
                        "nodes() requires at least one address, such as db1:9090");
            }
            nodes = Arrays.stream(addresses).map(NodeAddress::parse).toList();
            return this;
        }

        /** Sets user and password. */
        public Builder login(String newUser, String newPassword) {
            user = newUser;
            password = newPassword;
            return this;
        }

        /**
         * Uses TLS with these certificate authorities, or with those that Java knows.
         *
         * @param authorities files in PEM
         */
        public Builder tls(Path... authorities) {
            return tls(Trust.in(authorities));
        }

        /** Uses TLS with the application's own context, for example with a client certificate. */
        public Builder tls(SSLContext context) {
            tls = context;
            return this;
        }

        /** Sets the name that operators see in {@code CLIENT LIST} and {@code ESUBS}. */
        public Builder name(String newName) {
            name = newName;
            return this;
        }

        /** Sets how long a call tries, including new connections; 15 seconds by default. */
        public Builder patience(Duration newPatience) {
            if (newPatience.isNegative() || newPatience.isZero()) {
                throw new IllegalArgumentException(
                        "patience must be positive, but got " + newPatience);
            }
            patience = newPatience;
            return this;
        }

        /** Sets an action that runs after the client has closed. */
        public Builder onClose(Runnable action) {
            onClose = action;
            return this;
        }

        /**
         * Lets {@link #connect} return at once, so that a program starts while the store is away.
         * Calls then wait for the store as long as their patience, and subscriptions without end.
         */
        public Builder lazy() {
            isLazy = true;
            return this;
        }

        /**
         * Connects to one of the nodes.
         *
         * @throws UnavailableException if none answers in time
         * @throws RefusedException if all nodes refuse the login
         */
        public SierraClient connect() {
            Connector connector = new Connector(tls, user, password, name, nodes);
            List<NodeAddress> order = new ArrayList<>(nodes);
            Collections.rotate(order, ThreadLocalRandom.current().nextInt(order.size()));
            if (isLazy) {
                SierraClient client =
                        new SierraClient(order, connector, /* partitions= */ 0, patience, onClose);
                var unused = client.calls.ping(); // connects while the program goes on starting
                return client;
            }
            long startNanos = System.nanoTime();
            while (true) {
                NodeAddress node = order.get(0);
                try {
                    Connector.Opened opened = connector.open(node);
                    opened.connection().close();
                    return new SierraClient(
                            order, connector, opened.partitions(), patience, onClose);
                } catch (IOException e) {
                    if (connector.unreachable().isLoginRefused()) {
                        throw new RefusedException(e.getMessage() + " (" + node + ")");
                    }
                }
                Collections.rotate(order, -1);
                pauseAfter(connector.unreachable(), startNanos);
            }
        }

        private void pauseAfter(Unreachable nodes, long startNanos) {
            try {
                if (System.nanoTime() - startNanos < patience.toNanos()) {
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
