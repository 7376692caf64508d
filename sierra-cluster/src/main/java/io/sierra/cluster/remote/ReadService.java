package io.sierra.cluster.remote;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.remote.RemotePartitions.ErasuresHere;
import io.sierra.cluster.remote.RemotePartitions.ShowHere;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.routing.Sender;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.SharedThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers reads of other nodes from this node's store, with threads of its own. These never ask
 * other nodes.
 */
final class ReadService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReadService.class);

    /** Approximate length of the events in one answer; a single one may be longer. */
    static final int PAGE_BYTES = 100_000;

    /** Number of threads, which may wait for the disk. */
    private static final int THREADS = 4;

    /** Maximum number of questions that wait. Each takes a few hundred bytes. */
    private static final int MAX_WAITING = 1_000;

    private static final int EXPECTED_BYTES = 1 << 10;

    /** Maximum number of streams in one answer: they take about {@link #PAGE_BYTES}. */
    private static final int MAX_LISTED = 1_000;

    private static final byte[] NO_PREFIX = {};

    private final EventReader store;
    private final IntFunction<@Nullable Failure> failures;
    private final Sender sender;
    private final int partitionCount;
    private final ThreadPoolExecutor threads;
    private final ExecutorService archiveThreads =
            SharedThreads.newArchiveThreads(
                    Thread.ofPlatform().daemon().name("sierra-archive-remote-read-", 0).factory(),
                    MAX_WAITING);

    /** Threads of questions whose answers wait for other nodes, and must not hold up reads. */
    private final ExecutorService waiting = Executors.newVirtualThreadPerTaskExecutor();

    /** Set before the transport starts its threads, as {@link #show} is. */
    private ErasuresHere erasures;

    private ShowHere show = (_, _) -> {};
    private RemotePartitions.AgesHere ages = (_, _) -> 0;
    private LongSupplier clockJump = () -> 0;

    /**
     * Answers from this store.
     *
     * @param failures reason why a partition is not served, or null
     * @param erasures status of those of a stream, or of all
     */
    ReadService(
            EventReader store,
            IntFunction<@Nullable Failure> failures,
            Function<@Nullable StreamId, EraseStatus> erasures,
            int partitionCount,
            Sender sender) {
        this.store = store;
        this.failures = failures;
        this.erasures = (_, streamId) -> erasures.apply(streamId);
        this.partitionCount = partitionCount;
        this.sender = sender;
        this.threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        10,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(MAX_WAITING),
                        Thread.ofPlatform().daemon().name("sierra-remote-read-", 0).factory());
        this.threads.allowCoreThreadTimeOut(true);
    }

    void answerErasuresBy(ErasuresHere newErasures) {
        erasures = newErasures;
    }

    void answerAgesBy(RemotePartitions.AgesHere newAges) {
        ages = newAges;
    }

    void answerClockJumpBy(LongSupplier jumpMillis) {
        clockJump = jumpMillis;
    }

    void showBy(ShowHere newShow) {
        show = newShow;
    }

    /** Takes the question of a node, which follows the kind of the message. Never blocks. */
    void onQuestion(int node, MessageReader in) {
        long number = in.int64();
        try {
            threads.execute(() -> answer(node, number, in));
        } catch (RejectedExecutionException _) {
            send(node, notHere(number, "the node has too many pending reads"));
        }
    }

    private void answer(int node, long number, MessageReader in) {
        Question question;
        try {
            question = Question.read(in);
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a read request from node {}: {}", node, e.toString());
            send(node, notHere(number, e.toString()));
            return;
        }
        if (question instanceof Question.Erasures
                || question instanceof Question.Show
                || question instanceof Question.AgedEnd) {
            answerLater(node, number, question);
            return;
        }
        SharedThreads.run(() -> answer(node, number, question));
    }

    private void answer(int node, long number, Question question) {
        MessageWriter out;
        try {
            out = answerTo(question, number);
        } catch (SharedThreads.InArchiveException _) {
            answerFromArchive(node, number, question);
            return;
        } catch (IOException e) {
            LOG.warn("a read request from node {} failed: {}", node, e.toString());
            out = notHere(number, String.valueOf(e.getMessage()));
        } catch (RuntimeException | Error e) {
            LOG.warn("a read request from node {} failed", node, e);
            out = notHere(number, e.toString());
        }
        send(node, out);
    }

    private void answerFromArchive(int node, long number, Question question) {
        try {
            archiveThreads.execute(() -> answer(node, number, question));
        } catch (RejectedExecutionException _) {
            send(node, notHere(number, "the node has too many pending reads from cold storage"));
        }
    }

    private void answerLater(int node, long number, Question question) {
        try {
            waiting.execute(() -> send(node, answerAfterWaiting(question, number)));
        } catch (RejectedExecutionException _) {
            send(node, notHere(number, "the node is shutting down"));
        }
    }

    /** Answers a question of this node, as another one would. */
    Answer answerHere(Question question) {
        MessageReader in =
                new MessageReader(answerAfterWaiting(question, /* number= */ 0).toBytes());
        var _ = in.code();
        var _ = in.int64();
        return Answer.read(in);
    }

    /** Answers a question whose partitions need not be complete here. */
    private MessageWriter answerAfterWaiting(Question question, long number) {
        MessageWriter out = begin(number).code(Answer.FOUND);
        try {
            Answer.endFound(out, look(question, out));
            return out;
        } catch (IOException e) {
            return notHere(number, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.warn("failed to respond to a read request from another node: {}", question, e);
            return notHere(number, e.toString());
        }
    }

    /** Sends an answer; if it gets lost the node asks again. */
    private void send(int node, MessageWriter out) {
        var _ = sender.send(node, out.toBytes());
    }

    private static MessageWriter begin(long number) {
        return new MessageWriter(EXPECTED_BYTES).code(MessageKinds.READ_ANSWER).int64(number);
    }

    private static MessageWriter notHere(long number, String reason) {
        MessageWriter out = begin(number);
        Answer.writeNotHere(out, reason);
        return out;
    }

    private MessageWriter answerTo(Question question, long number) throws IOException {
        String reason = whyNot(question);
        if (reason != null) {
            return notHere(number, reason);
        }
        MessageWriter out = begin(number).code(Answer.FOUND);
        Answer.endFound(out, look(question, out));
        // A read may be the first to meet damage, and then has not seen everything.
        reason = whyNot(question);
        return reason == null ? out : notHere(number, reason);
    }

    /** Reason why this node cannot tell, or null. */
    private @Nullable String whyNot(Question question) {
        for (Question.Part part : question.parts()) {
            int id = part.partitionId();
            if (failures.apply(id) != null) {
                return "partition " + id + " is offline or still loading on that node";
            }
            if (store.watermark(id) < part.end()) {
                return "partition " + id + " has not caught up on that node";
            }
        }
        return null;
    }

    private long look(Question question, MessageWriter out) throws IOException {
        return switch (question) {
            case Question.OldScanStream scan ->
                    asNumber(
                            store.scanStream(
                                    scan.streamId(),
                                    scan.key(),
                                    scan.first(),
                                    scan.last(),
                                    scan.count(),
                                    scan.part().end(),
                                    page(out)));
            case Question.OldScanPartition scan ->
                    asNumber(
                            store.scanPartition(
                                    scan.part().partitionId(),
                                    scan.first(),
                                    scan.last(),
                                    scan.count(),
                                    scan.part().end(),
                                    page(out)));
            case Question.StreamEvents asked ->
                    store.scanStream(
                            asked.streamId(),
                            asked.key(),
                            asked.range(),
                            asked.count(),
                            asked.part().end(),
                            page(out));
            case Question.PartitionEvents asked ->
                    store.scanPartition(
                            asked.part().partitionId(),
                            asked.range(),
                            asked.count(),
                            asked.part().end(),
                            page(out));
            case Question.LastVersion asked ->
                    store.streamVersion(asked.streamId(), asked.key(), asked.part().end());
            case Question.LifeStart asked ->
                    store.lifeStart(asked.streamId(), asked.key(), asked.part().end());
            case Question.TrimHistory asked -> {
                TrimDetails history =
                        store.trimHistory(asked.streamId(), asked.key(), asked.part().end());
                out.int64(history.previousNumber());
                yield history.latestMillis();
            }
            case Question.Gone(Question.Part part, long first, long end) -> {
                ExpiredRangeCodec.write(store.expiredRange(part.partitionId(), first, end), out);
                yield 0;
            }
            case Question.FindEvent find -> asNumber(store.get(find.id(), page(out)));
            case Question.FindStream find ->
                    asNumber(store.hasStream(find.streamId(), endsOf(find.parts())));
            case Question.ListStreams list -> listStreams(list, out);
            case Question.CountEvents count ->
                    countEvents(NO_PREFIX, count.by(), count.parts(), out);
            case Question.CountPrefix count ->
                    countEvents(count.prefix(), EventGrouping.NONE, count.parts(), out);
            case Question.AgedEnd(int partitionId, long ageMillis) ->
                    failures.apply(partitionId) == null
                            ? ages.agedEnd(partitionId, Duration.ofMillis(ageMillis))
                            : 0;
            case Question.ClockJump _ -> clockJump.getAsLong();
            case Question.Show(Question.Part part) -> {
                show.upTo(part.partitionId(), part.end());
                yield 0;
            }
            case Question.Erasures(var parts, var streamId) -> {
                Map<Integer, Long> ends = new TreeMap<>();
                parts.forEach(part -> ends.put(part.partitionId(), part.end()));
                EraseStatusCodec.write(erasures.status(ends, streamId), out);
                yield 0;
            }
        };
    }

    private long[] endsOf(List<Question.Part> parts) {
        long[] ends = new long[partitionCount];
        parts.forEach(part -> ends[part.partitionId()] = part.end());
        return ends;
    }

    /** Writes streams; returns 0, or the negative number of segments that are not listed yet. */
    private long listStreams(Question.ListStreams list, MessageWriter out) throws IOException {
        int count = Math.clamp(list.count(), 1, MAX_LISTED);
        try {
            StreamPageCodec.write(
                    store.listStreams(list.range(), count, endsOf(list.parts())), out);
            return 0;
        } catch (ListIncompleteException e) {
            return -Math.max(1, e.segmentsLeft());
        }
    }

    /** Writes counts; returns the same as {@link #listStreams}. */
    private long countEvents(
            byte[] prefix, EventGrouping by, List<Question.Part> parts, MessageWriter out)
            throws IOException {
        try {
            EventCountsCodec.write(store.countEvents(prefix, by, endsOf(parts)), out);
            return 0;
        } catch (ListIncompleteException e) {
            return -Math.max(1, e.segmentsLeft());
        }
    }

    private static long asNumber(boolean value) {
        return value ? 1 : 0;
    }

    private static EventVisitor page(MessageWriter out) {
        return (EventView event) -> {
            EventPage.write(event, out);
            return out.lengthBytes() < PAGE_BYTES;
        };
    }

    /** Finishes running reads: the store may be closed then. */
    @Override
    public void close() {
        threads.shutdown();
        waiting.shutdown();
        archiveThreads.shutdown();
        try {
            var _ = threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            var _ = archiveThreads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            var _ = waiting.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
