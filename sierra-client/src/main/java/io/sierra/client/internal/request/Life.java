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
 * The present life of a stream: what came since it was last trimmed altogether.
 *
 * @param begins version of its first event, even if that has expired or is still to come
 * @param firstLeft version before which all events have expired
 * @param canExpire whether the store has begun to take events away
 */
public record Life(long begins, long firstLeft, boolean canExpire) {
    /** Life of every stream in a store where nothing expires. */
    public static final Life WHOLE = new Life(0, 0, /* canExpire= */ false);

    /** Asks the leader of the stream. */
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
            return WHOLE; // a gap is a loss that an operator has accepted
        }
        long end = reply.get("last_version") instanceof RespValue.Int last ? last.value() + 1 : 0;
        long firstLeft =
                reply.get("first_version") instanceof RespValue.Int first ? first.value() : end;
        return new Life(reply.number("begins"), firstLeft, /* canExpire= */ true);
    }
}
