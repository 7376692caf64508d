package io.sierra.server.commands.streamgroups;

import io.sierra.server.connection.AsyncEncodedReply;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.MemoryBudget;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The pending reply to a consumer group command such as XREADGROUP. The thread that serves the
 * stream's groups encodes it, and hands it to the connection.
 */
final class GroupCallReply extends AsyncEncodedReply {
    private static final int FIRST_CAPACITY = 256;

    private final InFlightGroupCalls calls;
    private final MemoryBudget memory;
    private final Kind kind;
    private final long requestBytes;

    /** What the connection may do while this reply is outstanding. */
    enum Kind {
        /** Later requests proceed. */
        PIPELINED,
        /** Later requests wait. */
        EXCLUSIVE,
        /** Later requests wait, but pushes proceed. The command is exempt from the slow log. */
        BLOCKING
    }

    interface Encoder {
        void write(RespWriter out) throws IOException;
    }

    GroupCallReply(
            ClientConnection connection,
            CommandDescriptor command,
            InFlightGroupCalls calls,
            MemoryBudget memory,
            Kind kind,
            long requestBytes) {
        super(connection, command, /* isTimed= */ kind != Kind.BLOCKING);
        this.calls = calls;
        this.memory = memory;
        this.kind = kind;
        this.requestBytes = requestBytes;
        calls.onBegun(this, kind != Kind.PIPELINED, requestBytes);
    }

    RespBuffer newFrames() {
        return new RespBuffer(connection().allocator().buffer(FIRST_CAPACITY));
    }

    RespWriter writerTo(RespBuffer frames) {
        return new RespWriter(frames, version(), memory.streamingThresholdBytes());
    }

    /** Encodes part of the reply. May wait for memory, so not for event loops. */
    RespBuffer encode(Encoder encoder) throws IOException {
        memory.awaitCapacity();
        RespBuffer frames = newFrames();
        try {
            encoder.write(writerTo(frames));
            return frames;
        } catch (IOException | RuntimeException | Error e) {
            frames.release();
            throw e;
        }
    }

    /** Encodes and sends the reply. Not for event loops. */
    void send(Encoder encoder) throws IOException {
        succeed(encode(encoder));
        report();
    }

    /** Sends an error reply. May be called from any thread. */
    void reject(String error) {
        fail(error);
        report();
    }

    private void report() {
        connection().completions().enqueue(this);
        connection().completions().flush();
    }

    /** Sends the reply, or nil if it is null. Call from a completion on the event loop. */
    void finish(@Nullable RespBuffer encoded) {
        if (encoded != null) {
            succeed(encoded);
        }
        runOnEventLoop();
    }

    @Override
    protected boolean mayBeOvertaken() {
        return kind == Kind.BLOCKING;
    }

    @Override
    protected void onDone() {
        calls.onDone(this, requestBytes);
        connection().onReplyEncoded(this);
    }

    @Override
    protected void writeNothing(RespWriter out) {
        out.writeNullArray();
    }
}
