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

/** Sends {@code ETRIM} for one stream. */
public final class Trimming {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Separates tombstone ids from the ids of other events stored with the same command id. */
    private static final String ORDER = "$trimmed ";

    private final Calls calls;
    private final String stream;
    private final PartitionKey key;

    public Trimming(Calls calls, String stream, PartitionKey key) {
        this.calls = calls;
        this.stream = stream;
        this.key = key;
    }

    /** Returns a random id, which keeps a resent trim from removing events appended since. */
    public static CommandId newId() {
        return new CommandId(UUID.randomUUID());
    }

    /** Sends the trim. {@code extent} is {@code KEEP n}, {@code BEFORE version} or {@code ALL}. */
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
     * Trims superseded events in the background. Does nothing without permission, or in a store
     * where nothing has expired yet, because older servers cannot open a trimmed store.
     *
     * @param version the version of the new event
     * @param batch the minimum number of events per trim, because each trim causes compaction
     */
    public void keepNewest(long version, int batch) {
        // Keep the previous event too: a lagging node reads it, and a slow writer may have stored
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
