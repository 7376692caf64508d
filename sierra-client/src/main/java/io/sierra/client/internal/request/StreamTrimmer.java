package io.sierra.client.internal.request;

import io.sierra.client.CommandId;
import io.sierra.client.Erased;
import io.sierra.client.Trimmed;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingDispatcher;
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
public final class StreamTrimmer {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Separates tombstone ids from the ids of other events stored with the same command id. */
    private static final String TOMBSTONE_ID_PREFIX = "$trimmed ";

    private final RetryingDispatcher dispatcher;
    private final String stream;
    private final PartitionKey key;

    public StreamTrimmer(RetryingDispatcher dispatcher, String stream, PartitionKey key) {
        this.dispatcher = dispatcher;
        this.stream = stream;
        this.key = key;
    }

    /** Returns a random command id, so that a resent trim does not remove newer events. */
    public static CommandId newId() {
        return new CommandId(UUID.randomUUID());
    }

    /** Sends the trim. {@code extent} is {@code KEEP n}, {@code BEFORE version} or {@code ALL}. */
    public CompletableFuture<Trimmed> start(CommandId id, Object... extent) {
        List<Object> words = new ArrayList<>(List.of("ETRIM", stream));
        words.addAll(List.of(extent));
        words.addAll(List.of("PARTITION_KEY", key));
        words.addAll(
                List.of(
                        "EVENT_ID",
                        EventIds.derive(id.id(), TOMBSTONE_ID_PREFIX + stream, key.hash(), 0)));
        return dispatcher.start(
                new RemoteCall<>(RespConnection.encode(words), key.hash(), this::read));
    }

    private Trimmed read(RespReader in) throws IOException {
        Erased removed = StreamEraser.read(stream, in);
        return new Trimmed(stream, removed.events(), removed.firstVersion(), removed.lastVersion());
    }

    /**
     * Trims superseded events in the background. Does nothing without permission, or in a store
     * where nothing has expired yet, because older servers cannot open a trimmed store.
     *
     * @param version the version of the new event
     * @param batch the minimum number of events per trim, because each trim causes compaction
     */
    public void trimSuperseded(long version, int batch) {
        // Keep the previous event too: a lagging node reads it, and a slow writer may have stored
        // an older state last.
        long end = version - 1;
        if (end < batch || end % batch != 0) {
            return;
        }
        var unused =
                StreamGeneration.of(dispatcher, stream, key)
                        .thenComposeAsync(generation ->
                                generation.expiryEnabled()
                                                && end - generation.firstRetained() >= batch
                                        ? start(newId(), "BEFORE", end)
                                        : CompletableFuture.completedFuture(null))
                        .whenComplete((trimmed, failure) -> {
                            if (failure != null) {
                                LOG.log(
                                        Level.DEBUG,
                                        "failed to trim stream {0}: {1}",
                                        stream,
                                        failure);
                            }
                        });
    }
}
