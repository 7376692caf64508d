package io.sierra.client.internal.group;

import static io.sierra.client.internal.group.PendingEntry.elementsOf;

import io.sierra.client.RefusedException;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.reply.ErrorReplyClassifier;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands of one consumer group member to one node. Methods throw {@link
 * RefusedException} for permanent errors, and {@link IOException} if a retry may succeed.
 */
final class ConsumerConnection {
    private static final String ABORTED = "EXECABORT ";

    /** The pseudo-consumer that holds failed events until their next attempt. */
    private static final String RETRY = "retry";

    private final RespConnection server;
    private final ConsumerGroupSettings settings;
    private final String stream;
    private final String group;
    private final String consumer;

    ConsumerConnection(RespConnection server, ConsumerGroupSettings settings, String consumer) {
        this.server = server;
        this.settings = settings;
        this.stream = settings.stream;
        this.group = settings.group;
        this.consumer = consumer;
    }

    private RespValue call(Object... words) throws IOException {
        return requireSuccess(server.call(words));
    }

    private RespValue requireSuccess(RespValue reply) throws IOException {
        if (reply instanceof RespValue.Failed rejection) {
            if (RetryingCommandSender.isPermanent(rejection.message())) {
                throw new RefusedException(rejection.message());
            }
            throw new IOException(rejection.message());
        }
        return reply;
    }

    /** Creates the group, unless it exists. */
    void create() throws IOException {
        RespValue reply = server.call(settings.createCommand().toArray());
        if (!(reply instanceof RespValue.Failed rejection
                && rejection.code().equals("BUSYGROUP"))) {
            requireSuccess(reply);
        }
    }

    /** Reads an event that was never delivered. Returns null if none arrives in time. */
    @Nullable PendingEntry readNew(long waitMillis) throws IOException {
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

    /** Returns the first entry that is pending for this consumer, or null. */
    @Nullable PendingEntry pendingForSelf() throws IOException {
        return firstOf(call("XPENDING", stream, group, "-", "+", 1, consumer));
    }

    /** Lists claimable and parked entries after an id, or from the start if the id is null. */
    List<PendingEntry> idle(@Nullable String after, int count) throws IOException {
        String start = after == null ? "-" : "(" + after;
        return PendingEntry.listOf(
                call("XPENDING", stream, group, "IDLE", settings.claimMillis, start, "+", count));
    }

    /** Returns the entry's current state if it is pending for this consumer, otherwise null. */
    private @Nullable PendingEntry pendingForSelf(PendingEntry entry) throws IOException {
        return firstOf(call("XPENDING", stream, group, entry.id(), entry.id(), 1, consumer));
    }

    private static @Nullable PendingEntry firstOf(RespValue pending) throws IOException {
        List<PendingEntry> entries = PendingEntry.listOf(pending);
        return entries.isEmpty() ? null : entries.get(0);
    }

    /** Claims an idle entry. Returns null if another consumer claimed it first. */
    @Nullable PendingEntry claim(PendingEntry entry) throws IOException {
        PendingEntry now = firstOf(call("XPENDING", stream, group, entry.id(), entry.id(), 1));
        if (now == null || now.isParked()) {
            return null; // XCLAIM would revive an entry that was parked since the scan
        }
        RespValue claimed =
                call("XCLAIM", stream, group, consumer, settings.claimMillis, entry.id());
        return elementsOf(claimed).isEmpty() ? null : pendingForSelf(entry);
    }

    /** Reads an entry's event, including its partition sequence. Returns null if it has expired. */
    @Nullable StoredEvent read(PendingEntry entry) throws IOException {
        long version = PendingEntry.versionOf(entry.id());
        server.write(List.of("ESCAN", stream, version, version));
        server.flush();
        RespReader in = server.reader();
        if (in.peek() != '%') {
            throw new ProtocolException("unexpected reply: " + requireSuccess(in.read()));
        }
        List<StoredEvent> events = List.of();
        for (long fields = in.number(); fields > 0; fields--) {
            if (in.text().equals("events")) {
                events = StoredEvent.readAll(in);
            } else {
                in.skip();
            }
        }
        return events.isEmpty() ? readById(entry) : events.get(0);
    }

    /** Reads an event of a stream with a custom partition key, which {@code ESCAN} would need. */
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
        requireSuccess(server.reader().read());
        return null;
    }

    /** Returns the reply of {@code XINFO STREAM}, or null if the stream does not exist. */
    RespValue.@Nullable Dictionary streamInfo() throws IOException {
        RespValue reply = server.call("XINFO", "STREAM", stream);
        return reply instanceof RespValue.Failed rejection && rejection.code().equals("ERR")
                ? null
                : requireSuccess(reply).asDictionary();
    }

    RespValue groupsInfo() throws IOException {
        return call("XINFO", "GROUPS", stream);
    }

    /** Throws if the node cannot reach the stream's leader, as in a network partition. */
    void requireLeader() throws IOException {
        call("ESVER", stream);
    }

    void acknowledge(PendingEntry entry) throws IOException {
        call("XACK", stream, group, entry.id());
    }

    /**
     * Atomically stores a result and acknowledges its event. If another consumer has already stored
     * a result, that result is kept.
     *
     * @param result the encoded commands to run inside {@code MULTI}
     * @return the error if the server rejected the result, or null if a result is stored
     */
    @Nullable String commit(PendingEntry entry, List<byte[]> result) throws IOException {
        server.write(List.of("MULTI"));
        for (byte[] command : result) {
            server.write(command, command.length);
        }
        server.write(List.of("XACK", stream, group, entry.id()));
        server.write(List.of("EXEC"));
        server.flush();
        String rejection = null;
        for (int replies = result.size() + 3; replies > 0; replies--) {
            if (server.reader().read() instanceof RespValue.Failed failed && rejection == null) {
                String text = failed.message();
                rejection = text.startsWith(ABORTED) ? text.substring(ABORTED.length()) : text;
            }
        }
        if (rejection == null) {
            return null;
        }
        if (rejection.startsWith("IDCONFLICT")) {
            acknowledge(entry); // the entry is pending again if the group was rewound
            return null;
        }
        if (ErrorReplyClassifier.isSealed(rejection)) {
            throw new RefusedException(rejection); // no fault of the entry
        }
        if (RetryingCommandSender.isRetryable(rejection)) {
            throw new IOException(rejection);
        }
        return rejection;
    }

    /** Makes an entry claimable by any consumer after a pause of at most the claim time. */
    void retryAfter(PendingEntry entry, long pauseMillis) throws IOException {
        if (pendingForSelf(entry) == null) {
            return; // another consumer has claimed the entry, and may have parked it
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

    void park(PendingEntry entry) throws IOException {
        call("XNACK", stream, group, "FATAL", "IDS", 1, entry.id());
    }

    /** Hands an unhandled entry back to the group, without counting the delivery. */
    void release(PendingEntry entry) throws IOException {
        call("XNACK", stream, group, "SILENT", "IDS", 1, entry.id());
    }

    void leave() throws IOException {
        call("XGROUP", "DELCONSUMER", stream, group, consumer);
    }
}
