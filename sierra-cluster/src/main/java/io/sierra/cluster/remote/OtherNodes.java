package io.sierra.cluster.remote;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.membership.Releases;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.routing.Sender;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks nodes that have a partition until one of them answers. The calls block; any thread. The
 * answer does not depend on the node: each question names the end up to which its partition is
 * read.
 */
final class OtherNodes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OtherNodes.class);

    /** Silence after which another node is asked. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Time for which a node that was silent is asked last. */
    private static final long DISTRUST_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Pause before all are asked once more. */
    private static final long PAUSE_MILLIS = 20;

    /** Maximum number of open questions to a node: answers must not hold up its replicas. */
    private static final int MAX_OPEN = 32;

    private static final int EXPECTED_BYTES = 128;

    /** Index instead of a node's: none is known to have the partition. */
    private static final int NOBODY = -1;

    private final KnownPartitions known;
    private final Releases releases;
    private final Sender sender;
    private final AtomicLong lastNumber = new AtomicLong(ThreadLocalRandom.current().nextLong());
    private final Map<Long, Open> open = new ConcurrentHashMap<>();
    private final Map<Integer, Semaphore> room = new ConcurrentHashMap<>();

    /** Time until which a node is asked last, by {@link System#nanoTime}. */
    private final Map<Integer, Long> distrustedUntil = new ConcurrentHashMap<>();

    @Published private volatile boolean closed;

    private record Open(int node, CompletableFuture<Answer> answer) {}

    /** Asks the nodes of a cluster. */
    OtherNodes(KnownPartitions known, Releases releases, Sender sender) {
        this.releases = releases;
        this.known = known;
        this.sender = sender;
    }

    /** Makes the question about these partitions. */
    interface Search {
        Question about(List<Question.Part> parts);
    }

    /**
     * Asks a question about one partition.
     *
     * @param patience after which it is given up, once each node was asked
     * @throws PartitionUnreachableException if no node has answered
     * @throws OlderReleaseException if no node that has the partition knows the question
     */
    Answer.Found ask(Question question, Duration patience) throws IOException {
        return search(question.parts(), _ -> question, patience);
    }

    /**
     * Searches partitions until something is found.
     *
     * @return the first answer that has found something, or the last one
     */
    Answer.Found search(List<Question.Part> parts, Search search, Duration patience)
            throws IOException {
        return ask(parts, search, patience, found -> found.value() > 0).getLast();
    }

    /** Asks the same about all partitions, of which each node has some; returns all answers. */
    List<Answer.Found> askAll(List<Question.Part> parts, Search search, Duration patience)
            throws IOException {
        return ask(parts, search, patience, _ -> false);
    }

    /** Asks until all partitions have been searched, or an answer is enough. */
    private List<Answer.Found> ask(
            List<Question.Part> parts,
            Search search,
            Duration patience,
            Predicate<Answer.Found> isEnough)
            throws IOException {
        long start = System.nanoTime();
        List<Question.Part> left = parts;
        List<Answer.Found> answers = new ArrayList<>();
        String reason = "";
        for (int attempt = 0; !left.isEmpty(); attempt++) {
            List<Question.Part> unanswered = new ArrayList<>();
            Capability needed = search.about(left).needs();
            for (Map.Entry<Integer, List<Question.Part>> asked :
                    byNode(left, needed, attempt).entrySet()) {
                switch (ask(asked.getKey(), search.about(asked.getValue()))) {
                    case Answer.Found found -> {
                        answers.add(found);
                        if (isEnough.test(found)) {
                            return answers;
                        }
                    }
                    case Answer.NotHere(String why) -> {
                        reason = why;
                        unanswered.addAll(asked.getValue());
                    }
                }
            }
            left = unanswered;
            if (!left.isEmpty()) {
                pauseOrGiveUp(left.getFirst().partitionId(), attempt, start, patience, reason);
            }
        }
        if (answers.isEmpty()) {
            throw new IllegalArgumentException("no partition to read from");
        }
        return answers;
    }

    private void pauseOrGiveUp(
            int partitionId, int attempt, long startNanos, Duration patience, String reason)
            throws IOException {
        if (closed) {
            throw new PartitionUnreachableException(partitionId, "this node is shutting down");
        }
        int holders = known.holdersOf(partitionId).size();
        boolean isOver = System.nanoTime() - startNanos >= patience.toNanos();
        if (isOver && attempt + 1 >= holders) {
            throw new PartitionUnreachableException(
                    partitionId,
                    "none of the nodes %s responded within %d ms: %s"
                            .formatted(known.holdersOf(partitionId), patience.toMillis(), reason));
        }
        if (holders == 0 || (attempt + 1) % holders == 0) {
            try {
                Thread.sleep(PAUSE_MILLIS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while reading from another node");
            }
        }
    }

    /** Partitions by the node to ask: at first the leaders, since others may lag a little. */
    private Map<Integer, List<Question.Part>> byNode(
            List<Question.Part> parts, @Nullable Capability needed, int attempt)
            throws OlderReleaseException {
        Map<Integer, List<Question.Part>> byNode = new HashMap<>();
        for (Question.Part part : parts) {
            byNode.computeIfAbsent(
                            holderOf(part.partitionId(), needed, attempt), _ -> new ArrayList<>())
                    .add(part);
        }
        return byNode;
    }

    private int holderOf(int partitionId, @Nullable Capability needed, int attempt)
            throws OlderReleaseException {
        List<Integer> all = known.holdersOf(partitionId);
        if (all.isEmpty()) {
            return NOBODY;
        }
        List<Integer> holders =
                all.stream().filter(node -> refusalOf(needed, node) == null).toList();
        if (holders.stream().allMatch(known::isGone)) {
            for (int node : all) {
                require(needed, node);
            }
            holders = all;
        }
        long now = System.nanoTime();
        List<Integer> inOrder = new ArrayList<>();
        holders.stream().filter(node -> !isDistrusted(node, now)).forEach(inOrder::add);
        holders.stream().filter(node -> isDistrusted(node, now)).forEach(inOrder::add);
        return inOrder.get(attempt % inOrder.size());
    }

    private @Nullable String refusalOf(@Nullable Capability needed, int node) {
        return needed == null ? null : releases.refusalOf(needed, node);
    }

    private void require(@Nullable Capability needed, int node) throws OlderReleaseException {
        String refusal = refusalOf(needed, node);
        if (refusal != null) {
            throw new OlderReleaseException(refusal);
        }
    }

    private boolean isDistrusted(int node, long nowNanos) {
        Long until = distrustedUntil.get(node);
        return until != null && until - nowNanos > 0;
    }

    /**
     * Asks one node, once.
     *
     * @throws OlderReleaseException if it does not know the question
     */
    Answer ask(int node, Question question) throws IOException {
        if (node == NOBODY) {
            return new Answer.NotHere("no node is known to have a replica");
        }
        require(question.needs(), node);
        Semaphore places = room.computeIfAbsent(node, _ -> new Semaphore(MAX_OPEN));
        try {
            if (!places.tryAcquire(SILENCE_NANOS, TimeUnit.NANOSECONDS)) {
                return new Answer.NotHere("node " + node + " has too many pending reads");
            }
            try {
                return askNow(node, question);
            } finally {
                places.release();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading from another node");
        }
    }

    private Answer askNow(int node, Question question) throws InterruptedException {
        long number = lastNumber.incrementAndGet();
        Open asked = new Open(node, new CompletableFuture<>());
        open.put(number, asked);
        try {
            MessageWriter out = new MessageWriter(EXPECTED_BYTES);
            question.write(out.code(MessageKinds.READ).int64(number));
            if (closed || !sender.send(node, out.toBytes())) {
                return new Answer.NotHere("node " + node + " is unavailable");
            }
            return asked.answer.get(SILENCE_NANOS, TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
            distrustedUntil.put(node, System.nanoTime() + DISTRUST_NANOS);
            return new Answer.NotHere("node " + node + " is not responding");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e); // never completed with an exception
        } finally {
            open.remove(number);
        }
    }

    /** Takes the answer of a node, which follows the kind of the message. */
    void onAnswer(int node, MessageReader in) {
        Open asked = open.get(in.int64());
        if (asked != null && asked.node == node) {
            asked.answer.complete(Answer.read(in));
        }
    }

    /** Ends all waits for a node. */
    void onGone(int node) {
        open.values().stream().filter(asked -> asked.node == node).forEach(OtherNodes::giveUp);
    }

    private static void giveUp(Open asked) {
        if (asked.answer.complete(new Answer.NotHere("node " + asked.node + " has disconnected"))) {
            LOG.debug("a read goes on without node {}", asked.node);
        }
    }

    /** Ends all reads that wait. */
    @Override
    public void close() {
        closed = true;
        open.values().forEach(OtherNodes::giveUp);
    }
}
