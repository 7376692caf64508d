package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.ConflictException;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventQuery;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The aggregates of {@link SampleShopApplication}: two handlers with different states share each
 * stream, and trim it behind their snapshots. Both states must equal the number of events that the
 * stream has ever had.
 */
final class SampleCounters {
    private static final int STREAMS = 2;
    private static final int SNAPSHOT_EVENTS = 4;
    private static final int COMMANDS_PER_TRIM = 10;

    private final SierraClient client;
    private final TypedEvents<Counted> events;
    private final CommandHandler<String, Long, Counted> busy;

    @EventName("Counted")
    record Counted() {}

    record Tally(long events) {}

    SampleCounters(SierraClient client) {
        this.client = client;
        this.events =
                client.store(EventTypes.of(Counted.class, new JacksonCodec(new ObjectMapper())));
        Decider<String, Long, Counted> rules =
                Decider.of(0L, (_, _) -> List.of(new Counted()), (count, _) -> count + 1);
        this.busy = events.handler(rules).snapshots(SNAPSHOT_EVENTS, Long.class, 1);
    }

    /** Returns a handler with an empty cache, which depends on its snapshots. */
    private CommandHandler<String, Tally, Counted> occasional() {
        Decider<String, Tally, Counted> rules =
                Decider.of(
                        new Tally(0),
                        (_, _) -> List.of(new Counted()),
                        (tally, _) -> new Tally(tally.events() + 1));
        return events.handler(rules).snapshots(SNAPSHOT_EVENTS, Tally.class, 1);
    }

    /** Executes one command, and sometimes trims the stream and uses the other handler. */
    void step() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        String stream = streamOf(random.nextInt(STREAMS));
        try {
            Outcome<Long, Counted> counted = busy.handle(stream, "count");
            requireCount(counted, counted.state());
            if (random.nextInt(COMMANDS_PER_TRIM) == 0) {
                if (hasBothSnapshots(stream)) {
                    busy.trimToSnapshots(stream);
                }
                Outcome<Tally, Counted> tallied = occasional().handle(stream, "count");
                requireCount(tallied, tallied.state().events());
            }
        } catch (ConflictException | OutcomeUnknownException | UnavailableException _) {
            // The next command checks the state, whether or not this one was stored.
        }
    }

    /** The tag lets a plain read find the stream's snapshots. */
    private static String streamOf(int number) {
        return "{counter-" + number + "}";
    }

    private boolean hasBothSnapshots(String stream) {
        return client.store(EventTypes.raw()).read(stream + "~").allowTrimmed().stream()
                        .map(snapshot -> snapshot.metadata().entries().get("fields"))
                        .distinct()
                        .count()
                > 1;
    }

    private static void requireCount(Outcome<?, ?> outcome, long count) {
        require(count == outcome.version() + 1, "a counter differs from its stream: %s", outcome);
    }

    /** Loads both states of each stream, and compares them with the stream's length. */
    void check() {
        for (int i = 0; i < STREAMS; i++) {
            Outcome<Long, Counted> counted = busy.handle(streamOf(i), "count");
            requireCount(counted, counted.state());
            Outcome<Tally, Counted> tallied = occasional().handle(streamOf(i), "count");
            requireCount(tallied, tallied.state().events());
        }
    }

    private EventQuery<Counted> oldestEventOf(int number) {
        return events.read(streamOf(number)).allowTrimmed().limit(1);
    }

    /** Returns the partitions in which events are trimmed. */
    Set<Integer> partitions() {
        Set<Integer> partitions = new HashSet<>();
        for (int i = 0; i < STREAMS; i++) {
            oldestEventOf(i).forEach(event -> partitions.add(event.partition()));
        }
        return partitions;
    }

    /** Returns how many events have been trimmed from the streams. */
    long trimmedEvents() {
        long trimmed = 0;
        for (int i = 0; i < STREAMS; i++) {
            trimmed += oldestEventOf(i).stream().mapToLong(Recorded::version).sum();
        }
        return trimmed;
    }
}
