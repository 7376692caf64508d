package io.sierra.cluster.routing;

import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.concurrent.Published;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes appends from local clients to their partition leaders, and passes appends that other nodes
 * forward to the local replicas.
 *
 * <p>After a failover an append is retried at the new leader until it times out. Retries are safe
 * because event ids are assigned before the first attempt.
 *
 * <p>Thread-safe and non-blocking. Sinks and senders are called without holding a lock.
 */
public final class AppendRouter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AppendRouter.class);

    private final Partitioning partitioning;
    private final int ownNode;
    private final LocalAppender localAppends;
    private final AppendFeatureGate gate;
    private final PeerMessageSender sender;
    private final CommitVisibility visibility;
    private final long timeoutNanos;
    private final LongSupplier nanoClock;
    private final EventIdAssigner idAssigner;

    private final List<AppendQueue> queues = new ArrayList<>();

    private final Map<Integer, ForwardedAppendHandler> forwardingNodes = new ConcurrentHashMap<>();

    /** Results from remote leaders, held until local readers can see their events. */
    private final Map<PendingClientAppend, AppendResult> awaitingVisibility =
            new ConcurrentHashMap<>();

    /** Whether any queue may need {@link #onTick}. */
    @Published private volatile boolean needsTicks;

    @Published private volatile boolean closed;
    @Published private volatile AppendMemory memory = AppendMemory.UNLIMITED;

    /**
     * Creates the router of a node.
     *
     * @param timeout how long an append waits for its result
     * @param nanoClock as {@link System#nanoTime}
     * @param clock timestamps events that have no timestamp
     * @param random source of event ids for many threads, such as {@code
     *     ThreadLocalRandom::current}
     */
    public AppendRouter(
            Partitioning partitioning,
            int ownNode,
            LeaderLookup leaders,
            LocalAppender localAppends,
            AppendFeatureGate gate,
            PeerMessageSender sender,
            CommitVisibility visibility,
            Duration timeout,
            LongSupplier nanoClock,
            InstantSource clock,
            Supplier<RandomGenerator> random) {
        this.partitioning = partitioning;
        this.ownNode = ownNode;
        this.localAppends = localAppends;
        this.gate = gate;
        this.sender = sender;
        this.visibility = visibility;
        this.timeoutNanos = timeout.toNanos();
        this.nanoClock = nanoClock;
        this.idAssigner = new EventIdAssigner(clock, random);
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            int bucketId = partitioning.bucketOf(id);
            long firstSeries = random.get().nextLong();
            queues.add(new AppendQueue(id, bucketId, ownNode, leaders, nanoClock, firstSeries));
        }
    }

    /** Receives the results of local attempts on behalf of a client's sink. */
    private record AttemptSink(AppendRouter router, AppendSink clients) implements AppendSink {
        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {
            router.onLocalResult((AppendAttempt) request, result, RetryDecision.of(result));
        }

        @Override
        public void flush() {
            clients.flush();
        }
    }

    /** Submits an append. Returns the rejection, or null if the sink will receive the result. */
    public @Nullable Failure offer(AppendRequest request) {
        Command.Write command = idAssigner.stamp(request);
        int partitionId = partitioning.partitionOf(command.partitionKey());
        AppendQueue queue = queues.get(partitionId);
        AppendSink attemptSink = new AttemptSink(this, request.sink());
        long deadlineNanos = nanoClock.getAsLong() + timeoutNanos;
        Failure rejection =
                queue.add(
                        new PendingClientAppend(
                                request, command, partitionId, attemptSink, deadlineNanos));
        if (rejection == null) {
            needTicks();
            sendAttempts(queue);
        }
        return rejection;
    }

    private void needTicks() {
        if (!needsTicks) {
            needsTicks = true;
        }
    }

    private void sendAttempts(AppendQueue queue) {
        AppendAttempt attempt = queue.next();
        try {
            while (attempt != null) {
                sendAttempt(attempt);
                attempt = queue.nextAfterLast();
            }
        } finally {
            if (attempt != null) {
                queue.onSendFailed(); // for example, out of memory for the message
            }
        }
    }

    private void sendAttempt(AppendAttempt attempt) {
        if (!gate.admits(attempt, attempt.partitionId())) {
            Refused later = new Refused(new Failure.NoLeader(attempt.partitionId()));
            onLocalResult(attempt, later, RetryDecision.NOT_LEADER);
            attempt.sink().flush();
            return;
        }
        Failure rejection = trySend(attempt);
        if (rejection != null) {
            attempt.sink().onCompleted(attempt, new Refused(rejection));
            attempt.sink().flush();
        }
    }

    /** Sends an attempt; returns null if it is in flight, or else the immediate failure. */
    private @Nullable Failure trySend(AppendAttempt attempt) {
        if (attempt.node() == ownNode) {
            return localAppends.offer(attempt);
        }
        boolean sent = attempt.forward(sender);
        return sent ? null : new Failure.NoLeader(attempt.partitionId());
    }

    private void onLocalResult(AppendAttempt attempt, AppendResult result, RetryDecision decision) {
        AppendQueue queue = queues.get(attempt.partitionId());
        PendingClientAppend append = queue.onResult(attempt.seriesId(), attempt.number(), decision);
        if (append != null) {
            append.answer(result);
            sendAttempts(queue); // later appends may have waited for this result
        } else if (decision != RetryDecision.DECIDED) {
            attempt.endSeries();
        }
    }

    /** Handles another router's message. Out-of-order delivery is safe, but causes a retry. */
    public void onMessage(int fromNode, byte[] message) {
        onMessage(fromNode, ByteBuffer.wrap(message));
    }

    /** Like {@link #onMessage(int, byte[])}. Retains nothing of the buffer. */
    public void onMessage(int fromNode, ByteBuffer message) {
        try {
            if (message.hasRemaining() && message.get(message.position()) == MessageKinds.APPEND) {
                forwardingNodes
                        .computeIfAbsent(fromNode, this::newForwardingNode)
                        .onAppend(message, memory);
            } else if (AppendForwardingMessage.read(message)
                    instanceof AppendForwardingMessage.ResponseBatch(var answers)) {
                answers.forEach(this::onAnswer);
                answers.forEach(answer -> sendAttempts(queues.get(answer.partitionId())));
            }
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            LOG.warn("cannot decode a message from node {}: {}", fromNode, e.toString());
        }
    }

    /** Sets the budget of the appends that other nodes forward from now on. */
    public void setAppendMemory(AppendMemory budget) {
        memory = budget;
    }

    private ForwardedAppendHandler newForwardingNode(int node) {
        return new ForwardedAppendHandler(
                node, partitioning, this::offerForwarded, sender, visibility);
    }

    private @Nullable Failure offerForwarded(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        return gate.admits(request, partitionId)
                ? localAppends.offer(request)
                : new Failure.NoLeader(partitionId);
    }

    private void onAnswer(AppendForwardingMessage.Response answer) {
        int partitionId = answer.partitionId();
        AppendResult result = answer.result();
        AppendQueue queue = queues.get(partitionId);
        PendingClientAppend append =
                result instanceof AppendResult.Appended
                        ? queue.onStored(answer.series(), answer.number())
                        : queue.onResult(
                                answer.series(), answer.number(), RetryDecision.of(result));
        if (append == null) {
            return;
        }
        if (answer.revealedEnd() == 0) {
            append.answerNow(result);
            return;
        }
        awaitingVisibility.put(append, result);
        visibility.whenVisible(partitionId, answer.revealedEnd(), () -> onVisible(append));
        if (closed) {
            onVisible(append); // the waiter may never be released after close
        }
    }

    private void onVisible(PendingClientAppend append) {
        AppendResult result = awaitingVisibility.remove(append);
        if (result != null) {
            append.answerNow(result);
        }
    }

    /** Resumes a partition's appends after its leader has changed or become known. */
    public void onLeaderChanged(int partitionId) {
        AppendQueue queue = queues.get(partitionId);
        queue.onLeaderChanged();
        sendAttempts(queue);
    }

    public void onNodeDown(int node) {
        queues.forEach(queue -> queue.onGone(node));
        needTicks();
    }

    /** Retries appends and fails the appends that timed out. Call about every 20 ms. */
    public void onTick(long nowNanos) {
        if (!needsTicks) {
            return;
        }
        needsTicks = false;
        for (AppendQueue queue : queues) {
            if (queue.needsTicks()) {
                needsTicks = true;
                for (PendingClientAppend append : queue.onTick(nowNanos)) {
                    Failure reason = new Failure.NoLeader(append.partitionId());
                    append.answerNow(new Refused(append.failureOr(reason)));
                }
                sendAttempts(queue);
            }
        }
    }

    /** Rejects new appends and fails pending ones. Let local replicas finish theirs first. */
    @Override
    public void close() {
        closed = true;
        for (AppendQueue queue : queues) {
            for (PendingClientAppend append : queue.close()) {
                append.answerNow(new Refused(append.failureOr(new Failure.ShuttingDown())));
            }
        }
        awaitingVisibility.keySet().forEach(this::onVisible);
    }
}
