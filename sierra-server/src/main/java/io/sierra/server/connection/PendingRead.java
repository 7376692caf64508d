package io.sierra.server.connection;

import io.sierra.cluster.Node;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.access.User;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.PrefetchedLookup;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An in-flight read, which is also the placeholder for its reply in the reply queue. */
final class PendingRead extends AsyncEncodedReply {
    private static final long[] NO_ENDS = {};
    private static final int[] NO_PARTITIONS = {};

    /** A read holds its arguments for the slow log, and the values parsed from them. */
    private static final int REQUEST_COPIES = 2;

    private static final Logger LOG = LoggerFactory.getLogger(PendingRead.class);

    /** The requested read, or the read of the next piece of its reply. */
    private ClientReadRequest request;

    private final int partitionId;
    private final long requestBytes;
    private final @Nullable User limits;
    private final boolean isTransactionCommitted;
    private final boolean isGuarded;
    private final boolean blocksAppends;

    /** An append whose events, and all later events, the read must not see; or null. */
    private final @Nullable Appended hidden;

    /** See {@link ReadBarriers#ticket}. */
    private long ticket;

    private int[] currentPartitions = NO_PARTITIONS;

    /** The partitions that the last execution found that it needs; null if it had a result. */
    private int @Nullable [] neededPartitions;

    private long[] ends = NO_ENDS;
    private long watermark;
    private long afterAppend;
    private PrefetchedLookup hint = PrefetchedLookup.NONE;

    /** The read that fills the gap in the encoded piece, or null if the piece has no gap. */
    private @Nullable ChunkedReadRequest gap;

    private int gapIndex;
    private boolean isPartlySent;

    PendingRead(
            ClientConnection connection,
            CommandDescriptor command,
            ClientReadRequest request,
            int partitionId,
            @Nullable Appended hidden,
            boolean isGuarded) {
        super(connection, command, /* isTimed= */ true);
        this.request = request;
        this.partitionId = partitionId;
        this.hidden = hidden;
        this.isGuarded = isGuarded;
        this.blocksAppends =
                request instanceof ClientReadRequest.Listing
                        || (isGuarded && request.needsConsistentCut());
        this.requestBytes = REQUEST_COPIES * connection.commandBytes();
        this.limits = connection.permissions().userIfRestricted();
        this.isTransactionCommitted = connection.isTransactionCommitted();
    }

    ClientReadRequest read() {
        return request;
    }

    /** Returns the memory that the request holds until the read is done. */
    long requestBytes() {
        return requestBytes;
    }

    /** Returns the requesting user if the user's read permissions are restricted, or else null. */
    @Nullable User limits() {
        return limits;
    }

    int partitionId() {
        return partitionId;
    }

    /** Returns the exclusive upper bound of the partition sequences that the read may see. */
    long watermark() {
        return watermark;
    }

    /**
     * Returns all watermarks by partition id; empty unless {@link
     * ClientReadRequest#needsConsistentCut}.
     */
    long[] ends() {
        return ends;
    }

    /** Bounds the read by what this node's readers see now. */
    void takeWatermarks(Node node) {
        if (request.needsConsistentCut()) {
            ends = new long[node.partitioning().partitionCount()];
            Arrays.setAll(ends, id -> visibleEnd(id, node));
        }
        if (partitionId != ClientReadRequest.ANY_PARTITION) {
            raiseWatermark(visibleEnd(partitionId, node));
        }
    }

    private long visibleEnd(int id, Node node) {
        return hidden != null && hidden.partitionId() == id
                ? hidden.firstPartitionSequence()
                : node.reader().watermark(id);
    }

    /**
     * Returns true if later appends must wait until the read is done, because it has no watermark,
     * or may take its watermarks again.
     */
    boolean blocksAppends() {
        return blocksAppends;
    }

    void raiseWatermark(long end) {
        watermark = Math.max(watermark, end);
    }

    /** Sets the prefetch hint. The watermark must not be raised afterwards. */
    void setHint(PrefetchedLookup found) {
        hint = found;
    }

    PrefetchedLookup hint() {
        return hint;
    }

    /** Returns true if the read may depend only on partitions that have passed a read barrier. */
    boolean isGuarded() {
        return isGuarded;
    }

    /** Returns true if the read's transaction has appended to a partition, making it current. */
    boolean followsAppendTo(int id) {
        return hidden != null && hidden.partitionId() == id;
    }

    long ticket() {
        return ticket;
    }

    void setTicket(long taken) {
        ticket = taken;
    }

    /** Returns the distinct partitions that the read may depend on once it starts. */
    int[] currentPartitions() {
        return currentPartitions;
    }

    void setCurrentPartitions(int[] ids) {
        currentPartitions = ids;
    }

    /** Extends the read to further partitions. The others keep their watermarks. */
    void addCurrentPartitions(int[] ids, Node node) {
        if (request.needsConsistentCut()) {
            long[] before = ends;
            takeWatermarks(node);
            for (int id : currentPartitions) {
                ends[id] = before[id];
            }
        }
        currentPartitions =
                ids.length == node.partitioning().partitionCount()
                        ? ids
                        : IntStream.concat(Arrays.stream(currentPartitions), Arrays.stream(ids))
                                .distinct()
                                .toArray();
    }

    /** Ends an execution without a result, because it depends on further partitions. */
    void needPartitions(int[] ids) {
        neededPartitions = ids;
    }

    /** Returns the partitions of {@link #needPartitions} and makes the read pending, or null. */
    int @Nullable [] takeNeededPartitions() {
        int[] ids = neededPartitions;
        if (ids != null) {
            neededPartitions = null;
            hint = PrefetchedLookup.NONE;
            var _ = reopen();
        }
        return ids;
    }

    /** Returns the ordinal of the last append that the connection submitted before this read. */
    long afterAppend() {
        return afterAppend;
    }

    void waitForAppend(long number) {
        afterAppend = number;
    }

    /** Records that the output of {@code rest} belongs at an index of the encoded bytes. */
    void setGap(@Nullable ChunkedReadRequest rest, int index) {
        gap = rest;
        gapIndex = index;
    }

    /** Returns true if the encoded reply is incomplete. */
    boolean hasGap() {
        return gap != null && error() == null;
    }

    /** Returns true if the first piece of a {@link ChunkedReadRequest} has been written. */
    boolean isPartlySent() {
        return isPartlySent;
    }

    @Override
    public void writeTo(ReplyQueue out) {
        ChunkedReadRequest rest = gap;
        if (isPartlySent && error() != null) {
            LOG.warn(
                    "closing connection {}: cannot send the rest of the reply to {}: {}",
                    connection().session().id(),
                    command().name(),
                    error());
            var _ = reopen();
            out.addFirst(this); // no later reply may follow
            connection().kill();
        } else if (rest != null && error() == null) {
            request = rest;
            isPartlySent = true;
            out.piece(
                    Objects.requireNonNull(reopen()),
                    gapIndex,
                    this,
                    () -> connection().reads().resubmit(this));
        } else {
            super.writeTo(out);
            if (isPartlySent) {
                connection().reads().onLastPieceWritten();
            }
        }
    }

    @Override
    public void fail(String text) {
        super.fail(isTransactionCommitted ? ErrorReplies.afterCommittedTransaction(text) : text);
    }

    @Override
    protected void onDone() {
        connection().onReadDone(this);
    }

    @Override
    protected void writeNothing(RespWriter out) {
        throw new IllegalStateException(command().name() + " has no result");
    }
}
