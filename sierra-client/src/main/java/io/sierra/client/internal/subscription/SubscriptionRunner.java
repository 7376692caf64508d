package io.sierra.client.internal.subscription;

import io.sierra.client.Appended;
import io.sierra.client.Positions;
import io.sierra.client.Subscription.State;
import io.sierra.client.Subscription.Status;
import io.sierra.client.internal.CauseChain;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a subscription, failing over between nodes. One thread owns all state, reads the events and
 * calls the handler, so a slow handler causes back-pressure instead of buffering.
 */
public final class SubscriptionRunner extends SubscriptionTask {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private static final int WINDOW = 10_000;
    private static final int HEARTBEAT_MILLIS = 500;

    /** The read timeout, after which the node is considered dead or frozen. */
    private static final int READ_TIMEOUT_MILLIS = 3 * HEARTBEAT_MILLIS;

    /** Idle time before probing a leader: an older node sends heartbeats even if it is cut off. */
    private static final long PROBE_AFTER_NANOS = 10_000_000_000L;

    private static final long CAUGHT_UP_NANOS = 1_000_000_000;
    private static final long MAX_BACKOFF_MILLIS = 500;

    private final String name;
    private final ClientContext context;
    private final SubscriptionFilter scope;
    private final List<String> names;
    private final Consumer<StoredEvent> handler;
    private final Consumer<Positions> onCaughtUp;
    private final Thread thread;
    private final CountDownLatch closing = new CountDownLatch(1);

    /** Completes when the subscription ends, with the failure if there was one. */
    private final CompletableFuture<Optional<RuntimeException>> end = new CompletableFuture<>();

    private final PositionWaitList waits = new PositionWaitList();

    /** The next sequence by partition; absent for partitions that start at 0. */
    private final Map<Integer, Position> next = new ConcurrentHashMap<>();

    private ProgressListener progress = (partition, sequence) -> {};

    /** The store's partition count, known after the first connection. */
    private int partitions;

    /** The next version to read, if the subscription is to a single stream. */
    private long nextVersion;

    private long pauseMillis;

    @Published private volatile State state = waiting("the first connection");

    /** The current connection. {@link #close} closes it to interrupt a blocked read. */
    @Published private volatile @Nullable RespConnection connection;

    private static final class Position {
        @Published private volatile long sequence;
    }

    /** Receives each position before which all events were delivered or filtered out. */
    @FunctionalInterface
    public interface ProgressListener {
        void onPosition(int partition, long sequence);
    }

    /**
     * Creates a subscription that is not yet started.
     *
     * @param name used to log a fatal failure; empty if the caller logs failures itself
     */
    public SubscriptionRunner(
            String name,
            ClientContext context,
            SubscriptionFilter scope,
            List<String> names,
            Positions start,
            Consumer<StoredEvent> handler,
            Consumer<Positions> onCaughtUp) {
        this.name = name;
        this.context = context;
        this.scope = scope;
        this.names = names;
        this.handler = handler;
        this.onCaughtUp = onCaughtUp;
        this.nextVersion = scope.fromVersion();
        start.next().forEach(this::setPosition);
        this.thread = new Thread(this::run, "sierra-subscription");
        thread.setDaemon(true);
    }

    public SubscriptionRunner begin() {
        context.subscriptions().add(this);
        thread.start();
        return this;
    }

    /** Starts the subscription. The listener is called on the subscription's thread. */
    public SubscriptionRunner begin(ProgressListener listener) {
        progress = listener;
        return begin();
    }

    public boolean hasEnded() {
        return !thread.isAlive();
    }

    @Override
    public State state() {
        return state;
    }

    private long position(int partition) {
        Position position = next.get(partition);
        return position == null ? 0 : position.sequence;
    }

    private void setPosition(int partition, long sequence) {
        next.computeIfAbsent(partition, unused -> new Position()).sequence = sequence;
    }

    @Override
    public Positions positions() {
        Map<Integer, Long> positions = new TreeMap<>();
        next.forEach((partition, position) -> {
            long sequence = position.sequence;
            if (sequence > 0) {
                positions.put(partition, sequence);
            }
        });
        return new Positions(positions);
    }

    @Override
    public boolean awaitPast(Appended appended, Duration timeout) {
        try {
            waits.await(() -> isPast(appended) || end.isDone(), timeout.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return isPast(appended);
    }

    private boolean isPast(Appended appended) {
        return position(appended.partition()) > appended.lastSequence();
    }

    @Override
    public void join() {
        join(end);
    }

    /** Closes and waits uninterruptibly for the end, then rethrows any failure. */
    public void closeAndJoin() {
        close();
        var unused = end.join();
        join();
    }

    @Override
    public void close() {
        closing.countDown(); // first, so that the thread drops a connection that it opens later
        RespConnection open = connection;
        if (open != null) {
            open.close();
        }
        context.subscriptions().remove(this);
    }

    private void run() {
        @Nullable RuntimeException thrown = null;
        try {
            for (int node = context.firstNode(); !isClosed(); node++) {
                follow(context.node(node));
            }
        } catch (RuntimeException | Error e) {
            thrown = CauseChain.unchecked(e);
            if (!name.isEmpty()) {
                LOG.log(Level.ERROR, name + " has stopped because of an error", e);
            }
        }
        state = ended(thrown);
        close();
        end.complete(Optional.ofNullable(thrown));
        waits.onMoved();
    }

    private boolean isClosed() {
        return closing.getCount() == 0;
    }

    /** Subscribes on one node and delivers events until the connection fails. */
    private void follow(NodeAddress node) {
        long startNanos = System.nanoTime();
        try {
            OpenedConnection opened = context.connector().open(node);
            partitions = opened.partitions();
            connection = opened.connection();
            if (!isClosed()) {
                opened.socket().setSoTimeout(READ_TIMEOUT_MILLIS);
                new PushReader(opened.connection()).read();
            }
        } catch (SocketTimeoutException e) {
            onLost(node, "silent");
        } catch (NodeConnector.LoginRejectedException e) {
            if (context.connector().unreachable().isLoginRejected()) {
                throw context.exceptions().refused(String.valueOf(e.getMessage()));
            }
            onLost(node, e.getMessage());
        } catch (IOException e) {
            onLost(node, e.getMessage());
        } finally {
            drop();
        }
        backOff(System.nanoTime() - startNanos);
    }

    private void onLost(NodeAddress node, @Nullable String reason) {
        LOG.log(Level.DEBUG, "lost the connection to {0}: {1}", node, reason);
        state = waiting(node + ": " + reason);
    }

    private void drop() {
        RespConnection open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }

    /** Backs off exponentially before the next node, unless the last connection lasted a second. */
    private void backOff(long followedNanos) {
        pauseMillis =
                followedNanos > CAUGHT_UP_NANOS
                        ? 0
                        : Math.min(Math.max(5, 2 * pauseMillis), MAX_BACKOFF_MILLIS);
        try {
            var unused = closing.await(pauseMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            closing.countDown(); // an interrupt stops the subscription
        }
    }

    private List<Object> command() {
        List<Object> words = new ArrayList<>();
        String stream = scope.stream();
        if (stream == null) {
            Map<Integer, Long> positions = positions().next();
            words.addAll(List.of("EPSUB", scope.partitionSet(), "FROM"));
            if (!positions.isEmpty()) {
                words.add("MAP");
                positions.forEach((partition, sequence) -> words.add(partition + "=" + sequence));
                words.add("DEFAULT");
            }
            words.add(0);
        } else {
            words.addAll(List.of("ESUB", stream, "PARTITION_KEY", AppendRequest.keyOf(stream)));
            words.addAll(List.of("FROM", nextVersion));
        }
        words.addAll(List.of("WINDOW", WINDOW, "WITH", "CAUGHTUP", "HEARTBEAT", HEARTBEAT_MILLIS));
        if (!scope.prefix().isEmpty()) {
            words.addAll(List.of("STREAMPREFIX", scope.prefix()));
        }
        if (!names.isEmpty()) {
            words.addAll(List.of("NAMES", names.size()));
            words.addAll(names);
        }
        return words;
    }

    /** Reads the pushes and replies of one connection. */
    private final class PushReader {
        private final RespConnection server;
        private final RespReader in;
        private @Nullable String id;
        private long acknowledged = -1;
        private long lastEventNanos = System.nanoTime();
        private long caughtUpNanos = System.nanoTime() - CAUGHT_UP_NANOS;
        private int probedPartition;
        private boolean mayBeStalled;
        private long leaderEnd;
        private boolean isCaughtUp;

        private PushReader(RespConnection server) {
            this.server = server;
            this.in = server.reader();
        }

        private void read() throws IOException {
            send(command());
            while (!isClosed()) {
                switch (in.peek()) {
                    case '>' -> readPush();
                    case '-' -> onError(in.error());
                    case ':' -> onProbeReply(in.number());
                    default -> in.skip(); // the subscription id, or the reply to an EACK
                }
            }
        }

        /** Ends the subscription if the error is permanent, and otherwise causes a failover. */
        private void onError(String error) throws IOException {
            if (RetryingDispatcher.isPermanent(error)) {
                throw context.exceptions().refused(error);
            }
            throw new IOException(error);
        }

        private void send(List<Object> words) throws IOException {
            server.write(words);
            server.flush();
        }

        private void readPush() throws IOException {
            long elements = in.number();
            if (state.status() != Status.RUNNING) {
                state = RUNNING;
            }
            String kind = in.text();
            if (id == null) {
                id = in.text();
            } else {
                in.skip();
            }
            switch (kind) {
                case "message" -> readEvent();
                case "caughtup", "heartbeat" -> readPositions(kind.equals("caughtup"));
                case "error" -> onError(in.text());
                default -> {
                    for (long left = elements - 2; left > 0; left--) {
                        in.skip();
                    }
                }
            }
        }

        private void readEvent() throws IOException {
            long cursor = in.number();
            StoredEvent event = StoredEvent.read(in);
            handler.accept(event);
            nextVersion = event.version() + 1;
            advance(event.partition(), event.sequence() + 1);
            if (cursor - acknowledged >= WINDOW / 2) {
                acknowledged = cursor;
                send(List.of("EACK", String.valueOf(id), cursor));
            }
            lastEventNanos = System.nanoTime();
            mayBeStalled = false;
            isCaughtUp = false;
        }

        /** Reads a position update. All earlier events have been sent or filtered out. */
        private void readPositions(boolean justCaughtUp) throws IOException {
            for (long left = in.number(); left > 0; left--) {
                String name = in.text();
                long position = in.number();
                if (scope.stream() == null) {
                    advance(Integer.parseInt(name), position);
                } else {
                    nextVersion = position;
                }
            }
            long now = System.nanoTime();
            isCaughtUp |= justCaughtUp;
            if (justCaughtUp || (isCaughtUp && now - caughtUpNanos >= CAUGHT_UP_NANOS)) {
                caughtUpNanos = now;
                onCaughtUp.accept(positions());
            }
            if (now - lastEventNanos > PROBE_AFTER_NANOS) {
                lastEventNanos = now;
                probeLeader();
            }
        }

        /** Queries the leader's last position, to detect a node that is partitioned or stalled. */
        private void probeLeader() throws IOException {
            String stream = scope.stream();
            if (stream != null) {
                send(List.of("ESVER", stream, "PARTITION_KEY", AppendRequest.keyOf(stream)));
                return;
            }
            while (!mayBeStalled) {
                probedPartition = (probedPartition + 1) % partitions;
                if (scope.includes(probedPartition)) {
                    break;
                }
            }
            send(List.of("EPSEQ", probedPartition));
        }

        private void onProbeReply(long last) throws IOException {
            long position = scope.stream() == null ? position(probedPartition) : nextVersion;
            if (mayBeStalled && position <= leaderEnd) {
                throw new IOException("the subscription has stopped receiving new events");
            }
            mayBeStalled = !mayBeStalled && last >= position;
            leaderEnd = last;
            if (mayBeStalled) {
                lastEventNanos += CAUGHT_UP_NANOS - PROBE_AFTER_NANOS; // ask again in a second
            }
        }
    }

    private void advance(int partition, long sequence) {
        setPosition(partition, sequence);
        progress.onPosition(partition, sequence);
        waits.onMoved();
    }
}
