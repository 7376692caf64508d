package io.sierra.client.internal.subscription;

import io.sierra.client.Appended;
import io.sierra.client.DivergedException;
import io.sierra.client.Positions;
import io.sierra.client.RefusedException;
import io.sierra.client.Subscription.State;
import io.sierra.client.Subscription.Status;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.CauseChain;
import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.history.CheckpointVerifier;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a subscription, failing over between nodes. One thread owns all state, reads the events and
 * calls the handler, so a slow handler causes back-pressure instead of buffering.
 */
public final class SubscriptionRunner extends SubscriptionTask {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private static final long STABLE_NANOS = 1_000_000_000;
    private static final long MAX_BACKOFF_MILLIS = 500;
    private static final long POLL_MILLIS = 10;
    private static final long START_SECONDS = 5;

    private final String name;
    private final ClientContext context;
    private final CheckpointDivergenceCheck history;
    private final CheckpointVerifier verifier;
    private final SubscriptionCursor cursor;
    private final List<String> names;

    private final Consumer<Positions> onCaughtUp;
    private final Thread thread;
    private final ReadTimeout readTimeout = new ReadTimeout();
    private final CountDownLatch closing = new CountDownLatch(1);

    /** Reaches zero when the start is known, or when no node could tell it. */
    private final CountDownLatch started = new CountDownLatch(1);

    /**
     * The partitions that are left out because their history could not be checked. Each has a
     * request that succeeds when the partition is available again.
     */
    private final Map<Integer, CompletableFuture<RespValue>> unavailable = new TreeMap<>();

    /** The name under which all partitions are read in time order; null to subscribe instead. */
    private @Nullable String feedName;

    private GapHandler gaps = new GapHandler("", GapPolicy.ALLOW_ALL, /* onSkipped= */ null);

    /** The only partition key whose gaps count; null for all. */
    private @Nullable PartitionKey checkedKey;

    private long pauseMillis;

    @Published private volatile State state = waiting("the first connection");

    /** The current connection. {@link #close} closes it to interrupt a blocked read. */
    @Published private volatile @Nullable RespConnection connection;

    /**
     * Creates a subscription that is not yet started.
     *
     * @param name used to log a fatal failure; empty if the caller logs failures itself
     */
    public SubscriptionRunner(
            String name,
            ClientContext context,
            CheckpointDivergenceCheck history,
            SubscriptionFilter scope,
            List<String> names,
            Positions start,
            Consumer<StoredEvent> handler,
            Consumer<Positions> onCaughtUp) {
        this.name = name;
        this.context = context;
        this.history = history;
        this.verifier = new CheckpointVerifier(history);
        this.cursor = new SubscriptionCursor(scope, start, handler);
        this.names = names;

        this.onCaughtUp = onCaughtUp;

        this.thread = DaemonThreads.named("sierra-subscription").newThread(this::run);
    }

    /**
     * Reads all partitions in time order. Call this before starting.
     *
     * @param consumer the name that operators see; empty for none
     */
    public SubscriptionRunner inTimeOrder(String consumer) {
        feedName = consumer;
        return this;
    }

    /**
     * Stops the subscription at the gaps that a policy does not allow. Call this before starting.
     *
     * @param onSkipped receives the causes of gaps, if the policy allows all of them
     */
    public SubscriptionRunner checking(
            String consumer, GapPolicy policy, @Nullable Consumer<String> onSkipped) {
        gaps = new GapHandler(consumer, policy, onSkipped);
        String stream = cursor.scope.stream();
        if (stream != null
                && !policy.allowsAll()
                && SystemEventClassifier.countsIfExpired(stream)) {
            cursor.streamCheck =
                    new StreamGapCheck(consumer, new EventLookup(context.dispatcher()), stream);
        }
        return this;
    }

    /** Ignores the gaps of other partition keys, unless null. Call this before starting. */
    public SubscriptionRunner checkingOnly(@Nullable PartitionKey key) {
        checkedKey = key;
        return this;
    }

    public SubscriptionRunner begin() {
        context.subscriptions().add(this);
        thread.start();
        return this;
    }

    /**
     * Starts the subscription.
     *
     * @param listener receives, on the subscription's thread, each partition's checkpoint before
     *     which all events were delivered or filtered out
     */
    public SubscriptionRunner begin(BiConsumer<Integer, AnchoredCheckpoint> listener) {
        cursor.listener = listener;
        return begin();
    }

    /** Waits briefly for the start, so that the caller's next trim counts as a later one. */
    public SubscriptionRunner awaitStart() {
        try {
            if (cursor.startMillis == AnchoredPositions.NOT_STARTED) {
                var unused = started.await(START_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return this;
    }

    /** Polls a condition, and rethrows the failure if the subscription ends first. */
    public void awaitUntil(BooleanSupplier isDone) throws InterruptedException {
        while (!isDone.getAsBoolean()) {
            if (closing.await(POLL_MILLIS, TimeUnit.MILLISECONDS) && !isDone.getAsBoolean()) {
                join();
                throw new UnavailableException("the client is closed");
            }
        }
    }

    public boolean hasEnded() {
        return !thread.isAlive();
    }

    @Override
    public State state() {
        return state;
    }

    @Override
    public Positions positions() {
        return cursor.positions();
    }

    @Override
    public boolean awaitPast(Appended appended, Duration timeout) {
        long start = System.nanoTime();
        try {
            cursor.waits.await(() -> cursor.isPast(appended) || end.isDone(), timeout.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return cursor.isPast(appended)
                && verifier.isInStore(
                        appended.partition(),
                        cursor.at(appended.partition()),
                        timeout.toNanos() - (System.nanoTime() - start));
    }

    @Override
    public boolean canPass(String stream) {
        return cursor.scope.stream() == null || stream.equals(cursor.scope.stream());
    }

    /** Closes and waits uninterruptibly for the end, then rethrows any failure. */
    public void closeAndJoin() {
        close();
        var unused = end.join();
        join();
    }

    @Override
    public void close() {
        stop();
        context.divergences().remove(this);
    }

    private void stop() {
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
            int first = context.firstNode();
            for (int attempts = 0; !isClosed(); attempts++) {
                if (attempts == context.dispatcher().addresses().size()) {
                    started.countDown();
                }
                follow(context.node(first + attempts));
            }
        } catch (RuntimeException | Error e) {
            thrown = CauseChain.unchecked(e);
            if (!name.isEmpty()) {
                LOG.log(Level.ERROR, name + " has stopped because of an error", e);
                if (e instanceof DivergedException diverged && !isClosed()) {
                    context.divergences().put(this, diverged);
                }
            }
        }
        state = ended(thrown);
        stop();
        started.countDown();
        end.complete(Optional.ofNullable(thrown));
        cursor.waits.onMoved();
    }

    private boolean isClosed() {
        return closing.getCount() == 0;
    }

    /** Subscribes on one node and delivers events until the connection fails. */
    private void follow(NodeAddress node) {
        long startNanos = System.nanoTime();
        try {
            OpenedConnection opened = context.connector().open(node);
            connection = opened.connection();
            if (!isClosed()) {
                opened.socket().setSoTimeout(readTimeout.millis());
                gaps.isOldNode = opened.timeMillis() == 0;
                start(opened.timeMillis());
                read(opened.connection(), opened.socket(), opened.partitions());
            }
        } catch (SocketTimeoutException e) {
            if (connection != null) {
                readTimeout.onExpired(unavailable.size());
            }
            onLost(node, "silent");
        } catch (NodeConnector.LoginRejectedException e) {
            if (context.connector().unreachable().isLoginRejected()) {
                throw new RefusedException(String.valueOf(e.getMessage()));
            }
            onLost(node, e.getMessage());
        } catch (IOException e) {
            onLost(node, e.getMessage());
        } finally {
            drop();
        }
        backOff(System.nanoTime() - startNanos);
    }

    /** Fixes the start at the first connection. */
    private void start(long serverMillis) throws IOException {
        if (cursor.startMillis == AnchoredPositions.NOT_STARTED) {
            cursor.start(serverMillis);
            started.countDown();
        }
    }

    private void read(RespConnection server, Socket socket, int partitionCount) throws IOException {
        verifyHistory(server);
        List<Integer> partitions = cursor.scope.partitionsOf(partitionCount);
        partitions.removeAll(unavailable.keySet());
        if (partitions.isEmpty()) {

            throw new IOException("the subscribed partitions are unavailable");
        }
        SubscriptionConnection link =
                new SubscriptionConnection(server, partitions, cursor, names, history, gaps);
        if (cursor.scope.stream() != null) {
            new StreamResumeCheck(link).run();
        }
        if (feedName == null) {
            readPushes(link, socket);
        } else {
            readFeed(new FeedReader(link, feedName, this::reportCaughtUp), socket);
        }
    }

    private void readFeed(FeedReader feed, Socket socket) throws IOException {
        while (!isClosed()) {
            feed.read(this::onConnected, this::isClosed);
            readTimeout.onData(socket);
        }
    }

    private void onConnected() {
        if (state.status() != Status.RUNNING) {
            state = RUNNING;
        }
    }

    private void readPushes(SubscriptionConnection link, Socket socket) throws IOException {
        State connected =
                unavailable.isEmpty()
                        ? RUNNING
                        : waiting("unavailable partitions " + unavailable.keySet());
        PushedEventReader pushes = new PushedEventReader(link, this::reportCaughtUp);
        pushes.subscribe(cursor.scope.partitions().isEmpty() && unavailable.isEmpty(), checkedKey);
        while (!isClosed() && !hasPartitionReturned()) {
            if (pushes.awaitPush() && !state.equals(connected)) {
                state = connected;
            }
            pushes.read();
            readTimeout.onData(socket);
        }
    }

    private void reportCaughtUp() {
        if (unavailable.isEmpty()) {
            cursor.hasCaughtUp = true;
            onCaughtUp.accept(positions());
        }
    }

    /**
     * Checks the checkpoints against this node, and leaves out the partitions that it cannot read,
     * if the subscription can do without them.
     */
    private void verifyHistory(RespConnection server) throws IOException {
        var unused = hasPartitionReturned();
        Map<ScanTarget, AnchoredCheckpoint> passed = cursor.passed();
        passed.keySet().removeIf(log -> unavailable.containsKey(log.partition()));
        boolean needsAll = feedName != null || cursor.scope.stream() != null;
        Map<ScanTarget, AnchoredCheckpoint> verified =
                history.verify(
                        server,
                        passed,
                        log -> {
                            if (!needsAll) {
                                unavailable.put(log.partition(), history.send(log, log.last()));
                            }
                        });
        for (Map.Entry<ScanTarget, AnchoredCheckpoint> log : verified.entrySet()) {
            cursor.skipTo(log.getKey(), log.getValue());
        }
        if (needsAll && verified.size() < passed.size()) {
            throw new IOException("a subscribed partition is unavailable");
        }
    }

    /** Returns true if a partition that was left out is available again, and includes it. */
    private boolean hasPartitionReturned() {
        if (unavailable.isEmpty()) {
            return false;
        }
        unavailable.replaceAll((partition, probe) ->
                probe.isCompletedExceptionally()
                        ? history.send(cursor.logOf(partition), cursor.logOf(partition).last())
                        : probe);
        return unavailable
                .values()
                .removeIf(probe -> probe.isDone() && !probe.isCompletedExceptionally());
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
                followedNanos > STABLE_NANOS
                        ? 0
                        : Math.min(Math.max(5, 2 * pauseMillis), MAX_BACKOFF_MILLIS);
        try {
            var unused = closing.await(pauseMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            closing.countDown(); // an interrupt stops the subscription
        }
    }
}
