package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.ReadHint;
import org.jspecify.annotations.Nullable;

/** An in-flight read, which is also the placeholder for its reply in the reply queue. */
final class PendingRead extends EncodedReply {
    private static final long[] NO_ENDS = {};

    private final Read request;
    private final int partitionId;
    private final @Nullable User limits;
    private final boolean isTransactionCommitted;
    private long[] ends = NO_ENDS;
    private long watermark;
    private long afterAppend;
    private boolean held;
    private ReadHint hint = ReadHint.NONE;

    PendingRead(ClientConnection connection, KnownCommand command, Read request, int partitionId) {
        super(connection, command, /* isTimed= */ true);
        this.request = request;
        this.partitionId = partitionId;
        this.limits = connection.access().limits();
        this.isTransactionCommitted = connection.isTransactionCommitted();
    }

    Read read() {
        return request;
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
