package io.sierra.client.test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when the in-memory test store has trimmed and erased each event, and keeps the trimmed
 * events for consumers that started earlier. The store never compacts. Deletions and the times that
 * clients learn never tie, even if the clock is frozen.
 */
final class InMemoryDeletionHistory {
    private final LongSupplier clockMillis;
    private final Map<Place, Trim> trims = new HashMap<>();
    private final Map<Place, Long> erasureMillis = new HashMap<>();

    /** The time of the latest deletion. */
    private long latestMillis;

    /** No later deletion gets an earlier time. */
    private long floorMillis;

    /** A trimmed event, and the time of its trim. */
    record Trim(InMemoryEvent event, long millis) {}

    private record Place(int partition, long sequence) {
        static Place of(InMemoryEvent event) {
            return new Place(event.partition(), event.sequence());
        }
    }

    InMemoryDeletionHistory(LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
    }

    /** Returns a consumer's start, which is after all deletions so far and after no later one. */
    long startMillis() {
        floorMillis = Math.max(nowMillis(), latestMillis + 1);
        return floorMillis;
    }

    /** Returns a time that accepts all deletions so far, and is before all later ones. */
    long acceptanceMillis() {
        floorMillis = nowMillis() + 1;
        return floorMillis - 1;
    }

    private long nowMillis() {
        return Math.max(clockMillis.getAsLong(), Math.max(latestMillis, floorMillis));
    }

    void onTrimmed(InMemoryEvent event) {
        latestMillis = nowMillis();
        trims.put(Place.of(event), new Trim(event, latestMillis));
    }

    void onErased(InMemoryEvent event) {
        latestMillis = nowMillis();
        erasureMillis.putIfAbsent(Place.of(event), latestMillis);
    }

    /** Erases the trimmed events that match, because consumers can still receive them. */
    void eraseTrimmed(Predicate<InMemoryEvent> isErased) {
        for (Trim trim : List.copyOf(trims.values())) {
            if (isErased.test(trim.event())) {
                onErased(trim.event());
                trims.put(Place.of(trim.event()), new Trim(trim.event().erased(), trim.millis()));
            }
        }
    }

    @Nullable Trim trimAt(int partition, long sequence) {
        return trims.get(new Place(partition, sequence));
    }

    /** Returns when an erased event was erased. */
    long erasureMillisOf(InMemoryEvent event) {
        return erasureMillis.getOrDefault(Place.of(event), 0L);
    }
}
