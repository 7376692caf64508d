package io.sierra.client.internal.request;

import io.sierra.client.CommandId;
import io.sierra.client.Erased;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Sends {@code EERASE} for streams that share a partition key. */
public final class StreamEraser {
    /** Separates tombstone ids from the ids of events appended with the same command id. */
    private static final String TOMBSTONE_ID_PREFIX = "$erased ";

    private final RetryingDispatcher dispatcher;
    private final PartitionKey key;
    private final CommandId command;

    public StreamEraser(RetryingDispatcher dispatcher, PartitionKey key, CommandId command) {
        this.dispatcher = dispatcher;
        this.key = key;
        this.command = command;
    }

    public Erased erase(String stream, long firstVersion, long lastVersion) {
        List<Object> words = new ArrayList<>(List.of("EERASE", stream, firstVersion));
        words.add(lastVersion == Long.MAX_VALUE ? "+" : lastVersion);
        words.addAll(List.of("PARTITION_KEY", key));
        words.addAll(
                List.of(
                        "EVENT_ID",
                        EventIds.derive(
                                command.id(), TOMBSTONE_ID_PREFIX + stream, key.hash(), 0)));
        return dispatcher.call(
                new RemoteCall<>(RespConnection.encode(words), key.hash(), in -> read(stream, in)));
    }

    /** Reads the reply to {@code EERASE} or {@code ETRIM}. */
    public static Erased read(String stream, RespReader in) throws IOException {
        RespValue.Dictionary reply = in.read().asDictionary();
        long events = reply.number("events");
        return events == 0
                ? new Erased(stream, 0, -1, -1)
                : new Erased(
                        stream,
                        events,
                        reply.number("first_version"),
                        reply.number("last_version"));
    }

    /** Returns true if no file on any node still contains erased contents of the stream. */
    public static boolean isDone(RetryingDispatcher dispatcher, String stream) {
        return dispatcher.call(
                new RemoteCall<>(
                        RespConnection.encode(List.of("EERASED", stream)),
                        RemoteCall.READ,
                        StreamEraser::readDone));
    }

    private static boolean readDone(RespReader in) throws IOException {
        boolean isDone = true;
        for (long left = in.number(); left > 0; left--) {
            // The field is null for an unreachable node.
            isDone &= in.read().asDictionary().get("waiting").equals(new RespValue.Int(0));
        }
        return isDone;
    }
}
