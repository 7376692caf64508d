package io.sierra.client.internal.request;

import io.sierra.client.CommandId;
import io.sierra.client.Erased;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Erases the payloads and metadata of a stream's events with the {@code EERASE} command. */
public record StreamEraser(RetryingCommandSender dispatcher, PartitionKey key, CommandId command) {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Separates tombstone ids from the ids of events appended with the same command id. */
    private static final String TOMBSTONE_ID_PREFIX = "$erased ";

    private static final RespValue ZERO = new RespValue.Int(0);

    public Erased erase(String stream, long firstVersion, long lastVersion) {
        List<Object> words = new ArrayList<>(List.of("EERASE", stream, firstVersion));
        words.add(lastVersion == Long.MAX_VALUE ? "+" : lastVersion);
        UUID id = EventIdDeriver.derive(command.id(), TOMBSTONE_ID_PREFIX + stream, key.hash(), 0);
        // Without a key, the server fails if the id also has events under another key.
        if (!key.equals(StreamId.of(stream).defaultPartitionKey())) {
            words.addAll(List.of("PARTITION_KEY", key));
        }
        words.addAll(List.of("EVENT_ID", id));
        return dispatcher.call(RemoteCall.of(words, key.hash(), in -> read(stream, in)));
    }

    /** Reads the reply to {@code EERASE} or {@code ETRIM}. */
    public static Erased read(String stream, RespReader in) throws IOException {
        RespValue.Dictionary reply = in.read().asDictionary();
        if (reply.entries().get("unchecked_events") instanceof RespValue.Int unchecked) {
            LOG.log(
                    Level.WARNING,
                    "the receipts of {0} events of {1} may remain after the erasure: search for the"
                            + " stream id, and erase them",
                    Long.toString(unchecked.value()),
                    stream);
        }
        long events = reply.number("events");
        return events == 0
                ? new Erased(stream, 0, -1, -1)
                : new Erased(
                        stream,
                        events,
                        reply.number("first_version"),
                        reply.number("last_version"));
    }

    /** Returns true if no node still has erased contents of the stream, or a readable snapshot. */
    public static boolean isDone(RetryingCommandSender dispatcher, String stream) {
        return dispatcher.call(
                RemoteCall.of(List.of("EERASED", stream), RemoteCall.READ, StreamEraser::readDone));
    }

    private static boolean readDone(RespReader in) throws IOException {
        boolean isDone = true;
        for (long left = in.number(); left > 0; left--) {
            RespValue.Dictionary node = in.read().asDictionary();
            // A field is null if its value is unknown, as for an unreachable node.
            isDone &= node.get("waiting").equals(ZERO) && node.get("snapshots_remain").equals(ZERO);
        }
        return isDone;
    }
}
