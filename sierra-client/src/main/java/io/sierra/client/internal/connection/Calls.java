package io.sierra.client.internal.connection;

import io.sierra.client.SierraException;
import io.sierra.client.UnavailableException;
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
 * Sends commands, and repeats them while they may still succeed: at once on another node if one is
 * lost, and after a pause if the refusal is temporary. Appends have ids, so they are stored only
 * once.
 *
 * <p>The timer's thread owns the route of the calls. Others read it, and send messages to change
 * it.
 */
public final class Calls implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private static final String CLOSED = "the client is closed";

    private static final long TICK_MILLIS = 50;
    private static final long FIRST_PAUSE_MILLIS = 5;
    private static final long LONGEST_PAUSE_MILLIS = 500;

    /** Silence after which a node that owes answers is asked for a sign of life. */
    static final long SILENCE_NANOS = 1_500_000_000;

    private static final int SIGN_OF_LIFE_MILLIS = 1_500;

    /**
     * Silence after which a connection is closed although its node is alive: a device between them
     * may have dropped it. Servers answer each append within 10 seconds by default.
     */
    private static final long LONGEST_SILENCE_NANOS = 15_000_000_000L;

    /** Time for which a node may refuse before another one is tried. */
    private static final long REFUSAL_NANOS = 1_000_000_000;

    /** Temporary refusals; nothing is stored. */
    private static final Set<String> TEMPORARY =
            Set.of(
                    "TRYAGAIN",
                    "MAILBOXFULL",
                    "CLUSTERDOWN",
                    "ACTORSTOPPED",
                    "INSUFFICIENTREPLICAS");

    /** Refusals of the request itself, which are permanent. */
    private static final Set<String> FINAL = Set.of("INVALIDARG", "NOPERM", "NOAUTH", "ERR");

    /** Errors that leave open whether anything is stored. */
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

    /** Threads that ask nodes for a sign of life. */
    private final ExecutorService helpers;

    private final List<Session> sessions = new CopyOnWriteArrayList<>();

    /** Calls between two attempts. */
    private final Set<Call<?>> paused = ConcurrentHashMap.newKeySet();

    /** Completes when the route has the number of partitions, or the client is closed. */
    private final CompletableFuture<Void> connected = new CompletableFuture<>();

    @Published private volatile Route route;

    /**
     * Where calls go.
     *
     * @param partitions of the store; 0 if no node has told yet
     * @param nodeIndex of the current session's node
     * @param current session that takes all calls without a better place
     */
    private record Route(int partitions, Leaders leaders, int nodeIndex, Session current) {}

    /**
     * Creates the calls of one client.
     *
     * @param nodes in the order in which to try them
     * @param partitions of the store; 0 if no node has told yet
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

    /** Begins a session, which connects when it is used. */
    public Session begin(NodeAddress node) {
        return begin(node, route.partitions());
    }

    private Session begin(NodeAddress node, int partitions) {
        Session session = new Session(node, this, Math.max(1, partitions));
        sessions.add(session);
        if (isClosed()) { // closing may have missed it
            session.close(new IOException(CLOSED));
        }
        return session;
    }

    private boolean isClosed() {
        return timer.isShutdown();
    }

    /** Sends a message to the timer's thread. Calls that are repeated later see its effect. */
    private void tell(Runnable message) {
        try {
            timer.execute(message);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    /**
     * Number of partitions.
     *
     * @throws UnavailableException if no node has told yet; one is asked
     */
    public int partitions() {
        int known = route.partitions();
        if (known == 0) {
            var unused = ping();
            throw exceptions.unavailable("no node has responded yet" + places());
        }
        return known;
    }

    /** Whether a node has answered since the start. */
    public boolean hasConnected() {
        return route.partitions() > 0;
    }

    /** Completes when a node answers. */
    public CompletableFuture<RespValue> ping() {
        return start(
                new Call<>(RespConnection.encode(List.of("PING")), Call.READ, RespReader::read));
    }

    /** Notes the number of partitions, and begins to send appends to their leaders. */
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

    /** Starts a call. Its answer comes on a thread that must not be blocked. */
    public <T> CompletableFuture<T> start(Call<T> call) {
        send(call);
        return call.answer;
    }

    /** Makes a call and waits for its answer. */
    public <T> T call(Call<T> call) {
        return await(start(call));
    }

    /** Starts a call whose answer comes on a thread that the caller's code may block. */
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

    /** Waits for an answer; if the call has failed, throws the reason. */
    public <T> T await(CompletableFuture<T> answer) {
        try {
            return answer.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw exceptions.outcomeUnknown("interrupted while waiting for the reply");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SierraException failure) {
                failure.fillInStackTrace(); // the caller's trace, not that of our threads
                throw failure;
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    /** Connects to a node. */
    public RespConnection open(NodeAddress node) throws IOException {
        Opened opened = connector.open(node);
        if (!hasConnected()) {
            tell(() -> onPartitions(opened.partitions()));
            connected.join(); // a caller that gets an answer expects the partitions to be known
        }
        route.leaders().onNode(node, opened.index());
        return opened.connection();
    }

    /** Runs a task on a thread that may wait. */
    void help(Runnable task) {
        try {
            helpers.execute(task);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    /** Notes what an answer tells of the leader of a key's partition. */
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

    /** Leaves a node that has refused a call for too long. */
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
     * Whether a repeated append has overtaken earlier ones. This is not yet a conflict, as its
     * first copy may still be carried out.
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

    /** Whether every node would refuse this at any time. */
    public static boolean isFinal(String refusal) {
        return FINAL.contains(new RespValue.Failed(refusal).code());
    }

    /** Whether a repetition may succeed, or find that the first attempt has. */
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

    /** Ends a call whose answer cannot be read: repeating it would not help. */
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

    /** Repeats a call. A single thread does this, which keeps repeated appends in order. */
    private void resume(Call<?> call) {
        if (paused.remove(call)) {
            send(call, /* patienceForRoomNanos= */ 0);
        }
    }

    /** Ends a call without an answer. */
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

    /** Sends new calls to the next node; those under way may still be answered. */
    private void moveOn(Session session) {
        replace(session, (route.nodeIndex() + 1) % nodes.size());
    }

    /** Begins a new current session, unless this one has been replaced before. */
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

    /** Asks a node for a sign of life: a new connection, which only a frozen one refuses. */
    private void ask(Session session) {
        try {
            connector.open(session.node, SIGN_OF_LIFE_MILLIS).connection().close();
            tell(() -> sendAgain(session));
        } catch (IOException e) {
            session.close(new IOException("connection health check failed: " + e.getMessage(), e));
            onEnd(session, e);
        }
    }

    /** Sends calls over new connections if the node lives and the old ones are silent. */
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
