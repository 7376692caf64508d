package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and serves the requests between nodes that read no events: for erasure progress,
 * visibility, the age of events, clock jumps and the progress of consumer groups. Sending blocks.
 * Thread-safe.
 */
public final class ControlService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControlService.class);

    /** Maximum wait for a slightly lagging replica to catch up. */
    private static final long LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The request's code follows the kind of the message and the request number. */
    private static final int CODE_OFFSET = Byte.BYTES + Long.BYTES;

    private final int ownNode;
    private final RemoteReadManager remote;
    private final PeerMessageSender sender;
    private final Handler handler;

    /** One thread per request, because a handler may wait for other nodes. */
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    @Published
    private volatile GroupResponder groups =
            _ -> {
                throw new IOException("the node is starting");
            };

    /** Answers the questions of other nodes' consumer groups, which define the format. */
    public interface GroupResponder {
        /** Returns the answer. May block. */
        byte[] answer(byte[] question) throws IOException;
    }

    /** Executes the requests on this node. Its methods may block. */
    public interface Handler {
        /**
         * Returns the erasure progress of a stream, or of all streams if the id is null.
         *
         * @param ends exclusive ends of the partitions in which this node is believed to vote
         * @throws IOException if this node may have missed tombstones; the message says why
         */
        EraseStatus erasureProgress(Map<Integer, Long> ends, @Nullable StreamId streamId)
                throws IOException;

        /** Waits until local readers see a partition up to a committed, exclusive end. */
        void awaitVisible(int partitionId, long end);

        /** Returns the exclusive end of the sequences stored locally for at least {@code age}. */
        long endSequenceOlderThan(int partitionId, Duration age) throws IOException;

        /** Returns the unconfirmed jump of the local clock; 0 if there is none. */
        long clockJumpMillis();
    }

    public ControlService(
            int ownNode, RemoteReadManager remote, PeerMessageSender sender, Handler handler) {
        this.ownNode = ownNode;
        this.remote = remote;
        this.sender = sender;
        this.handler = handler;
    }

    /**
     * Returns the erasure progress of any node, which responds only once it has all tombstones.
     *
     * @param ends exclusive ends of all partitions
     * @param streamId the stream whose erasures to report; null for all streams
     * @throws IOException if the node does not respond; the message says why
     */
    public EraseStatus fetchEraseStatus(int node, List<Long> ends, @Nullable StreamId streamId)
            throws IOException {
        SortedMap<Integer, Long> votedEnds = new TreeMap<>();
        for (int id = 0; id < ends.size(); id++) {
            if (remote.metadataCache().isVoter(node, id)) {
                votedEnds.put(id, ends.get(id));
            }
        }
        long since = System.nanoTime();
        while (true) {
            switch (ask(node, new ControlRequest.ErasureProgress(votedEnds, streamId))) {
                case ReadResponse.Found found -> {
                    return EraseStatusCodec.read(new MessageReader(found.events()));
                }
                case ReadResponse.Unavailable(String reason) -> {
                    if (System.nanoTime() - since > LAG_NANOS) {
                        throw new IOException(reason);
                    }
                    LockSupport.parkNanos(LAG_NANOS / 10);
                }
                case ReadResponse.TooLarge unexpected ->
                        throw new IOException("unexpected response: " + unexpected);
            }
        }
    }

    /**
     * Waits until another node's readers see a partition up to a committed, exclusive end. Gives up
     * if that node is silent; it then catches up on its own.
     */
    public void awaitVisibleOn(int node, int partitionId, long end) {
        var _ = numberFrom(node, new ControlRequest.MakeVisible(partitionId, end));
    }

    /** Returns the exclusive end of the sequences that a quorum has stored for {@code age}. */
    public long endSequenceOlderThan(int partitionId, Duration age) {
        ControlRequest request = new ControlRequest.AgedEnd(partitionId, age.toMillis());
        long[] ends =
                remote.metadataCache().replicaStateOf(partitionId).voters().stream()
                        .mapToLong(voter -> numberFrom(voter.node(), request))
                        .sorted()
                        .toArray();
        return ends.length == 0 ? 0 : ends[(ends.length - 1) / 2];
    }

    /** Returns the unconfirmed jump of a node's clock in milliseconds; 0 if it reports none. */
    public long fetchClockJumpMillis(int node) {
        return numberFrom(node, new ControlRequest.ClockJump());
    }

    public void setGroupResponder(GroupResponder responder) {
        groups = responder;
    }

    /** Returns the answer of a node's {@link GroupResponder}; throws if it gives none. */
    public byte[] askGroups(int node, byte[] question) throws IOException {
        ReadResponse response = ask(node, new ControlRequest.GroupQuestion(question));
        if (response instanceof ReadResponse.Found found) {
            return new MessageReader(found.events()).readBytes();
        }
        throw new IOException("node " + node + " gave no answer: " + response);
    }

    /** Returns the numeric response of a node; 0 if it does not respond. */
    private long numberFrom(int node, ControlRequest request) {
        try {
            ReadResponse response = ask(node, request);
            if (response instanceof ReadResponse.Found found) {
                return found.value();
            }
            LOG.debug("node {} could not serve the request {}: {}", node, request, response);
        } catch (IOException e) {
            LOG.debug("node {} could not serve the request {}: {}", node, request, e.getMessage());
        }
        return 0;
    }

    private ReadResponse ask(int node, ControlRequest request) throws IOException {
        if (node != ownNode) {
            return remote.client().ask(node, request);
        }
        byte[] response = respond(node, /* number= */ 0, () -> request).toBytes();
        MessageReader in = new MessageReader(response);
        var _ = in.readTypeCode();
        var _ = in.readLong();
        return ReadResponse.read(in);
    }

    /** Returns true if a message of the kind {@link MessageKinds#READ} is for this service. */
    public static boolean isControlRequest(byte[] message) {
        return message.length > CODE_OFFSET
                && ControlRequest.isControlRequestCode(message[CODE_OFFSET]);
    }

    /** Serves a message that this service {@link #isControlRequest}. Never blocks. */
    public void onRequest(int node, byte[] message) {
        MessageReader in = new MessageReader(message);
        var _ = in.readTypeCode();
        long number = in.readLong();
        try {
            threads.execute(() -> send(node, respond(node, number, () -> ControlRequest.read(in))));
        } catch (RejectedExecutionException _) {
            send(node, ReadResponse.unavailable(number, "the node is shutting down"));
        }
    }

    private void send(int node, MessageWriter response) {
        var _ = sender.send(node, response.toBytes());
    }

    private MessageWriter respond(int node, long number, Supplier<ControlRequest> request) {
        MessageWriter out = ReadResponse.begin(number).writeTypeCode(ReadResponse.FOUND);
        try {
            ReadResponse.finishFoundResponse(out, execute(request.get(), out));
            return out;
        } catch (IOException e) {
            return ReadResponse.unavailable(number, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.warn("a request from node {} failed", node, e);
            return ReadResponse.unavailable(number, e.toString());
        }
    }

    private long execute(ControlRequest request, MessageWriter out) throws IOException {
        return switch (request) {
            case ControlRequest.ErasureProgress(var ends, var streamId) -> {
                EraseStatusCodec.write(handler.erasureProgress(ends, streamId), out);
                yield 0;
            }
            case ControlRequest.MakeVisible(int partitionId, long end) -> {
                handler.awaitVisible(partitionId, end);
                yield 0;
            }
            case ControlRequest.AgedEnd(int partitionId, long ageMillis) ->
                    remote.canServe(partitionId)
                            ? handler.endSequenceOlderThan(
                                    partitionId, Duration.ofMillis(ageMillis))
                            : 0;
            case ControlRequest.ClockJump _ -> handler.clockJumpMillis();
            case ControlRequest.GroupQuestion(var question) -> {
                out.writeBytes(groups.answer(question));
                yield 0;
            }
        };
    }

    /** Waits for running requests to finish, after which the store may be closed. */
    @Override
    public void close() {
        threads.shutdown();
        try {
            var _ = threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
