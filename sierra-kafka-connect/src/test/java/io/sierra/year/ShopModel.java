package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The events that the shop's streams must have, within the tolerances of the retention policies.
 */
final class ShopModel {
    static final int SENSOR_EVENTS = 100;

    /** An {@code EVENTS} policy trims a stream that exceeds its limit by a quarter. */
    private static final int MAX_SENSOR_EVENTS = SENSOR_EVENTS * 5 / 4 - 1;

    /** A {@code DAYS} or {@code IDLE} policy may be this late. */
    static final int TOLERANCE_DAYS = 2;

    private static final int NEVER = Integer.MAX_VALUE / 2;
    private static final String ERASED = "$erased";

    private final Plan plan;
    private final Map<String, Stream> streams = new HashMap<>();

    /** The number of days that have ended, including idle days. */
    private int elapsedDays;

    private static final class Stream {
        /** The names of the events that may remain. */
        final List<String> names = new ArrayList<>();

        long nextVersion;

        /** The value of {@code elapsedDays} from which a policy may remove the events. */
        int expiryDay;
    }

    ShopModel(Plan plan) {
        this.plan = plan;
    }

    static String payloadOf(String stream, long version) {
        return "{\"stream\":\"%s\",\"version\":%d,\"note\":\"%s\"}"
                .formatted(stream, version, "x".repeat(40));
    }

    /** Adds an event, and returns its stream version. */
    long append(String id, String name) {
        Stream stream = streams.computeIfAbsent(id, _ -> new Stream());
        stream.names.add(name);
        if (stream.names.size() > MAX_SENSOR_EVENTS) {
            stream.names.removeFirst();
        }
        stream.expiryDay = elapsedDays + retentionDaysOf(id);
        return stream.nextVersion++;
    }

    private int retentionDaysOf(String id) {
        if (id.startsWith("order-")) {
            return plan.monthDays();
        }
        if (id.startsWith(CartEvent.PREFIX)) {
            return plan.idleDays();
        }
        return id.startsWith("receipt-") ? plan.weekDays() : NEVER;
    }

    void erase(String id) {
        get(id).names.replaceAll(_ -> ERASED);
    }

    void eraseFirstEvent(String id) {
        get(id).names.set(0, ERASED);
    }

    long lastVersion(String id) {
        return get(id).nextVersion - 1;
    }

    /** Begins the next generation of a stream that has been deleted. */
    void reopen(String id, long firstVersion) {
        streams.put(id, new Stream());
        get(id).nextVersion = firstVersion;
    }

    void delete(String id) {
        streams.remove(id);
    }

    void park(String id) {
        get(id).expiryDay = NEVER;
    }

    /** Releases a parked stream that is older than its policy allows. */
    void unpark(String id) {
        get(id).expiryDay = elapsedDays;
    }

    private Stream get(String id) {
        return Objects.requireNonNull(streams.get(id), id);
    }

    void endDay() {
        elapsedDays++;
        streams.values().removeIf(stream -> elapsedDays > stream.expiryDay + TOLERANCE_DAYS);
    }

    /** Checks that a store has all events that it must keep, and none that must have expired. */
    void verify(Map<String, List<StoredEvent>> stored) {
        assertThat(stored.keySet().stream().filter(id -> !streams.containsKey(id)))
                .as("streams that must be gone after %d days", elapsedDays)
                .isEmpty();
        streams.forEach((id, stream) -> verify(id, stream, stored.getOrDefault(id, List.of())));
    }

    private void verify(String id, Stream stream, List<StoredEvent> events) {
        // An IDLE policy removes all events of a cart or none.
        boolean mayExpire =
                elapsedDays >= stream.expiryDay
                        && (events.isEmpty() || !id.startsWith(CartEvent.PREFIX));
        int required = mayExpire ? 0 : Math.min(stream.names.size(), SENSOR_EVENTS);
        assertThat(events)
                .as("%s after %d days", id, elapsedDays)
                .hasSizeBetween(required, stream.names.size());
        for (int fromEnd = 1; fromEnd <= events.size(); fromEnd++) {
            StoredEvent event = events.get(events.size() - fromEnd);
            long version = stream.nextVersion - fromEnd;
            String name = stream.names.get(stream.names.size() - fromEnd);
            assertThat(List.of(event.version(), event.name(), event.payload()))
                    .as(id)
                    .isEqualTo(
                            List.of(
                                    version,
                                    name,
                                    name.equals(ERASED) ? "" : payloadOf(id, version)));
        }
    }
}
