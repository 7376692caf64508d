package io.sierra.client.internal.request;

import io.sierra.client.CommandId;
import io.sierra.client.Erased;
import io.sierra.client.Trimmed;
import io.sierra.client.internal.connection.Call;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Trims a stream. */
public final class Trimming {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Keeps the ids of orders apart from those of all else that the same command stores. */
    private static final String ORDER = "$trimmed ";

    private final Calls calls;
    private final String stream;
    private final PartitionKey key;

    public Trimming(Calls calls, String stream, PartitionKey key) {
        this.calls = calls;
        this.stream = stream;
        this.key = key;
    }

    /** An id of its own for each call, so that a call that is sent again takes no later events. */
    public static CommandId newId() {
        return new CommandId(UUID.randomUUID());
    }

    /**
     * Gives the order.
     *
     * @param extent words that say what goes
     */
    public CompletableFuture<Trimmed> start(CommandId id, Object... extent) {
        List<Object> words = new ArrayList<>(List.of("ETRIM", stream));
        words.addAll(List.of(extent));
        words.addAll(List.of("PARTITION_KEY", key));
        words.addAll(List.of("EVENT_ID", EventIds.derive(id, ORDER + stream, key.hash(), 0)));
        return calls.start(new Call<>(RespConnection.encode(words), key.hash(), this::read));
    }

    private Trimmed read(RespReader in) throws IOException {
        Erased went = Erasing.read(stream, in);
        return new Trimmed(stream, went.events(), went.firstVersion(), went.lastVersion());
    }

    /**
     * Lets the events go that a new one has made needless, in the background. That is left undone
     * without the right, and in a store where nothing has expired yet: older releases could not
     * open it afterwards.
     *
     * @param version of the new event
     * @param batch fewest events for one order, since each one has segments written again
     */
    public void keepNewest(long version, int batch) {
        // The one before it stays: a node that lags reads that, and a slow writer may have stored
        // an older state last.
        long end = version - 1;
        if (end < batch || end % batch != 0) {
            return;
        }
        var unused =
                Life.of(calls, stream, key)
                        .thenComposeAsync(life ->
                                life.canExpire() && end - life.firstLeft() >= batch
                                        ? start(newId(), "BEFORE", end)
                                        : CompletableFuture.completedFuture(null))
                        .whenComplete((trimmed, failure) -> {
                            if (failure != null) {
                                LOG.log(Level.DEBUG, "{0} is not trimmed: {1}", stream, failure);
                            }
                        });
    }
}
