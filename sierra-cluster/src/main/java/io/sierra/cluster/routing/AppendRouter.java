package io.sierra.cluster.routing;

import io.sierra.cluster.internal.LegacyAppends;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.concurrent.Published;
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
 * Sends appends of this node's clients to the leaders of their partitions, on any node, and hands
 * appends that other nodes forward to the partitions here.
 *
 * <p>An append whose leader is lost on the way is tried again at the next one, which is safe
 * because the event ids are fixed before the first attempt. Its client waits meanwhile, but no
 * longer than the patience of the router.
 *
 * <p>Any thread may call any method. None blocks, and sinks and senders are called without a lock.
 */
public final class AppendRouter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AppendRouter.class);

    private final Partitioning partitioning;
    private final int ownNode;
    private final LocalAppends localAppends;
    private final AppendGate gate;
    private final Sender sender;
    private final Visibility visibility;
    private final long patienceNanos;
    private final LongSupplier nanoClock;
    private final EventStamps stamps;

    /** Queues by partition id. */
    private final List<AppendQueue> queues = new ArrayList<>();

    private final Map<Integer, ForwardingNode> forwardingNodes = new ConcurrentHashMap<>();

    /** Answers of other nodes about events that readers on this one do not see yet. */
    private final Map<ClientAppend, AppendResult> unseen = new ConcurrentHashMap<>();

    /** Whether there may be a queue that needs ticks. */
    @Published private volatile boolean needsTicks;

    @Published private volatile boolean closed;

    /**
     * Creates the router of a node.
     *
     * @param ownNode index of the node
     * @param patience longest wait of an append for an answer
     * @param nanoClock as {@link System#nanoTime}
     * @param clock time of events that bring none
     * @param random for ids; called by many threads, so {@code ThreadLocalRandom::current}
     */
    public AppendRouter(
            Partitioning partitioning,
            int ownNode,
            Leaders leaders,
            LocalAppends localAppends,
            AppendGate gate,
            Sender sender,
            Visibility visibility,
            Duration patience,
            LongSupplier nanoClock,
            InstantSource clock,
            Supplier<RandomGenerator> random) {
        this.partitioning = partitioning;
        this.ownNode = ownNode;
        this.localAppends = localAppends;
        this.gate = gate;
        this.sender = sender;
        this.visibility = visibility;
        this.patienceNanos = patience.toNanos();
        this.nanoClock = nanoClock;
        this.stamps = new EventStamps(clock, random);
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            int bucketId = partitioning.bucketOf(id);
            long firstSeries = random.get().nextLong();
            queues.add(new AppendQueue(id, bucketId, ownNode, leaders, nanoClock, firstSeries));
        }
    }

    /** Takes the results of attempts on this node for clients with this sink. */
    private record AttemptSink(AppendRouter router, AppendSink clients) implements AppendSink {
        @Override
        public void completed(AppendRequest request, AppendResult result) {
            router.onLocalResult((Attempt) request, result, Verdict.of(result));
        }

        @Override
        public void flush() {
            clients.flush();
        }
    }

    /**
     * Takes an append of a client.
     *
     * @return null if the request was accepted and its sink will be told; otherwise why it was
     *     refused, and the sink will not be told
     */
    public @Nullable Failure offer(AppendRequest request) {
        Command.Write command = stamps.stamp(request);
        int partitionId = partitioning.partitionOf(command.partitionKey());
        Failure stop = gate.refusalOf(request, partitionId, ownNode);
        if (stop != null && !(stop instanceof Failure.NoLeader)) {
            return stop; // in the queue it would hold up the appends behind it
        }
        AppendQueue queue = queues.get(partitionId);
        AppendSink attemptSink = new AttemptSink(this, request.sink());
        long deadlineNanos = nanoClock.getAsLong() + patienceNanos;
        Failure refusal =
                queue.add(
                        new ClientAppend(
                                request, command, partitionId, attemptSink, deadlineNanos));
        if (refusal == null) {
            needTicks();
            makeAttempts(queue);
        }
        return refusal;
    }

    private void needTicks() {
        if (!needsTicks) {
            needsTicks = true;
        }
    }

    private void makeAttempts(AppendQueue queue) {
        Attempt attempt = queue.next();
        try {
            while (attempt != null) {
                make(attempt);
                attempt = queue.nextAfterLast();
            }
        } finally {
            if (attempt != null) {
                queue.onBroken(); // there was no memory for the message
            }
        }
    }

    private void make(Attempt attempt) {
        Failure stop = gate.refusalOf(attempt, attempt.partitionId(), attempt.node());
        if (stop != null) {
            // No leader has judged it: an earlier attempt may have stored it all the same.
            Verdict verdict = stop instanceof Failure.NoLeader ? Verdict.NOT_LED : Verdict.REFUSED;
            onLocalResult(attempt, new Refused(stop), verdict);
            attempt.sink().flush();
            return;
        }
        Failure refusal = refusalOf(attempt);
        if (refusal != null) {
            attempt.sink().completed(attempt, new Refused(refusal));
            attempt.sink().flush();
        }
    }

    /** Sends an attempt; null if there will be an answer, or silence. */
    private @Nullable Failure refusalOf(Attempt attempt) {
        if (attempt.node() == ownNode) {
            return localAppends.offer(attempt);
        }
        boolean sent = sender.send(attempt.node(), attempt.toBytes());
        return sent ? null : new Failure.NoLeader(attempt.partitionId());
    }

    private void onLocalResult(Attempt attempt, AppendResult result, Verdict verdict) {
        AppendQueue queue = queues.get(attempt.partitionId());
        ClientAppend append = queue.onResult(attempt.series(), attempt.number(), verdict);
        if (append != null) {
            append.answer(result);
            makeAttempts(queue); // others may have waited for this one
        }
    }

    /**
     * Takes a message of another node's router. Messages of one node have to be handed over one
     * after the other: a wrong order costs another attempt.
     */
    public void onMessage(int fromNode, byte[] message) {
        RouterMessage content;
        try {
            content = RouterMessage.read(message);
        } catch (IllegalArgumentException e) {
            LOG.warn("cannot decode a message from node {}: {}", fromNode, e.toString());
            return;
        }
        switch (content) {
            case RouterMessage.Append append ->
                    forwardingNodes
                            .computeIfAbsent(fromNode, this::newForwardingNode)
                            .onAppend(append);
            case RouterMessage.Answers(var answers) -> {
                answers.forEach(this::onAnswer);
                answers.forEach(answer -> makeAttempts(queues.get(answer.partitionId())));
            }
        }
    }

    private ForwardingNode newForwardingNode(int node) {
        return new ForwardingNode(node, partitioning, this::offerForwarded, sender, visibility);
    }

    private @Nullable Failure offerForwarded(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        Failure stop = gate.refusalOf(request, partitionId, ownNode);
        return stop == null ? localAppends.offer(request) : stop;
    }

    private void onAnswer(RouterMessage.Answer answer) {
        int partitionId = answer.partitionId();
        AppendResult result = answer.result();
        ClientAppend append =
                queues.get(partitionId)
                        .onResult(answer.series(), answer.number(), Verdict.of(result));
        if (append == null) {
            return;
        }
        if (answer.shownEnd() == 0) {
            append.answerNow(result);
            return;
        }
        unseen.put(append, result);
        visibility.whenVisible(partitionId, answer.shownEnd(), () -> onSeen(append));
        if (closed) {
            onSeen(append); // maybe there are no ticks any more
        }
    }

    private void onSeen(ClientAppend append) {
        AppendResult result = unseen.remove(append);
        if (result != null) {
            append.answerNow(result);
        }
    }

    /** Handles another leader of a partition, or one at last. */
    public void onLeaderChanged(int partitionId) {
        AppendQueue queue = queues.get(partitionId);
        queue.onLeaderChanged();
        makeAttempts(queue);
    }

    /** Handles a node that seems to have gone. */
    public void onGone(int node) {
        queues.forEach(queue -> queue.onGone(node));
        needTicks();
    }

    /** Tries again, and gives up appends that have waited too long; due about every 20 ms. */
    public void onTick(long nowNanos) {
        if (!needsTicks) {
            return;
        }
        needsTicks = false;
        for (AppendQueue queue : queues) {
            if (queue.needsTicks()) {
                needsTicks = true;
                for (ClientAppend append : queue.onTick(nowNanos)) {
                    Failure reason = new Failure.NoLeader(append.partitionId());
                    append.answerNow(new Refused(append.failureOr(reason)));
                }
                makeAttempts(queue);
            }
        }
    }

    /**
     * Takes no more appends, and answers all that wait. If partitions of this node should finish
     * accepted appends, they must have done so before.
     */
    @Override
    public void close() {
        closed = true;
        for (AppendQueue queue : queues) {
            for (ClientAppend append : queue.close()) {
                append.answerNow(new Refused(append.failureOr(new Failure.ShuttingDown())));
            }
        }
        unseen.keySet().forEach(this::onSeen);
    }

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    public @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppends.toCurrent(request));
    }

    /**
     * @deprecated Use the constructor with an {@link AppendGate}. This one lets every append pass.
     */
    @Deprecated
    public AppendRouter(
            Partitioning partitioning,
            int ownNode,
            Leaders leaders,
            LocalAppends localAppends,
            Sender sender,
            Visibility visibility,
            Duration patience,
            LongSupplier nanoClock,
            InstantSource clock,
            Supplier<RandomGenerator> random) {
        this(
                partitioning,
                ownNode,
                leaders,
                localAppends,
                /* gate= */ (_, _, _) -> null,
                sender,
                visibility,
                patience,
                nanoClock,
                clock,
                random);
    }
}
