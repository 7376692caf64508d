package io.sierra.server.commands.subscriptions;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.util.function.Consumer;

/**
 * An array reply that a worker thread encodes one element at a time, so that the listed objects are
 * never all in memory. A client would take a shortened list for a complete one, so a reply that
 * grows too large fails instead.
 */
final class IncrementalArrayReply {
    private static final int MEMORY_FRACTION = 8;

    private final CommandDispatcher client;
    private final String advice;
    private final long limitBytes;

    /** Wraps a plain array, so an abandoned reply needs no release. */
    private final ByteBuf encoded = Unpooled.buffer();

    private final RespWriter writer;
    private int count;

    /** Creates an empty reply on the event loop; {@code advice} says how to ask for less. */
    IncrementalArrayReply(CommandDispatcher client, String advice) {
        this.client = client;
        this.advice = advice;
        this.limitBytes =
                client.connectionServices().options().buffers().memoryBytes() / MEMORY_FRACTION;
        this.writer = new RespWriter(encoded, client.session().version());
    }

    void add(Consumer<RespWriter> element) {
        element.accept(writer);
        count++;
        if (encoded.readableBytes() > limitBytes) {
            throw new CommandRejectedException(
                    "OOM the reply would exceed the %d bytes that limits.memory_bytes allows: %s"
                            .formatted(limitBytes, advice));
        }
    }

    /** Writes the reply. Must run on the event loop. */
    void send() {
        RespWriter out = client.replyWriter();
        out.writeArrayHeader(count);
        out.writeFrames(encoded);
    }
}
