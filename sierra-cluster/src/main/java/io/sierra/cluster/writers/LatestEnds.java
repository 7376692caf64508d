package io.sierra.cluster.writers;

import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.Sender;
import io.sierra.protocol.reply.Failure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Finds the latest end of a partition, which this node may not have heard of yet. It asks the
 * leader, which makes sure that it still leads. Any thread.
 */
final class LatestEnds {
    /** Silence after which a question is repeated. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private final int ownNode;
    private final KnownPartitions known;
    private final Replicas replicas;
    private final Sender sender;
    private final VisibilityWaiter shown;
    private final long patienceNanos;
    private final LongSupplier nanoClock;
    private final AtomicLong lastNumber;
    private final Map<Long, Question> questions = new ConcurrentHashMap<>();

    /**
     * A question whose receiver has not been told yet.
     *
     * @param askedNanos time at which it was last asked
     * @param isAnswered whether the end is known, and only this node's readers do not see it yet
     */
    private record Question(
            long number,
            int partitionId,
            long deadlineNanos,
            LatestEnd receiver,
            long askedNanos,
            boolean isAnswered) {
        Question askedAt(long nanos) {
            return new Question(number, partitionId, deadlineNanos, receiver, nanos, isAnswered);
        }

        Question answered() {
            return new Question(
                    number,
                    partitionId,
                    deadlineNanos,
                    receiver,
                    askedNanos,
                    /* isAnswered= */ true);
        }
    }

    /**
     * Creates the questioner of a node.
     *
     * @param patience longest wait of a question for its answer
     * @param nanoClock as {@link System#nanoTime}
     * @param firstNumber random: an answer to an earlier process of this node may come to this one,
     *     and must not fit a question of it
     */
    LatestEnds(
            int ownNode,
            KnownPartitions known,
            Replicas replicas,
            Sender sender,
            VisibilityWaiter shown,
            Duration patience,
            LongSupplier nanoClock,
            long firstNumber) {
        this.ownNode = ownNode;
        this.known = known;
        this.replicas = replicas;
        this.sender = sender;
        this.shown = shown;
        this.patienceNanos = patience.toNanos();
        this.nanoClock = nanoClock;
        this.lastNumber = new AtomicLong(firstNumber);
    }

    /** Finds the end, and tells the receiver once readers of this node see up to it. */
    void find(int partitionId, LatestEnd receiver) {
        long now = nanoClock.getAsLong();
        Question question =
                new Question(
                        lastNumber.incrementAndGet(),
                        partitionId,
                        now + patienceNanos,
                        receiver,
                        now,
                        /* isAnswered= */ false);
        questions.put(question.number, question);
        ask(question);
    }

    /** Finds the end; fails if it is not known in time. */
    CompletableFuture<Long> find(int partitionId) {
        CompletableFuture<Long> found = new CompletableFuture<>();
        find(
                partitionId,
                (end, failure) -> {
                    if (failure == null) {
                        found.complete(end);
                    } else {
                        found.completeExceptionally(
                                new IOException("partition " + partitionId + " has no leader"));
                    }
                });
        return found;
    }

    private void ask(Question question) {
        int leader = known.leaderOf(question.partitionId);
        if (leader == ownNode) {
            replicas.findEnd(question.partitionId, end -> onEnd(question.number, end));
        } else if (leader != PartitionTable.NOBODY) {
            sender.send(
                    leader,
                    ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                            .put(MessageKinds.FIND_END)
                            .putInt(question.partitionId)
                            .putLong(question.number)
                            .array());
        }
    }

    void onMessage(int node, ByteBuffer message) {
        if (message.get() == MessageKinds.END) {
            onEnd(message.getLong(), message.getLong());
            return;
        }
        int partitionId = message.getInt();
        long number = message.getLong();
        replicas.findEnd(
                partitionId,
                end ->
                        sender.send(
                                node,
                                ByteBuffer.allocate(1 + 2 * Long.BYTES)
                                        .put(MessageKinds.END)
                                        .putLong(number)
                                        .putLong(end)
                                        .array()));
    }

    /** Takes an answer. A node that does not lead knows no end: a later tick asks again. */
    private void onEnd(long number, long end) {
        if (end == Replicas.NO_END) {
            return;
        }
        Question question = questions.get(number);
        if (question != null && !question.isAnswered) {
            questions.replace(number, question.answered());
            shown.whenVisible(question.partitionId, end, () -> onSeen(question, end));
        }
    }

    /** Answers the question if readers see up to the end. */
    private void onSeen(Question question, long end) {
        if (shown.confirmedEnd(question.partitionId) >= end
                && questions.remove(question.number) != null) {
            question.receiver.found(end, null);
        }
    }

    void onTick(long nowNanos) {
        for (Question question : List.copyOf(questions.values())) {
            if (question.isAnswered) {
                continue; // readers see up to the end soon, maybe on other nodes
            }
            if (nowNanos - question.deadlineNanos >= 0) {
                if (questions.remove(question.number) != null) {
                    question.receiver.found(0, new Failure.NoLeader(question.partitionId));
                }
            } else if (nowNanos - question.askedNanos >= RETRY_NANOS
                    && questions.replace(
                            question.number, question, question.askedAt(nanoClock.getAsLong()))) {
                ask(question);
            }
        }
    }

    void close() {
        questions
                .values()
                .forEach(question -> {
                    if (questions.remove(question.number) != null) {
                        question.receiver.found(0, new Failure.ShuttingDown());
                    }
                });
    }
}
