package io.sierra.client.internal.group;

import static io.sierra.client.internal.group.PendingEntry.elementsOf;

import io.sierra.client.RefusedException;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.connection.ExceptionFactory;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one consumer of a group, at one node. Each throws a {@link RefusedException} if
 * all nodes would refuse it, and an {@link IOException} if it is worth another attempt.
 */
final class ConsumerConnection {
    private static final String ABORTED = "EXECABORT ";

    /** Consumer that has the events which wait for their next attempt. */
    private static final String RETRY = "retry";

    private final RespConnection server;
    private final ExceptionFactory exceptions;
    private final WorkerSettings settings;
    private final String stream;
    private final String group;
    private final String consumer;

    ConsumerConnection(
            RespConnection server,
            ExceptionFactory exceptions,
            WorkerSettings settings,
            String consumer) {
        this.server = server;
        this.exceptions = exceptions;
        this.settings = settings;
        this.stream = settings.stream;
        this.group = settings.group;
        this.consumer = consumer;
    }

    private RespValue call(Object... words) throws IOException {
        return accepted(server.call(words));
    }

    private RespValue accepted(RespValue reply) throws IOException {
        if (reply instanceof RespValue.Failed refusal) {
            if (Calls.isFinal(refusal.message())) {
                throw exceptions.refused(refusal.message());
            }
            throw new IOException(refusal.message());
        }
        return reply;
    }

    /** Creates the group, unless it exists. */
    void create() throws IOException {
        RespValue reply = server.call(settings.creation().toArray());
        if (!(reply instanceof RespValue.Failed refusal && refusal.code().equals("BUSYGROUP"))) {
            accepted(reply);
        }
    }

    /** Takes an event that nobody has had; null if none comes in time. */
    @Nullable PendingEntry takeNew(long waitMillis) throws IOException {
        RespValue reply =
                call(
                        "XREADGROUP",
                        "GROUP",
                        group,
                        consumer,
                        "COUNT",
                        1,
                        "BLOCK",
                        waitMillis,
                        "STREAMS",
                        stream,
                        ">");
        if (reply instanceof RespValue.Dictionary streams) {
            for (RespValue entry : elementsOf(streams.get(stream))) {
                return new PendingEntry(elementsOf(entry).get(0).toString(), /* deliveries= */ 1);
            }
        }
        return null;
    }

    /** The first event that this consumer has; null if there is none. */
    @Nullable PendingEntry own() throws IOException {
        return firstOf(call("XPENDING", stream, group, "-", "+", 1, consumer));
    }

    /**
     * Lists events that are due for another worker, and those that are set aside.
     *
     * @param after id behind which to begin; null: at the first
     */
    List<PendingEntry> idle(@Nullable String after, int count) throws IOException {
        String start = after == null ? "-" : "(" + after;
        return PendingEntry.listOf(
                call("XPENDING", stream, group, "IDLE", settings.claimMillis, start, "+", count));
    }

    /** An event as it is now, if this consumer has it; else null. */
    private @Nullable PendingEntry own(PendingEntry entry) throws IOException {
        return firstOf(call("XPENDING", stream, group, entry.id(), entry.id(), 1, consumer));
    }

    private static @Nullable PendingEntry firstOf(RespValue pending) throws IOException {
        List<PendingEntry> entries = PendingEntry.listOf(pending);
        return entries.isEmpty() ? null : entries.get(0);
    }

    /** Takes an event that is due; null if another worker was faster. */
    @Nullable PendingEntry claim(PendingEntry entry) throws IOException {
        PendingEntry now = firstOf(call("XPENDING", stream, group, entry.id(), entry.id(), 1));
        if (now == null || now.isSetAside()) {
            return null; // XCLAIM would bring back what was set aside since the look
        }
        RespValue claimed =
                call("XCLAIM", stream, group, consumer, settings.claimMillis, entry.id());
        return elementsOf(claimed).isEmpty() ? null : own(entry);
    }

    /** Reads an event with its place in the partition, which entries lack; null if it is gone. */
    @Nullable StoredEvent read(PendingEntry entry) throws IOException {
        long version = PendingEntry.versionOf(entry.id());
        server.write(List.of("ESCAN", stream, version, version));
        server.flush();
        RespReader in = server.reader();
        if (in.peek() != '%') {
            throw new ProtocolException("unexpected reply: " + accepted(in.read()));
        }
        StoredEvent event = null;
        for (long fields = in.number(); fields > 0; fields--) {
            if (in.text().equals("events")) {
                for (long events = in.number(); events > 0; events--) {
                    event = StoredEvent.read(in);
                }
            } else {
                in.skip();
            }
        }
        return event == null ? readById(entry) : event;
    }

    /** Reads an event of a stream with a partition key of its own, which ESCAN would need. */
    private @Nullable StoredEvent readById(PendingEntry entry) throws IOException {
        for (RespValue found : elementsOf(call("XRANGE", stream, entry.id(), entry.id()))) {
            List<RespValue> fields = elementsOf(elementsOf(found).get(1));
            for (int i = 0; i + 1 < fields.size(); i += 2) {
                if (fields.get(i).toString().equals("event_id")) {
                    return readById(fields.get(i + 1).toString());
                }
            }
        }
        return null;
    }

    private @Nullable StoredEvent readById(String eventId) throws IOException {
        server.write(List.of("EGET", eventId));
        server.flush();
        if (server.reader().peek() == '%') {
            return StoredEvent.read(server.reader());
        }
        accepted(server.reader().read());
        return null;
    }

    /** Asks the stream's leader, which a node that is cut off cannot. */
    void requireLeader() throws IOException {
        call("ESVER", stream);
    }

    void acknowledge(PendingEntry entry) throws IOException {
        call("XACK", stream, group, entry.id());
    }

    /**
     * Stores a result and acknowledges its event, both or neither. If another worker has stored
     * one, that stays.
     *
     * @param result commands for a transaction
     * @return reason why the result is refused; null if one is stored
     */
    @Nullable String commit(PendingEntry entry, List<byte[]> result) throws IOException {
        server.write(List.of("MULTI"));
        for (byte[] command : result) {
            server.write(command, command.length);
        }
        server.write(List.of("XACK", stream, group, entry.id()));
        server.write(List.of("EXEC"));
        server.flush();
        String refusal = null;
        for (int replies = result.size() + 3; replies > 0; replies--) {
            if (server.reader().read() instanceof RespValue.Failed failed && refusal == null) {
                String text = failed.message();
                refusal = text.startsWith(ABORTED) ? text.substring(ABORTED.length()) : text;
            }
        }
        if (refusal == null) {
            return null;
        }
        if (refusal.startsWith("IDCONFLICT")) {
            acknowledge(entry); // it is pending if the group was set back
            return null;
        }
        if (Calls.mayPass(refusal)) {
            throw new IOException(refusal);
        }
        return refusal;
    }

    /** Makes an event due for any worker after a pause, which is not longer than a claim's. */
    void retryAfter(PendingEntry entry, long pauseMillis) throws IOException {
        if (own(entry) == null) {
            return; // another worker has claimed it, and may have set it aside
        }
        call(
                "XCLAIM",
                stream,
                group,
                RETRY,
                0,
                entry.id(),
                "IDLE",
                settings.claimMillis - pauseMillis,
                "JUSTID");
    }

    void setAside(PendingEntry entry) throws IOException {
        call("XNACK", stream, group, "FATAL", "IDS", 1, entry.id());
    }

    /** Gives an event back that was not handled, so the delivery does not count. */
    void giveBack(PendingEntry entry) throws IOException {
        call("XNACK", stream, group, "SILENT", "IDS", 1, entry.id());
    }

    /** Removes the consumer's name from the group. */
    void leave() throws IOException {
        call("XGROUP", "DELCONSUMER", stream, group, consumer);
    }
}
