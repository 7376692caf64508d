package io.sierra.client.internal.request;

import io.sierra.client.CommandId;
import io.sierra.client.Erased;
import io.sierra.client.TrimMode;
import io.sierra.client.Trimmed;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.resp.RespReader;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Removes the oldest events of one stream with the {@code ETRIM} command. */
public record StreamTrimmer(RetryingCommandSender dispatcher, String stream, PartitionKey key) {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Separates tombstone ids from the ids of other events stored with the same command id. */
    private static final String TOMBSTONE_ID_PREFIX = "$trimmed ";

    /** Returns a random command id, so that a resent trim does not remove newer events. */
    public static CommandId newId() {
        return new CommandId(UUID.randomUUID());
    }

    /** Sends the trim. {@code extent} is {@code KEEP n}, {@code BEFORE version} or {@code ALL}. */
    public CompletableFuture<Trimmed> start(CommandId id, Object... extent) {
        return send(commandOf(id, extent));
    }

    /** Like {@link #start}, but waits for the result. */
    public Trimmed trim(CommandId id, TrimMode mode, Object... extent) {
        List<Object> words = commandOf(id, extent);
        if (Objects.requireNonNull(mode, "mode") == TrimMode.FORCE) {
            words.add("FORCE");
            return dispatcher.await(send(words));
        }
        RemoteCall<Trimmed> call = RemoteCall.waiting(words, key.hash(), this::read);
        return dispatcher.await(dispatcher.start(call));
    }

    private List<Object> commandOf(CommandId id, Object... extent) {
        List<Object> words = new ArrayList<>(List.of("ETRIM", stream));
        words.addAll(List.of(extent));
        // Without a key, the server reports a stream that exists only under another key.
        if (!key.equals(StreamId.of(stream).defaultPartitionKey())) {
            words.addAll(List.of("PARTITION_KEY", key));
        }
        UUID eventId = EventIdDeriver.derive(id.id(), TOMBSTONE_ID_PREFIX + stream, key.hash(), 0);
        words.addAll(List.of("EVENT_ID", eventId));
        return words;
    }

    private CompletableFuture<Trimmed> send(List<Object> words) {
        return dispatcher.start(RemoteCall.of(words, key.hash(), this::read));
    }

    private Trimmed read(RespReader in) throws IOException {
        Erased removed = StreamEraser.read(stream, in);
        return new Trimmed(stream, removed.events(), removed.firstVersion(), removed.lastVersion());
    }

    /**
     * Trims superseded events in the background. Does nothing without permission, or in a store
     * where nothing has expired yet, because the first trim changes the format of the store.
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
