package io.sierra.client.internal.connection;

import io.sierra.client.SierraException;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.Connector.LoginRefusedException;
import io.sierra.client.internal.connection.Connector.Opened;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends commands and retries them until their timeout: immediately on another node after a lost
 * connection, and with backoff after a temporary error. Event ids make retried appends safe.
 *
 * <p>The timer thread owns the {@link Route}. Other threads read it, and submit tasks to change it.
 */
public final class Calls implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private static final String CLOSED = "the client is closed";

    private static final long TICK_MILLIS = 50;
    private static final long FIRST_PAUSE_MILLIS = 5;
    private static final long LONGEST_PAUSE_MILLIS = 500;

    /** How long a node may leave calls unanswered before it gets a health check. */
    static final long SILENCE_NANOS = 1_500_000_000;

    private static final int SIGN_OF_LIFE_MILLIS = 1_500;

    /**
     * How long a connection may be silent before it is closed even if its node is healthy, because
     * a middlebox may have dropped it. By default, servers reply to an append within 10 seconds.
     */
    private static final long LONGEST_SILENCE_NANOS = 15_000_000_000L;

    /** How long a node may keep rejecting a call before the client fails over. */
    private static final long REFUSAL_NANOS = 1_000_000_000;

    /** Codes of temporary errors, after which nothing is stored. */
    private static final Set<String> TEMPORARY =
            Set.of(
                    "TRYAGAIN",
                    "MAILBOXFULL",
                    "CLUSTERDOWN",
                    "ACTORSTOPPED",
                    "INSUFFICIENTREPLICAS");

    /** Codes of errors in the request itself, which a retry cannot fix. */
    private static final Set<String> FINAL = Set.of("INVALIDARG", "NOPERM", "NOAUTH", "ERR");

    /** Codes of errors after which the write may or may not be stored. */
    private static final Set<String> UNKNOWN =
            Set.of("UNKNOWN", "WRITEERR", "TIMEOUT", "QUORUMFAILED");

    private static final Pattern CURRENT_VERSION =
            Pattern.compile("current stream version is (empty|\\d+)");

    private static final Pattern VERSIONS =
            Pattern.compile(CURRENT_VERSION.pattern() + " but expected (\\d+)");

    private final List<NodeAddress> nodes;
    private final Connector connector;
    private final ExceptionFactory exceptions;
    private final long patienceNanos;
    private final ScheduledExecutorService timer;

    /** Runs blocking work, such as health checks. */
    private final ExecutorService helpers;

    private final List<Session> sessions = new CopyOnWriteArrayList<>();

    /** Calls that are waiting for their next attempt. */
    private final Set<Call<?>> paused = ConcurrentHashMap.newKeySet();

    /** Completes when the partition count is known or the client is closed. */
    private final CompletableFuture<Void> connected = new CompletableFuture<>();

    @Published private volatile Route route;

    /**
     * An immutable snapshot of where calls are sent.
     *
     * @param partitions the store's partition count; 0 before the first connection
     * @param nodeIndex the position of the current session's node in {@code nodes}
     * @param current the session for all calls that are not routed to a leader
     */
    private record Route(int partitions, Leaders leaders, int nodeIndex, Session current) {}

    /**
     * Creates the dispatcher of one client.
     *
     * @param nodes the addresses, in failover order
     * @param partitions the store's partition count; 0 if not yet known
     */
    public Calls(
            List<NodeAddress> nodes,
            Connector connector,
            ExceptionFactory exceptions,
            Duration patience,
            int partitions) {
        this.exceptions = exceptions;
        this.nodes = List.copyOf(nodes);
        this.connector = connector;
        this.patienceNanos = patience.toNanos();
        this.timer = Executors.newSingleThreadScheduledExecutor(daemons("sierra-client-timer"));
        this.helpers = Executors.newCachedThreadPool(daemons("sierra-client-helper"));
        this.route = newRoute(partitions, /* nodeIndex= */ 0);
        var unused =
                timer.scheduleWithFixedDelay(
                        this::watch, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static ThreadFactory daemons(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    private Route newRoute(int partitions, int nodeIndex) {
        return new Route(
                partitions,
                new Leaders(nodes, connector, this, Math.max(1, partitions)),
                nodeIndex,
                begin(nodes.get(nodeIndex), partitions));
    }

    /** Creates a session, which connects on first use. */
    public Session begin(NodeAddress node) {
        return begin(node, route.partitions());
    }

    private Session begin(NodeAddress node, int partitions) {
        Session session = new Session(node, this, Math.max(1, partitions));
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
    private void tell(Runnable message) {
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
            throw exceptions.unavailable("no node has responded yet" + places());
        }
        return known;
    }

    public boolean hasConnected() {
        return route.partitions() > 0;
    }

    public CompletableFuture<RespValue> ping() {
        return start(
                new Call<>(RespConnection.encode(List.of("PING")), Call.READ, RespReader::read));
    }

    /** Records the partition count, which enables routing appends to leaders. */
    private void onPartitions(int count) {
        try {
            if (!hasConnected()) {
                route = newRoute(count, route.nodeIndex());
            }
        } finally {
            connected.complete(null);
        }
    }

    public ExceptionFactory exceptions() {
        return exceptions;
    }

    public long patienceNanos() {
        return patienceNanos;
    }

    /** Starts a call. The future completes on an I/O thread, which callbacks must not block. */
    public <T> CompletableFuture<T> start(Call<T> call) {
        send(call);
        return call.answer;
    }

    /** Sends a call and waits for its reply. */
    public <T> T call(Call<T> call) {
        return await(start(call));
    }

    /** Starts a call whose future completes in the common pool, where callbacks may block. */
    public <T, R> CompletableFuture<R> startAsync(Call<T> call, Function<T, R> conversion) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        var unused =
                start(call)
                        .whenCompleteAsync((value, failure) -> {
                            if (failure == null) {
                                var unusedAnswer =
                                        answer.completeAsync(
                                                () -> conversion.apply(value), Runnable::run);
                            } else {
                                answer.completeExceptionally(failure);
                            }
                        });
        return answer;
    }

    private void send(Call<?> call) {
        send(call, patienceNanos);
    }

    private void send(Call<?> call, long patienceForRoomNanos) {
        if (isClosed()) {
            giveUp(call, CLOSED);
        } else {
            Route now = route;
            Session chosen =
                    call.isAppend()
                            ? now.leaders().choose(call.keyHash, now.current())
                            : now.current();
            chosen.send(call, patienceForRoomNanos);
        }
    }

    /** Waits for a reply, and rethrows the failure of the call. */
    public <T> T await(CompletableFuture<T> answer) {
        try {
            return answer.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw exceptions.outcomeUnknown("interrupted while waiting for the reply");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SierraException failure) {
                failure.fillInStackTrace(); // show the caller's stack, not the I/O thread's
                throw failure;
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    public RespConnection open(NodeAddress node) throws IOException {
        Opened opened = connector.open(node);
        if (!hasConnected()) {
            tell(() -> onPartitions(opened.partitions()));
            connected.join(); // the partition count must be known before any call completes
        }
        route.leaders().onNode(node, opened.index());
        return opened.connection();
    }

    /** Runs a task that may block on a background thread. */
    void help(Runnable task) {
        try {
            helpers.execute(task);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    /** Records the partition leader that the reply to an append named. */
    void onLeader(int keyHash, int leader) {
        route.leaders().onLeader(keyHash, leader);
    }

    void onRefused(Call<?> call, Session session, String refusal) {
        String code = new RespValue.Failed(refusal).code();
        if (UNKNOWN.contains(code)) {
            call.mayBeDone = true;
        } else if (!TEMPORARY.contains(code) && !isAheadOfOthers(call, refusal)) {
            call.answer.completeExceptionally(failureOf(call, code, refusal));
            return;
        }
        tell(() -> noteRefusal(call, session, code));
        repeat(call, refusal);
    }

    /** Fails over if the session's node is stopping or has rejected the call for too long. */
    private void noteRefusal(Call<?> call, Session session, String code) {
        long now = System.nanoTime();
        if (call.refusedNanos == 0) {
            call.refusedNanos = now;
        }
        if (code.equals("ACTORSTOPPED") || now - call.refusedNanos > REFUSAL_NANOS) {
            call.refusedNanos = 0;
            route.leaders().forget(session);
            moveOn(session);
        }
    }

    /**
     * Returns true if a retried append expects a version that the stream has not reached yet. The
     * retry has then overtaken earlier appends, and its first copy may still succeed.
     */
    private static boolean isAheadOfOthers(Call<?> call, String refusal) {
        Matcher versions = VERSIONS.matcher(refusal);
        return call.mayBeDone
                && versions.find()
                && versionOf(versions.group(1)) < Long.parseLong(versions.group(2));
    }

    private static long versionOf(String text) {
        return text.equals("empty") ? -1 : Long.parseLong(text);
    }

    /** Returns true if the error is permanent on every node. */
    public static boolean isFinal(String refusal) {
        return FINAL.contains(new RespValue.Failed(refusal).code());
    }

    /** Returns true if a retry may succeed, or find that the first attempt did. */
    public static boolean mayPass(String refusal) {
        String code = new RespValue.Failed(refusal).code();
        return TEMPORARY.contains(code) || UNKNOWN.contains(code);
    }

    private SierraException failureOf(Call<?> call, String code, String refusal) {
        if (code.equals("WRONGVER")) {
            Matcher version = CURRENT_VERSION.matcher(refusal);
            return exceptions.conflict(refusal, version.find() ? versionOf(version.group(1)) : -1);
        }
        if (code.equals("IDCONFLICT")) {
            return exceptions.idConflict(refusal);
        }
        return call.mayHaveStored()
                ? exceptions.outcomeUnknown(
                        "the first attempt got no reply, and the retry was rejected: " + refusal)
                : exceptions.refused(refusal);
    }

    /** Fails a call whose reply cannot be decoded, which a retry would not fix. */
    void onUnreadable(Call<?> call, IOException reason) {
        call.mayBeDone = true;
        giveUp(call, String.valueOf(reason.getMessage()));
    }

    void onLost(Call<?> call, IOException reason, boolean wasSent) {
        if (wasSent) {
            call.mayBeDone = true;
        }
        if (reason instanceof LoginRefusedException && connector.unreachable().isLoginRefused()) {
            call.answer.completeExceptionally(
                    failureOf(call, "", String.valueOf(reason.getMessage())));
        } else {
            repeat(call, String.valueOf(reason.getMessage()));
        }
    }

    private void repeat(Call<?> call, String reason) {
        if (call.answer.isDone()) {
            return;
        }
        int attempt = call.attempts++;
        long pause =
                attempt < nodes.size() - 1
                        ? 0
                        : Math.min(
                                FIRST_PAUSE_MILLIS << Math.min(attempt, 10), LONGEST_PAUSE_MILLIS);
        long left = patienceNanos - (System.nanoTime() - call.startedNanos);
        if (left < TimeUnit.MILLISECONDS.toNanos(pause)) {
            giveUp(call, reason);
            return;
        }
        paused.add(call);
        try {
            var unused = timer.schedule(() -> resume(call), pause, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            resume(call);
        }
    }

    /** Resends a paused call. Doing this on a single thread keeps retried appends in order. */
    private void resume(Call<?> call) {
        if (paused.remove(call)) {
            send(call, /* patienceForRoomNanos= */ 0);
        }
    }

    /** Fails a call that got no usable reply. */
    void giveUp(Call<?> call, String reason) {
        String text = reason + places();
        call.answer.completeExceptionally(
                call.mayHaveStored()
                        ? exceptions.outcomeUnknown(text)
                        : exceptions.unavailable(text));
    }

    private String places() {
        String reasons = connector.unreachable().toString();
        return reasons.isEmpty() ? " at " + route.current().node : " (" + reasons + ")";
    }

    void onEnd(Session session, IOException reason) {
        route.leaders().forget(session);
        tell(() -> {
            if (session == route.current()) {
                LOG.log(
                        System.Logger.Level.DEBUG,
                        "{0} is lost: {1}",
                        session.node,
                        reason.getMessage());
                moveOn(session);
                sessions.remove(session);
            }
        });
    }

    /** Routes new calls to the next node. Calls in flight may still get their replies. */
    private void moveOn(Session session) {
        replace(session, (route.nodeIndex() + 1) % nodes.size());
    }

    /** Replaces the current session, unless {@code session} has already been replaced. */
    private void replace(Session session, int nodeIndex) {
        Route before = route;
        if (session == before.current()) {
            route =
                    new Route(
                            before.partitions(),
                            before.leaders(),
                            nodeIndex,
                            begin(nodes.get(nodeIndex)));
        }
    }

    private void watch() {
        for (Session session : sessions) {
            session.expire();
            session.overtake();
            long silentNanos = session.silentNanos();
            if (silentNanos > LONGEST_SILENCE_NANOS) {
                session.close(new IOException("timed out waiting for data from the server"));
            } else if (session.isToBeAsked()) {
                helpers.execute(() -> ask(session));
            }
        }
        Route now = route;
        List<Session> left =
                sessions.stream()
                        .filter(session ->
                                session != now.current()
                                        && !now.leaders().uses(session)
                                        && session.isIdle())
                        .toList();
        sessions.removeAll(left);
        left.forEach(
                session -> session.close(new IOException("the client switched to another node")));
    }

    /** Checks a node's health by opening a new connection, which fails if the node is frozen. */
    private void ask(Session session) {
        try {
            connector.open(session.node, SIGN_OF_LIFE_MILLIS).connection().close();
            tell(() -> sendAgain(session));
        } catch (IOException e) {
            session.close(new IOException("connection health check failed: " + e.getMessage(), e));
            onEnd(session, e);
        }
    }

    /** Resends calls on new connections if the node is healthy but its connections are silent. */
    private void sendAgain(Session session) {
        if (session.leaveIfSilent()) {
            LOG.log(System.Logger.Level.DEBUG, "connections to {0} are silent", session.node);
            route.leaders().leave(session);
            replace(session, route.nodeIndex());
            session.takeUnanswered().forEach(call -> send(call, /* patienceForRoomNanos= */ 0));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        connected.complete(null);
        IOException reason = new IOException(CLOSED);
        sessions.forEach(session -> session.close(reason));
        paused.forEach(this::resume);
        helpers.shutdown();
    }
}
