package io.sierra.server.commands.workers;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.EncodedReply;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.connection.MemoryBudget;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The reply to a call to a group, which the thread of its stream encodes. */
final class CallReply extends EncodedReply {
    private static final int FIRST_CAPACITY = 256;

    private final ClientCalls calls;
    private final MemoryBudget memory;
    private final Kind kind;
    private final long requestBytes;

    /** What later requests and pushes of the connection may do meanwhile. */
    enum Kind {
        /** Later requests go on. */
        PIPELINED,
        /** Later requests wait. */
        EXCLUSIVE,
        /** Later requests wait, but pushes do not, and it does not count as slow. */
        BLOCKING
    }

    /** Writes a reply or a part of it. */
    interface Encoder {
        void write(RespWriter out) throws IOException;
    }

    /** Takes the place of the reply to the connection's current command. */
    CallReply(
            ClientConnection connection,
            KnownCommand command,
            ClientCalls calls,
            MemoryBudget memory,
            Kind kind) {
        super(connection, command, /* isTimed= */ kind != Kind.BLOCKING);
        this.calls = calls;
        this.memory = memory;
        this.kind = kind;
        this.requestBytes = connection.requestBytes();
        calls.onBegun(this, kind != Kind.PIPELINED, requestBytes);
    }

    /** An empty buffer. */
    Frames newFrames() {
        return new Frames(connection().allocator().buffer(FIRST_CAPACITY));
    }

    /** A writer into such a buffer. */
    RespWriter writerTo(Frames frames) {
        return new RespWriter(frames, version(), memory.longReplyBytes());
    }

    /** Encodes a part of the reply; not on an event loop, as it may wait for memory. */
    Frames encode(Encoder encoder) throws IOException {
        memory.awaitRoom();
        Frames frames = newFrames();
        try {
            encoder.write(writerTo(frames));
            return frames;
        } catch (IOException | RuntimeException | Error e) {
            frames.release();
            throw e;
        }
    }

    /** Encodes the reply and sends it; not on an event loop. */
    void send(Encoder encoder) throws IOException {
        succeed(encode(encoder));
        report();
    }

    /** Sends an error; any thread. */
    void refuse(String error) {
        fail(error);
        report();
    }

    private void report() {
        connection().completions().completed(this);
        connection().completions().flush();
    }

    /** Sends the reply, or nil without one; in a completion on the event loop. */
    void finish(@Nullable Frames encoded) {
        if (encoded != null) {
            succeed(encoded);
        }
        onEventLoop();
    }

    @Override
    protected boolean mayBeOvertaken() {
        return kind == Kind.BLOCKING;
    }

    @Override
    protected void onDone() {
        calls.onDone(this, requestBytes);
        connection().onEncoded(this);
    }

    @Override
    protected void writeNothing(RespWriter out) {
        out.nullArray();
    }
}
