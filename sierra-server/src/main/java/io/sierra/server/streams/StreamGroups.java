package io.sierra.server.streams;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.Node;
import io.sierra.cluster.membership.Capability;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The groups on streams that this node serves. A stream has a virtual thread while its groups are
 * in use. Any thread may call any method; only those that say so block.
 */
public final class StreamGroups implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StreamGroups.class);
    private static final long FAREWELL_SECONDS = 5;

    /** Longest wait for fresh figures. */
    private static final long STATUS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * Share of the memory for each pending entry. It takes a quarter of that, and as much again
     * while a snapshot is compared; the rest is left for other groups.
     */
    private static final long PENDING_BYTES = 1024;

    private final Node node;
    private final long maxDeliveries;
    private final long maxPending;

    /** A new task and the end of a thread both compute its entry, so no task is left behind. */
    private final Map<StreamId, StreamQueue> queues = new ConcurrentHashMap<>();

    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("sierra-stream-groups").factory());

    /** A look at the groups of a stream, on its thread. */
    public interface Question<T> {
        /** The answer, which must not refer to anything that changes. */
        T answer(StoredGroups groups) throws IOException;
    }

    /**
     * The groups of a node's store.
     *
     * @param maxDeliveries after which an entry is set aside; 0: never
     * @param memoryBytes the node's limit, from which that of a group's pending entries follows
     */
    public StreamGroups(Node node, long maxDeliveries, long memoryBytes) {
        this.node = node;
        this.maxDeliveries = maxDeliveries;
        this.maxPending = Math.ceilDiv(memoryBytes, PENDING_BYTES);
    }

    /** Hands a call to the thread of a stream, whose id {@link PendingStreams#canHaveGroups}. */
    public void submit(StreamId stream, GroupCall call) {
        if (!offer(stream, queue -> queue.submit(call))) {
            call.fail(ErrorReplies.of(new Failure.ShuttingDown()));
        }
    }

    /** Puts a blocked worker at the end of a stream's line. */
    public void lineUp(StreamId stream, Waiter waiter) {
        if (!offer(stream, queue -> queue.lineUp(waiter)) && waiter.ticket().complete(true)) {
            waiter.call().fail(ErrorReplies.of(new Failure.ShuttingDown()));
        }
    }

    private boolean offer(StreamId stream, Consumer<StreamQueue> task) {
        try {
            queues.compute(
                    stream,
                    (_, known) -> {
                        StreamQueue queue = known == null ? begin(stream) : known;
                        task.accept(queue);
                        return queue;
                    });
            return true;
        } catch (RejectedExecutionException _) {
            return false;
        }
    }

    private StreamQueue begin(StreamId stream) {
        StreamQueue queue = new StreamQueue(node, stream, maxDeliveries, maxPending);
        threads.execute(() -> {
            do {
                queue.work();
            } while (!queue.isOver()
                    || queues.computeIfPresent(stream, (_, _) -> queue.isOver() ? null : queue)
                            != null);
        });
        return queue;
    }

    /** Refuses a new group while a node's release would not know it. */
    public void requireCapability() {
        ClusterStatus cluster = node.clusterStatus();
        for (ClusterStatus.Member member :
                cluster == null ? List.<ClusterStatus.Member>of() : cluster.nodes()) {
            if (member.protocol() != 0 && !member.release().has(Capability.STREAM_GROUPS)) {
                throw new RefusedException(
                        new Failure.InvalidArgument(
                                member.release()
                                        .refusalOf(Capability.STREAM_GROUPS, member.index())));
            }
        }
    }

    /**
     * Looks at the groups of a stream, with all that is confirmed anywhere. Blocks.
     *
     * @throws RefusedException if they cannot be read now
     */
    public <T> T ask(StreamId stream, Question<T> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        submit(
                stream,
                new GroupCall() {
                    @Override
                    public void answer(Round round) throws IOException {
                        answer.complete(question.answer(round.groups()));
                    }

                    @Override
                    public void fail(String error) {
                        answer.completeExceptionally(new RefusedException(error));
                    }
                });
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RefusedException refusal ? refusal : e;
        }
    }

    /** Whether a stream has ever had a group, up to a watermark. May wait for the disk. */
    public static boolean hasLog(
            StreamId stream, PartitionKey key, EventReader reader, long watermark)
            throws IOException {
        return PendingStreams.canHaveGroups(stream)
                && reader.streamVersion(PendingStreams.of(stream), key, watermark) >= 0;
    }

    /**
     * Lowest versions of a stream that any of its groups has not acknowledged. Blocks; for a stream
     * that never had a group it costs one look-up, after a question to the leader if that is
     * another node.
     *
     * @throws IOException if that cannot be known now
     */
    public Unacknowledged unacknowledged(StreamId stream, PartitionKey key) throws IOException {
        try {
            int partitionId = node.partitioning().partitionOf(key);
            StoredStream.awaitLatest(node, partitionId);
            return hasLog(stream, key, node.reader(), node.reader().watermark(partitionId))
                    ? ask(stream, StoredGroups::unacknowledged)
                    : Unacknowledged.NOTHING;
        } catch (RefusedException e) {
            throw new IOException(e.text(), e);
        }
    }

    /**
     * Takes the entries that were just trimmed out of the lists of a stream's groups: no claim
     * would reach those that are set aside. Blocks. After a failure they stay until they are
     * claimed.
     */
    public void dropTrimmed(StreamId stream, PartitionKey key) {
        try {
            long watermark = node.reader().watermark(node.partitioning().partitionOf(key));
            long count =
                    hasLog(stream, key, node.reader(), watermark)
                            ? ask(stream, StoredGroups::dropTrimmed)
                            : 0;
            if (count > 0) {
                LOG.info(
                        "removed {} trimmed entries of stream {} from the pending lists of its"
                                + " consumer groups",
                        count,
                        stream);
            }
        } catch (IOException | RefusedException e) {
            LOG.warn(
                    "cannot remove the trimmed entries of stream {} from the pending lists of its"
                            + " consumer groups: {}",
                    stream,
                    e.getMessage());
        }
    }

    /**
     * The groups that were used on this node within the last minute, by stream and name. Blocks for
     * half a second at most; a stream that is held up for longer is shown as it was last time.
     */
    public List<GroupStatus> loaded() {
        Map<StreamQueue, CompletableFuture<List<GroupStatus>>> asked = new HashMap<>();
        for (StreamId stream : queues.keySet()) {
            queues.computeIfPresent(
                    stream,
                    (_, queue) -> {
                        asked.put(queue, queue.askForStatus());
                        return queue;
                    });
        }
        var _ =
                CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                        .completeOnTimeout(null, STATUS_NANOS, TimeUnit.NANOSECONDS)
                        .join();
        return asked.keySet().stream()
                .flatMap(queue -> queue.lastStatus().stream())
                .sorted(Comparator.comparing(status -> status.stream().toString()))
                .toList();
    }

    /** Refuses further calls, and waits for the events that are being appended. */
    @Override
    public void close() {
        threads.shutdown();
        queues.values().forEach(StreamQueue::close);
        try {
            if (!threads.awaitTermination(FAREWELL_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "shutdown timed out with consumer group requests in flight for these"
                                + " streams: {}",
                        queues.keySet());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
