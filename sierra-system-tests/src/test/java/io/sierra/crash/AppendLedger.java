package io.sierra.crash;

import io.sierra.crash.AppendAttempt.Outcome;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** Records every append attempted on one store, and its outcome. Append-only and thread-safe. */
final class AppendLedger {
    private final Queue<AppendAttempt> attempts = new ConcurrentLinkedQueue<>();
    private final Map<UUID, AppendAttempt> byEvent = new ConcurrentHashMap<>();
    private final Map<String, UUID> keyOfStream = new ConcurrentHashMap<>();

    /** Records an attempt before it is sent. */
    void add(AppendAttempt attempt) {
        for (AppendAttempt.SentEvent event : attempt.events()) {
            byEvent.put(event.id(), attempt);
            keyOfStream.put(event.stream(), attempt.partitionKey());
        }
        attempts.add(attempt); // last, so that a listed attempt is already in both maps
    }

    /** Returns the attempt that sent an event, or null if the event was never sent. */
    @Nullable AppendAttempt of(UUID eventId) {
        return byEvent.get(eventId);
    }

    /** All attempts, in order of creation. */
    List<AppendAttempt> attempts() {
        return List.copyOf(attempts);
    }

    /** Partition keys by stream. */
    Map<String, UUID> streams() {
        return Map.copyOf(keyOfStream);
    }

    Collection<AppendAttempt> with(Outcome outcome) {
        return attempts.stream().filter(attempt -> attempt.outcome() == outcome).toList();
    }

    /** Counts the events of all attempts with the given outcome. */
    long events(Outcome outcome) {
        return with(outcome).stream().mapToLong(attempt -> attempt.events().size()).sum();
    }
}
