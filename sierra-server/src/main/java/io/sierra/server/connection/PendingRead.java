package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.connection.internal.PiecewiseRead;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.ReadHint;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An in-flight read, which is also the placeholder for its reply in the reply queue. */
final class PendingRead extends EncodedReply {
    private static final long[] NO_ENDS = {};

    /** A read holds its arguments for the slow log, and the values parsed from them. */
    private static final int REQUEST_COPIES = 2;

    private static final Logger LOG = LoggerFactory.getLogger(PendingRead.class);

    /** The requested read, or the read of the next piece of its reply. */
    private Read request;

    private final int partitionId;
    private final long requestBytes;
    private final @Nullable User limits;
    private final boolean isTransactionCommitted;
    private long[] ends = NO_ENDS;
    private long watermark;
    private long afterAppend;
    private boolean held;
    private ReadHint hint = ReadHint.NONE;

    /** The read that fills the gap in the encoded piece, or null if the piece has no gap. */
    private @Nullable PiecewiseRead gap;

    private int gapIndex;
    private boolean isPartlySent;

    PendingRead(ClientConnection connection, KnownCommand command, Read request, int partitionId) {
        super(connection, command, /* isTimed= */ true);
        this.request = request;
        this.partitionId = partitionId;
        this.requestBytes = REQUEST_COPIES * connection.commandBytes();
        this.limits = connection.access().limits();
        this.isTransactionCommitted = connection.isTransactionCommitted();
    }

    Read read() {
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

    /** Returns all watermarks by partition id; empty unless {@link Read#isOfOneInstant}. */
    long[] ends() {
        return ends;
    }

    void setWatermarks(long[] now) {
        ends = now;
    }

    void raiseWatermark(long end) {
        watermark = Math.max(watermark, end);
    }

    /** Sets the prefetch hint. The watermark must not be raised afterwards. */
    void setHint(ReadHint found) {
        hint = found;
    }

    ReadHint hint() {
        return hint;
    }

    /** Prevents the read from starting until the leader's read index has arrived. */
    void hold() {
        held = true;
    }

    /** Applies the leader's read index, or the failure to get it, and allows the read to start. */
    void release(long end, @Nullable Failure failure) {
        held = false;
        raiseWatermark(end);
        if (failure != null) {
            fail(ErrorReplies.of(failure));
        }
    }

    boolean isHeld() {
        return held;
    }

    /** Returns the ordinal of the last append that the connection submitted before this read. */
    long afterAppend() {
        return afterAppend;
    }

    void waitForAppend(long number) {
        afterAppend = number;
    }

    /** Records that the output of {@code rest} belongs at an index of the encoded bytes. */
    void setGap(@Nullable PiecewiseRead rest, int index) {
        gap = rest;
        gapIndex = index;
    }

    /** Returns true if the encoded reply is incomplete. */
    boolean hasGap() {
        return gap != null && error() == null;
    }

    /** Returns true if the first piece of a {@link PiecewiseRead} has been written. */
    boolean isPartlySent() {
        return isPartlySent;
    }

    @Override
    public void writeTo(ReplyQueue out) {
        PiecewiseRead rest = gap;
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
                    () -> connection().reads().readNextPiece(this));
        } else {
            super.writeTo(out);
            if (isPartlySent) {
                connection().reads().onLastPieceWritten();
            }
        }
    }

    @Override
    public void fail(String text) {
        super.fail(isTransactionCommitted ? ErrorReplies.besideStored(text) : text);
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
