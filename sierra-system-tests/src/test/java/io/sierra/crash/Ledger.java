package io.sierra.crash;

import io.sierra.crash.Attempt.Outcome;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** All attempts on one store, and their outcomes. Attempts are only ever added. Any thread. */
final class Ledger {
    private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
    private final Map<UUID, Attempt> byEvent = new ConcurrentHashMap<>();
    private final Map<String, UUID> keyOfStream = new ConcurrentHashMap<>();

    /** Notes an attempt before it is sent. */
    void add(Attempt attempt) {
        for (Attempt.Sent event : attempt.events()) {
            byEvent.put(event.id(), attempt);
            keyOfStream.put(event.stream(), attempt.partitionKey());
        }
        attempts.add(attempt); // last: the events of a listed attempt are known
    }

    /** The attempt that sent an event, or null if there is none. */
    @Nullable Attempt of(UUID eventId) {
        return byEvent.get(eventId);
    }

    /** All attempts, in order of creation. */
    List<Attempt> attempts() {
        return List.copyOf(attempts);
    }

    /** Partition keys by stream. */
    Map<String, UUID> streams() {
        return Map.copyOf(keyOfStream);
    }

    Collection<Attempt> with(Outcome outcome) {
        return attempts.stream().filter(attempt -> attempt.outcome() == outcome).toList();
    }

    /** Number of events in attempts with an outcome. */
    long events(Outcome outcome) {
        return with(outcome).stream().mapToLong(attempt -> attempt.events().size()).sum();
    }
}
