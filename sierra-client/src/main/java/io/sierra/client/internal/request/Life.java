package io.sierra.client.internal.request;

import io.sierra.client.RefusedException;
import io.sierra.client.internal.connection.Call;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The current generation of a stream: its events since the stream was last deleted.
 *
 * @param begins the generation's first version, even if that event has expired or does not exist
 *     yet
 * @param firstLeft the version before which all events have expired
 * @param canExpire true if any event in the store has ever been expired
 */
public record Life(long begins, long firstLeft, boolean canExpire) {
    /** The generation of every stream in a store where nothing has expired. */
    public static final Life WHOLE = new Life(0, 0, /* canExpire= */ false);

    /** Fetches the generation from the stream's leader. */
    static CompletableFuture<Life> of(Calls calls, String stream, PartitionKey key) {
        byte[] command = RespConnection.encode(List.of("ESLIFE", stream, "PARTITION_KEY", key));
        return calls.start(new Call<>(command, Call.READ, Life::read))
                .exceptionallyCompose(failure ->
                        isOfOlderServer(failure)
                                ? CompletableFuture.completedFuture(WHOLE)
                                : CompletableFuture.failedFuture(failure));
    }

    private static boolean isOfOlderServer(Throwable failure) {
        return failure instanceof RefusedException refusal
                && String.valueOf(refusal.getMessage()).startsWith("ERR unknown command");
    }

    private static Life read(RespReader in) throws IOException {
        RespValue.Dictionary reply = in.read().asDictionary();
        if (!reply.get("can_expire").equals(new RespValue.Bool(true))) {
            return WHOLE; // any gap is then data loss that an operator has accepted
        }
        long end = reply.get("last_version") instanceof RespValue.Int last ? last.value() + 1 : 0;
        long firstLeft =
                reply.get("first_version") instanceof RespValue.Int first ? first.value() : end;
        return new Life(reply.number("begins"), firstLeft, /* canExpire= */ true);
    }
}
