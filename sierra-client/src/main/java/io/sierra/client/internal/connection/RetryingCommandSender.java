package io.sierra.client.internal.connection;

import io.sierra.client.ConflictException;
import io.sierra.client.IdConflictException;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraException;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeConnector.LoginRejectedException;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.reply.ErrorReplyClassifier;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends commands and retries them until their timeout: immediately on another node after a lost
 * connection, and with backoff after a temporary error. Event ids make retried appends safe.
 *
 * <p>The timer thread owns the {@link Route}. Other threads read it, and submit tasks to change it.
 */
public final class RetryingCommandSender implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private static final String CLOSED = "the client is closed";

    private static final long TICK_MILLIS = 50;
    private static final long RECHECK_MILLIS = 2_000;
    private static final long INITIAL_BACKOFF_MILLIS = 5;
    private static final long MAX_BACKOFF_MILLIS = 500;

    /** How long a node may leave calls unanswered before it gets a health check. */
    static final long HEALTH_CHECK_AFTER_NANOS = 1_500_000_000;

    private static final int HEALTH_CHECK_TIMEOUT_MILLIS = 1_500;

    /**
     * How long a connection may be silent before it is closed even if its node is healthy, because
     * a middlebox may have dropped it. By default, servers reply to an append within 10 seconds.
     */
    private static final long MAX_SILENCE_NANOS = 15_000_000_000L;

    /** How long a connection may be silent before the client asks for the partitions' leaders. */
    private static final long SLOW_NANOS = 300_000_000;

    /** How long a node may keep rejecting a call before the client fails over. */
    private static final long FAILOVER_AFTER_NANOS = 1_000_000_000;

    /** Codes of errors in the request itself, which a retry cannot fix. */
    private static final Set<String> PERMANENT = Set.of("INVALIDARG", "NOPERM", "NOAUTH", "ERR");

    private static final Pattern CURRENT_VERSION =
            Pattern.compile("current stream version is (empty|\\d+)");

    private static final Pattern VERSIONS =
            Pattern.compile(CURRENT_VERSION.pattern() + " but expected (\\d+)");

    private final List<NodeAddress> nodes;
    private final NodeConnector connector;
    private final NodeDiscovery discovery;
    private final long timeoutNanos;
    private final ScheduledExecutorService timer;

    /** Runs blocking work, such as health checks. */
    private final ExecutorService backgroundExecutor;

    private final List<NodeConnectionPool> sessions = new CopyOnWriteArrayList<>();

    /** Calls that are waiting for their next attempt. */
    private final Set<RemoteCall<?>> paused = ConcurrentHashMap.newKeySet();

    /** The unfinished appends, by {@link RemoteCall#partition}. */
    private final Map<Integer, AppendQueue> appends = new ConcurrentHashMap<>();

    private final AtomicLong queuedAppendBytes = new AtomicLong();

    /** Completes when the partition count is known or the client is closed. */
    private final CompletableFuture<Void> connected = new CompletableFuture<>();

    private final AtomicLong connectionEpoch = new AtomicLong();

    @Published private volatile Route route;

    // What the last tick has seen. Timer thread only.
    private int knownMoves;
    private boolean wasAnyListedNodeReachable = true;

    /**
     * An immutable snapshot of where calls are sent.
     *
     * @param partitions the store's partition count; 0 before the first connection
     * @param current the session for all calls that are not routed to a leader
     */
    private record Route(int partitions, LeaderRouter leaders, NodeConnectionPool current) {}

    /**
     * Creates the dispatcher of one client.
     *
     * @param nodes the addresses, in failover order
     * @param partitions the store's partition count; 0 if not yet known
     */
    public RetryingCommandSender(
            List<NodeAddress> nodes, NodeConnector connector, Duration timeout, int partitions) {
        this.nodes = List.copyOf(nodes);
        this.connector = connector;
        this.discovery = new NodeDiscovery(this.nodes, connector, this);
        this.timeoutNanos = timeout.toNanos();
        this.timer =
                Executors.newSingleThreadScheduledExecutor(
                        DaemonThreads.named("sierra-client-timer"));
        this.backgroundExecutor =
                Executors.newCachedThreadPool(DaemonThreads.named("sierra-client-helper"));
        this.route = newRoute(partitions, nodes.get(0));
        var unused =
                timer.scheduleWithFixedDelay(
                        this::checkSessions, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
        var unusedRecheck =
                timer.scheduleWithFixedDelay(
                        this::recheckListed, RECHECK_MILLIS, RECHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private Route newRoute(int partitions, NodeAddress node) {
        LeaderRouter leaders = new LeaderRouter(discovery, this, Math.max(1, partitions));
        return new Route(partitions, leaders, newSession(node, leaders));
    }

    /**
     * Returns the listed addresses, and also the discovered addresses if no listed node is
     * reachable.
     */
    public List<NodeAddress> addresses() {
        return connector.unreachable().isAnyListedNodeReachable() ? nodes : discovery.addresses();
    }

    /** Records which node has answered at an address; -1 for a single server. */
    public void onConnected(NodeAddress node, int index) {
        discovery.onConnected(node, index);
    }

    /** Creates a session, which connects on first use. */
    NodeConnectionPool newSession(NodeAddress node) {
        return newSession(node, route.leaders());
    }

    private NodeConnectionPool newSession(NodeAddress node, LeaderRouter leaders) {
        NodeConnectionPool session = new NodeConnectionPool(node, this, leaders);
        sessions.add(session);
        if (isClosed()) { // a concurrent close() may have missed the new session
            session.close(new IOException(CLOSED));
        }
        return session;
    }

    private boolean isClosed() {
        return timer.isShutdown();
    }

    /** Runs a task on the timer thread. Retries that are scheduled later see its effects. */
    private void runOnTimer(Runnable message) {
        try {
            timer.execute(message);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    /** Returns the partition count. If it is unknown, starts connecting and throws. */
    public int partitions() {
        int known = route.partitions();
        if (known == 0) {
            var unused = ping();
            throw new UnavailableException("no node has responded yet" + describeNodes());
        }
        return known;
    }

    public boolean hasConnected() {
        return route.partitions() > 0;
    }

    public CompletableFuture<RespValue> ping() {
        return start(newPing());
    }

    private static RemoteCall<RespValue> newPing() {
        return RemoteCall.of(List.of("PING"), RemoteCall.READ, RespReader::read);
    }

    /** Records the partition count, which enables routing appends to leaders. */
    private void onPartitions(int count) {
        try {
            if (!hasConnected()) {
                route = newRoute(count, route.current().node);
            }
        } finally {
            connected.complete(null);
        }
    }

    /**
     * Returns a number that changes whenever a connection is opened or lost. While it is unchanged,
     * the store's history cannot have been replaced.
     */
    public long connectionEpoch() {
        return connectionEpoch.get();
    }

    public long timeoutNanos() {
        return timeoutNanos;
    }

    /** Starts a call. The future completes on an I/O thread, which callbacks must not block. */
    public <T> CompletableFuture<T> start(RemoteCall<T> call) {
        if (isClosed()) {
            fail(call, CLOSED);
        } else if (call.isAppend()) {
            int partitions = route.partitions();
            if (partitions > 0) {
                call.partition = call.keyHash % partitions;
            }
            queueOf(call).add(call, timeoutNanos);
        } else {
            sessionFor(call).send(call, timeoutNanos);
        }
        return call.result;
    }

    /** Sends a call and waits for its reply. */
    public <T> T call(RemoteCall<T> call) {
        return await(start(call));
    }

    /** Starts a call whose future completes in the common pool, where callbacks may block. */
    public <T, R> CompletableFuture<R> startAsync(RemoteCall<T> call, Function<T, R> conversion) {
        CompletableFuture<R> result = new CompletableFuture<>();
        var unused =
                start(call)
                        .whenCompleteAsync((value, failure) -> {
                            if (failure == null) {
                                var unusedAnswer =
                                        result.completeAsync(
                                                () -> conversion.apply(value), Runnable::run);
                            } else {
                                result.completeExceptionally(failure);
                            }
                        });
        return result;
    }

    /** Sends a call again, without waiting for buffer space. */
    private void resend(RemoteCall<?> call) {
        if (isClosed()) {
            fail(call, CLOSED);
        } else if (call.isAppend()) {
            queueOf(call).resend(call);
        } else {
            sessionFor(call).send(call, /* timeoutNanos= */ 0);
        }
    }

    private AppendQueue queueOf(RemoteCall<?> append) {
        return appends.computeIfAbsent(
                append.partition,
                partition -> new AppendQueue(this::sessionFor, queuedAppendBytes));
    }

    /** Chooses the node for the next attempt of a call. */
    private NodeConnectionPool sessionFor(RemoteCall<?> call) {
        Route now = route;
        if (call.isAppend()) {
            return now.leaders().chooseLeader(call.keyHash, now.current());
        }
        // A read that has failed once does not return to a leader that may be cut off.
        if (call.scope < 0 || call.attempts > 0 || call.wasResent) {
            return now.current();
        }
        return call.isQuery && readsLocally()
                ? now.leaders().chooseReplica(call.scope, now.current())
                : now.leaders().chooseLeader(call.scope, now.current());
    }

    /** Waits for a reply, and rethrows the failure of the call. */
    public <T> T await(CompletableFuture<T> result) {
        try {
            return result.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new OutcomeUnknownException("interrupted while waiting for the reply");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SierraException failure) {
                failure.fillInStackTrace(); // show the caller's stack, not the I/O thread's
                throw failure;
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    OpenedConnection open(NodeAddress node) throws IOException {
        OpenedConnection opened;
        try {
            opened = connector.open(node);
        } catch (IOException e) {
            discovery.onFailed(node);
            throw e;
        }
        connector.guard().onMonitored(node, opened.socket());
        connectionEpoch.incrementAndGet();
        if (!hasConnected()) {
            runOnTimer(() -> onPartitions(opened.partitions()));
            connected.join(); // the partition count must be known before any call completes
        }
        onConnected(node, opened.index());
        return opened;
    }

    void runInBackground(Runnable task) {
        try {
            backgroundExecutor.execute(task);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    boolean readsLocally() {
        return connector.readModes().isLocal();
    }

    /** Records a partition's state according to the discovery. */
    void onPartition(int id, ClusterTopologySnapshot.Partition partition) {
        route.leaders().onLeader(id, partition.leader());
        route.leaders().leaderless().set(id, partition.isLeaderless());
    }

    /** Records the leader that the reply names, if any. One leader change suggests others. */
    void onAppendReply(RemoteCall<?> call) {
        if (route.leaders().onLeader(call.keyHash, call.leader)) {
            discovery.refreshSoon();
        }
    }

    void onRejected(RemoteCall<?> call, NodeConnectionPool session, String rejection) {
        String code = new RespValue.Failed(rejection).code();
        if (ErrorReplyClassifier.UNKNOWN_OUTCOME.contains(code)) {
            call.mayHaveExecuted = true;
        } else if (!isRetryable(rejection) && !hasOvertakenEarlierAppends(call, rejection)) {
            call.result.completeExceptionally(failureOf(call, code, rejection));
            return;
        }
        call.lastRejection = rejection;
        runOnTimer(() -> recordRejection(call, session, code));
        retry(call, rejection);
    }

    /** Fails over if the session's node is stopping or has rejected the call for too long. */
    private void recordRejection(RemoteCall<?> call, NodeConnectionPool session, String code) {
        long now = System.nanoTime();
        if (call.unservedSinceNanos == 0) {
            call.unservedSinceNanos = now;
        }
        if (code.equals("ACTORSTOPPED") || now - call.unservedSinceNanos > FAILOVER_AFTER_NANOS) {
            call.unservedSinceNanos = 0;
            leave(session);
        }
    }

    /** Routes new calls away from a node that is up, but does not serve them. */
    private void leave(NodeConnectionPool session) {
        route.leaders().stopUsing(session);
        route.leaders().forgetLeader(session.node);
        failOver(session, discovery.addresses());
        discovery.refreshSoon();
    }

    /**
     * Returns true if a retried append expects a version that the stream has not reached yet. The
     * retry has then overtaken earlier appends, and its first copy may still succeed.
     */
    private static boolean hasOvertakenEarlierAppends(RemoteCall<?> call, String rejection) {
        Matcher versions = VERSIONS.matcher(rejection);
        return call.mayHaveExecuted
                && versions.find()
                && versionOf(versions.group(1)) < Long.parseLong(versions.group(2));
    }

    private static long versionOf(String text) {
        return text.equals("empty") ? -1 : Long.parseLong(text);
    }

    /** Returns true if the error is permanent on every node. */
    public static boolean isPermanent(String rejection) {
        return PERMANENT.contains(new RespValue.Failed(rejection).code())
                || ErrorReplyClassifier.isSealed(rejection);
    }

    /** Returns true if a retry may succeed, or find that the first attempt did. */
    public static boolean isRetryable(String rejection) {
        String code = new RespValue.Failed(rejection).code();
        return (ErrorReplyClassifier.TEMPORARY.contains(code)
                        && !ErrorReplyClassifier.isSealed(rejection))
                || ErrorReplyClassifier.UNKNOWN_OUTCOME.contains(code);
    }

    private SierraException failureOf(RemoteCall<?> call, String code, String rejection) {
        if (code.equals("WRONGVER")) {
            Matcher version = CURRENT_VERSION.matcher(rejection);
            return new ConflictException(
                    rejection, version.find() ? versionOf(version.group(1)) : -1);
        }
        if (code.equals("IDCONFLICT")) {
            return new IdConflictException(rejection);
        }
        return call.mayHaveStored()
                ? new OutcomeUnknownException(
                        "the first attempt got no reply, and the retry was rejected: " + rejection)
                : new RefusedException(rejection);
    }

    /** Fails a call whose reply cannot be decoded, which a retry would not fix. */
    void onUnreadable(RemoteCall<?> call, IOException reason) {
        call.mayHaveExecuted = true;
        fail(call, String.valueOf(reason.getMessage()));
    }

    void onLost(RemoteCall<?> call, IOException reason, boolean wasSent) {
        if (wasSent) {
            call.mayHaveExecuted = true;
        }
        if (reason instanceof LoginRejectedException && connector.unreachable().isLoginRejected()) {
            call.result.completeExceptionally(
                    failureOf(call, "", String.valueOf(reason.getMessage())));
        } else {
            retry(call, String.valueOf(reason.getMessage()));
        }
    }

    private void retry(RemoteCall<?> call, String reason) {
        if (call.result.isDone()) {
            return;
        }
        int attempt = call.attempts++;
        long pause =
                attempt < nodes.size() - 1
                        ? 0
                        : Math.min(
                                INITIAL_BACKOFF_MILLIS << Math.min(attempt, 10),
                                MAX_BACKOFF_MILLIS);
        long left = timeoutNanos - (System.nanoTime() - call.startedNanos);
        if (left < TimeUnit.MILLISECONDS.toNanos(pause)) {
            fail(call, reason);
            return;
        }
        if (call.isAppend()) {
            queueOf(call).pause(call);
        }
        paused.add(call);
        try {
            var unused = timer.schedule(() -> resume(call), pause, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            resume(call);
        }
    }

    /** Resends a paused call, unless another thread has done so. */
    private void resume(RemoteCall<?> call) {
        if (paused.remove(call)) {
            resend(call);
        }
    }

    /** Fails a call that got no usable reply. */
    void fail(RemoteCall<?> call, String reason) {
        String text = reason + describeNodes();
        call.result.completeExceptionally(
                call.mayHaveStored()
                        ? new OutcomeUnknownException(text)
                        : new UnavailableException(text));
    }

    private String describeNodes() {
        String reasons = connector.unreachable().toString();
        return reasons.isEmpty() ? " at " + route.current().node : " (" + reasons + ")";
    }

    void onEnd(NodeConnectionPool session, IOException reason) {
        if (!isClosed()) {
            connectionEpoch.incrementAndGet();
            discovery.refreshSoon();
        }
        route.leaders().forget(session);
        runOnTimer(() -> {
            if (session == route.current()) {
                LOG.log(
                        System.Logger.Level.DEBUG,
                        "lost the connection to {0}: {1}",
                        session.node,
                        reason.getMessage());
                failOver(session, addresses());
                sessions.remove(session);
            }
        });
    }

    /**
     * Routes new calls to the next node, preferring one that is not known to be down. Calls in
     * flight may still get their replies.
     */
    private void failOver(NodeConnectionPool session, List<NodeAddress> all) {
        if (session != route.current()) {
            return;
        }
        List<NodeAddress> next = new ArrayList<>(all);
        Collections.rotate(next, -1 - all.indexOf(session.node));
        List<NodeAddress> down =
                next.stream()
                        .takeWhile(node -> !connector.unreachable().isReachable(node))
                        .toList();
        if (down.size() == next.size()) {
            replace(session, next.get(0));
        } else {
            connector.guard().ask(down, connector::probe); // they may be back
            replace(session, next.get(down.size()));
        }
    }

    /** Replaces the current session, unless {@code session} has already been replaced. */
    private void replace(NodeConnectionPool session, NodeAddress node) {
        Route before = route;
        if (session == before.current()) {
            route = new Route(before.partitions(), before.leaders(), newSession(node));
        }
    }

    /** Notices that a listed node is gone or replaced, even if all calls go to discovered nodes. */
    private void recheckListed() {
        connector.guard().recheck(connector::probe);
        if (sessions.stream().allMatch(this::isListed)) {
            return;
        }
        for (NodeConnectionPool session : sessions) {
            if (isListed(session) && session.isIdle() && !session.isClosed()) {
                session.send(newPing(), /* timeoutNanos= */ 0);
            }
        }
    }

    private boolean isListed(NodeConnectionPool session) {
        return nodes.contains(session.node);
    }

    private void forgetReplacedStore() {
        int moves = connector.guard().moves();
        if (moves != knownMoves) {
            knownMoves = moves;
            discovery.addresses().forEach(route.leaders()::forgetLeader);
            discovery.forget();
        }
    }

    /** Leaves a discovered node when a listed address starts to work again. */
    private void returnToListed() {
        Optional<NodeAddress> reachable =
                nodes.stream().filter(connector.unreachable()::isReachable).findFirst();
        if (!wasAnyListedNodeReachable && !isListed(route.current())) {
            reachable.ifPresent(node -> replace(route.current(), node));
        }
        wasAnyListedNodeReachable = reachable.isPresent();
    }

    private void checkSessions() {
        forgetReplacedStore();
        returnToListed();
        discovery.onTick(route.current().node);
        checkQueuedAppends();
        for (NodeConnectionPool session : sessions) {
            session.expire();
            session.resendBlockedCalls();
            long silentNanos = session.silentNanos();
            if (silentNanos > SLOW_NANOS) {
                discovery.onSlowCalls();
            }
            if (silentNanos > MAX_SILENCE_NANOS) {
                session.close(new IOException("timed out waiting for data from the server"));
            } else if (session.claimHealthCheck()) {
                backgroundExecutor.execute(() -> checkHealth(session));
            }
        }
        Route now = route;
        List<NodeConnectionPool> left =
                sessions.stream()
                        .filter(session ->
                                session != now.current()
                                        && !now.leaders().uses(session)
                                        && session.isIdle())
                        .toList();
        sessions.removeAll(left);
        left.forEach(session ->
                session.close(
                        new IOException(
                                "the client switched to another node and closed this connection; it"
                                    + " retries unanswered calls until their timeout expires")));
    }

    /** Fails the queued appends that have timed out, and sends those whose route has changed. */
    private void checkQueuedAppends() {
        long expiredNanos = System.nanoTime() - timeoutNanos;
        for (AppendQueue queue : appends.values()) {
            for (RemoteCall<?> call : queue.startedBefore(expiredNanos)) {
                fail(call, "timed out waiting for other appends to the same partition");
            }
            queue.sendReady(/* timeoutNanos= */ 0);
        }
    }

    /** Checks a node's health by opening a new connection, which fails if the node is frozen. */
    private void checkHealth(NodeConnectionPool session) {
        try {
            connector.open(session.node, HEALTH_CHECK_TIMEOUT_MILLIS).connection().close();
            runOnTimer(() -> resendOverdueReads(session));
            runOnTimer(() -> resendIfSilent(session));
        } catch (IOException e) {
            discovery.onFailed(session.node);
            session.close(new IOException("connection health check failed: " + e.getMessage(), e));
            onEnd(session, e);
        }
    }

    /** Moves to another node if this node accepts connections, but leaves a read unanswered. */
    private void resendOverdueReads(NodeConnectionPool session) {
        if (discovery.addresses().size() > 1) {
            List<RemoteCall<?>> overdue = session.takeOverdueReads();
            if (!overdue.isEmpty()) {
                leave(session);
                overdue.forEach(this::resend);
            }
        }
    }

    /** Resends calls on new connections if the node is healthy but its connections are silent. */
    private void resendIfSilent(NodeConnectionPool session) {
        if (session.isSilent()) {
            LOG.log(
                    System.Logger.Level.DEBUG,
                    "connections to {0} are not responding; reconnecting",
                    session.node);
            route.leaders().stopUsing(session);
            replace(session, route.current().node);
            session.takeResendable().forEach(this::resend);
            session.abandon(); // only now, or new appends could overtake the resent ones
            discovery.refreshSoon(); // the node may be cut off, and no longer a leader
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        connected.complete(null);
        IOException reason = new IOException(CLOSED);
        sessions.forEach(session -> session.close(reason));
        paused.forEach(this::resume);
        backgroundExecutor.shutdown();
    }
}
