package io.sierra.cluster.remote;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.membership.Releases;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.Sender;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Access to partitions of which some node has no copy: reads them, answers reads of other nodes,
 * and exchanges metadata of partitions.
 */
public final class RemotePartitions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RemotePartitions.class);

    /** Longest wait for a copy that lags a little. */
    private static final long LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int ownNode;
    private final Partitioning partitioning;
    private final KnownPartitions known;
    private final Releases releases = new Releases();
    private final MetadataBroadcast metadata;
    private final OtherNodes others;
    private final ReadService service;
    private final ClusterReader reader;
    @Published private volatile Listener listener = new Listener() {};

    /** Listener for metadata of other nodes. Called by threads that must not wait. */
    public interface Listener {
        /** Called when more of a partition is confirmed. */
        default void onEnd(int partitionId) {}

        /** Called when a partition has another leader, or one at last. */
        default void onLeaderChanged(int partitionId) {}

        /**
         * Called when this node is no longer a voter of a partition and its log does not say so.
         *
         * @param configurationIndex of the entry that says so
         */
        default void onLeftOut(int partitionId, long configurationIndex) {}
    }

    /** Tells how far this node has carried out erasures. May wait for other nodes. */
    @FunctionalInterface
    public interface ErasuresHere {
        /**
         * Status of the erasures of a stream, or of all.
         *
         * @param ends exclusive, by id of the partitions whose voter this node is said to be
         * @throws IOException if it may not have heard of all orders; the message says why
         */
        EraseStatus status(Map<Integer, Long> ends, @Nullable StreamId streamId) throws IOException;
    }

    /** Tells how old the events of this node are. */
    @FunctionalInterface
    public interface AgesHere {
        /** Exclusive end of the sequences that it has had for so long. */
        long agedEnd(int partitionId, Duration age) throws IOException;
    }

    /** Lets readers of this node see more, for another node. */
    @FunctionalInterface
    public interface ShowHere {
        /** Blocks until they see a partition up to this exclusive end, which is confirmed. */
        void upTo(int partitionId, long end);
    }

    /**
     * Creates the access of a node.
     *
     * @param self this node
     * @param table state of its replicas
     * @param store its own, with {@code failures} that say why a partition is not served there
     * @param erasures status of those of a stream, or of all, until {@link #answerErasuresBy}
     * @param patience longest wait of a read for other nodes
     */
    public RemotePartitions(
            Member self,
            Partitioning partitioning,
            PartitionTable table,
            EventReader store,
            IntFunction<@Nullable Failure> failures,
            Function<@Nullable StreamId, EraseStatus> erasures,
            Sender sender,
            Duration patience) {
        int partitionCount = partitioning.partitionCount();
        this.ownNode = self.node();
        this.partitioning = partitioning;
        this.known = new KnownPartitions(self, table, partitionCount);
        this.metadata = new MetadataBroadcast(self.node(), partitionCount, table, store, sender);
        this.others = new OtherNodes(known, releases, sender);
        this.service =
                new ReadService(
                        store,
                        id ->
                                known.isInConflict(id)
                                        ? new Failure.PartitionUnreachable(id)
                                        : failures.apply(id),
                        erasures,
                        partitionCount,
                        sender);
        this.reader = new ClusterReader(partitioning, store, known, others, patience);
    }

    /** Changes the incarnation of this node. */
    public void beginIncarnation(Member member) {
        known.beginIncarnation(member);
    }

    public void listen(Listener newListener) {
        listener = newListener;
    }

    /** Sets who answers questions about erasures. To be called before messages come. */
    public void answerErasuresBy(ErasuresHere erasures) {
        service.answerErasuresBy(erasures);
    }

    /** Sets who answers {@link #showOn} of other nodes. To be called before messages come. */
    public void showBy(ShowHere show) {
        service.showBy(show);
    }

    /**
     * Has another node show a partition up to an exclusive end that is confirmed, and waits for
     * that. Gives up if the node is silent or of an older release: it catches up by itself.
     */
    public void showOn(int node, int partitionId, long end) {
        try {
            Question question = new Question.Show(new Question.Part(partitionId, end));
            if (others.ask(node, question) instanceof Answer.NotHere(String reason)) {
                LOG.debug("partition {} is shown later: {}", partitionId, reason);
            }
        } catch (IOException e) {
            LOG.debug("partition {} is shown later: {}", partitionId, e.getMessage());
        }
    }

    /** Sets who answers {@link #agedEnd} for this node. To be called before messages come. */
    public void answerAgesBy(AgesHere ages) {
        service.answerAgesBy(ages);
    }

    /**
     * Exclusive end of the sequences that a majority of a partition's voters have had for so long.
     */
    public long agedEnd(int partitionId, Duration age) {
        Question question = new Question.AgedEnd(partitionId, age.toMillis());
        long[] ends =
                known.viewOf(partitionId).voters().stream()
                        .mapToLong(voter -> numberFrom(voter.node(), question))
                        .sorted()
                        .toArray();
        return ends.length == 0 ? 0 : ends[(ends.length - 1) / 2];
    }

    /** Sets the source of {@link #clockJumpOn} for this node. Call it before messages arrive. */
    public void answerClockJumpBy(LongSupplier jumpMillis) {
        service.answerClockJumpBy(jumpMillis);
    }

    /** The unconfirmed jump of a node's clock in milliseconds; 0 if it reports none. Blocks. */
    public long clockJumpOn(int node) {
        return numberFrom(node, new Question.ClockJump());
    }

    /** The answer of a node, which may be this one; 0 if it gives none. */
    private long numberFrom(int node, Question question) {
        try {
            Answer answer =
                    node == ownNode ? service.answerHere(question) : others.ask(node, question);
            if (answer instanceof Answer.Found found) {
                return found.value();
            }
            LOG.debug("node {} does not answer {}: {}", node, question, answer);
        } catch (IOException e) {
            LOG.debug("node {} does not answer {}: {}", node, question, e.getMessage());
        }
        return 0;
    }

    public EventReader reader() {
        return reader;
    }

    /**
     * Asks a node, which may be this one, how far it has carried out erasures. It does not tell
     * before it has heard of all of them.
     *
     * @param ends of all partitions, exclusive
     * @param streamId whose erasures count; null for all
     * @throws IOException if it does not answer; the message says why
     */
    public EraseStatus erasuresOn(int node, List<Long> ends, @Nullable StreamId streamId)
            throws IOException {
        List<Question.Part> parts =
                IntStream.range(0, ends.size())
                        .filter(id -> known.isVoter(node, id))
                        .mapToObj(id -> new Question.Part(id, ends.get(id)))
                        .toList();
        Question.Erasures question = new Question.Erasures(parts, streamId);
        long since = System.nanoTime();
        while (true) {
            switch (node == ownNode ? service.answerHere(question) : others.ask(node, question)) {
                case Answer.Found found -> {
                    return EraseStatusCodec.read(new MessageReader(found.events()));
                }
                case Answer.NotHere(String reason) -> {
                    if (System.nanoTime() - since > LAG_NANOS) {
                        throw new IOException(reason);
                    }
                    LockSupport.parkNanos(LAG_NANOS / 10);
                }
            }
        }
    }

    /** State of all partitions, as far as known. */
    public KnownPartitions known() {
        return known;
    }

    /** Releases of the other nodes, which decide what they are asked. */
    public Releases releases() {
        return releases;
    }

    /** Takes a message of another node. Never blocks. */
    public void onMessage(int node, byte[] message) {
        MessageReader in = new MessageReader(message);
        try {
            switch (in.code()) {
                case MessageKinds.METADATA -> {
                    while (in.hasMore()) {
                        onMetadata(PartitionMetadata.read(in));
                    }
                }
                case MessageKinds.READ -> service.onQuestion(node, in);
                default -> others.onAnswer(node, in);
            }
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a message from node {}: {}", node, e.toString());
        }
    }

    private void onMetadata(PartitionMetadata told) {
        int partitionId = told.partitionId();
        if (!partitioning.hasPartition(partitionId)) {
            return;
        }
        if (known.onMetadata(told)) {
            listener.onLeaderChanged(partitionId);
        }
        if (known.raiseEnd(partitionId, told.end())) {
            listener.onEnd(partitionId);
        } else if (known.isLeftOut(partitionId)) { // once in a while is enough
            listener.onLeftOut(partitionId, told.configurationIndex());
        }
    }

    /** Takes the exclusive end up to which a leader says its partition to be confirmed. */
    public void onEnd(int partitionId, long end) {
        if (known.raiseEnd(partitionId, end)) {
            listener.onEnd(partitionId);
        }
    }

    /** Notes that a node has come, or seems to have gone. */
    public void onNode(int node, boolean isUp) {
        known.onNode(node, isUp);
        metadata.onNode(node, isUp);
        if (!isUp) {
            others.onGone(node);
        }
    }

    /** Whether there are nodes to {@link #tell}. */
    public boolean hasListeners() {
        return metadata.hasListeners();
    }

    /**
     * Sends metadata of partitions that this node leads to nodes without a copy. For one thread.
     *
     * @param everything whether to repeat what has not changed
     */
    public void tell(boolean everything) {
        metadata.tell(everything);
    }

    /** Ends all reads of and for other nodes. */
    @Override
    public void close() {
        others.close();
        service.close();
    }

    /**
     * @deprecated Use the constructor with {@code erasures}. This one reports no erasures.
     */
    @Deprecated
    public RemotePartitions(
            Member self,
            Partitioning partitioning,
            PartitionTable table,
            EventReader store,
            IntFunction<@Nullable Failure> failures,
            Sender sender,
            Duration patience) {
        this(
                self,
                partitioning,
                table,
                store,
                failures,
                _ -> EraseStatus.NOTHING,
                sender,
                patience);
    }

    /**
     * @deprecated Compare the first byte of the message with {@link MessageKinds}.
     */
    @Deprecated
    public static boolean isForThis(byte first) {
        return first >= MessageKinds.METADATA && first <= MessageKinds.READ_ANSWER;
    }
}
