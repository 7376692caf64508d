package io.sierra.client.internal.request;

import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The current generation of a stream: its events since the stream was last deleted.
 *
 * @param startVersion the generation's first version, even if that event has expired or does not
 *     exist yet
 * @param firstRetained the version before which all events have expired
 * @param expiryEnabled true if any event in the store has ever been expired
 */
public record StreamGeneration(long startVersion, long firstRetained, boolean expiryEnabled) {
    /** The generation of every stream in a store where nothing has expired. */
    public static final StreamGeneration UNTRIMMED =
            new StreamGeneration(0, 0, /* expiryEnabled= */ false);

    /** Fetches the generation from the stream's leader. */
    public static CompletableFuture<StreamGeneration> of(
            RetryingCommandSender dispatcher, String stream, PartitionKey key) {
        List<Object> command = List.of("ESLIFE", stream, "PARTITION_KEY", key);
        return dispatcher.start(RemoteCall.read(command, key.hash(), StreamGeneration::read));
    }

    private static StreamGeneration read(RespReader in) throws IOException {
        RespValue.Dictionary reply = in.read().asDictionary();
        if (!reply.get("can_expire").equals(new RespValue.Bool(true))) {
            return UNTRIMMED; // any gap is then data loss that an operator has accepted
        }
        return ofBounds(
                reply.number("begins"),
                versionIn(reply, "first_version"),
                versionIn(reply, "last_version"));
    }

    private static long versionIn(RespValue.Dictionary reply, String field) throws IOException {
        return reply.get(field) instanceof RespValue.Int version ? version.value() : -1;
    }

    /** Converts the fields of a reply, with -1 for null. */
    static StreamGeneration ofBounds(long begins, long firstVersion, long lastVersion) {
        long firstRetained = firstVersion < 0 ? lastVersion + 1 : firstVersion;
        return new StreamGeneration(begins, firstRetained, /* expiryEnabled= */ true);
    }
}
