package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The only writer of a partition, which appends, trims, erases and sets deadlines, one command at a
 * time. A restored partition must equal a prefix of the commands, plus all later erasures.
 */
final class RestoreModelWriter {
    private static final int STREAMS = 4;
    private static final int MAX_PAUSE_MILLIS = 1_000;
    private static final int MAX_DELAY_MILLIS = 5_000;

    private final int partition;
    private final UUID key;
    private final FailoverClient client;
    private final SplittableRandom random;
    private final List<Step> steps = new ArrayList<>();
    private final Map<String, Long> lengths = new HashMap<>();

    enum Kind {
        APPEND,
        TRIM,
        ERASE,
        DEADLINE
    }

    /** A command, the ids of its events or tombstone, and the versions that it affects. */
    record Step(
            Kind kind,
            String stream,
            List<UUID> ids,
            long first,
            long last,
            Instant sent,
            Instant acknowledged) {
        boolean covers(String ofStream, long version) {
            return stream.equals(ofStream) && first <= version && version <= last;
        }
    }

    RestoreModelWriter(int partition, FailoverClient client, SplittableRandom random) {
        this.partition = partition;
        this.key = ClusterWriter.keyOf(partition);
        this.client = client;
        this.random = random;
    }

    List<Step> steps() {
        return steps;
    }

    void run(BooleanSupplier isStopping) throws InterruptedException {
        try (client) {
            while (!isStopping.getAsBoolean()) {
                String stream = "größe-客户-%d-%d".formatted(partition, random.nextInt(STREAMS));
                // Each deletion follows an append, so that it has an effect and a tombstone.
                long last = append(stream);
                switch (random.nextInt(20)) {
                    case 0 -> delete(Kind.TRIM, "ETRIM", stream, "ALL");
                    case 1, 2 -> delete(Kind.TRIM, "ETRIM", stream, "KEEP", append(stream) - last);
                    case 3 -> delete(Kind.ERASE, "EERASE", stream, "-", "+");
                    case 4 -> delete(Kind.ERASE, "EERASE", stream, last, last);
                    case 5, 6 -> setDeadline();
                    default -> {}
                }
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private UUID newId() {
        return EventContentGenerator.newId(random, /* large= */ random.nextInt(20) == 0);
    }

    private static List<Object> event(String stream, UUID id) {
        return List.of(
                stream,
                EventContentGenerator.nameOf(id),
                "EVENT_ID",
                id,
                "PAYLOAD",
                EventContentGenerator.payloadOf(id),
                "METADATA",
                EventContentGenerator.metadataOf(id));
    }

    /** Appends a transaction, and returns its last version. */
    private long append(String stream) throws InterruptedException {
        List<UUID> ids = Stream.generate(this::newId).limit(random.nextInt(1, 4)).toList();
        long first = lengths.getOrDefault(stream, 0L);
        long next = first;
        List<Object> command = new ArrayList<>(List.of("EMAPPEND", key));
        for (UUID id : ids) {
            command.addAll(event(stream, id));
            command.addAll(List.of("EXPECTED_VERSION", next == 0 ? "empty" : "" + (next - 1)));
            next++;
        }
        Instant sent = Instant.now();
        var _ = client.callWithRetry(command);
        steps.add(new Step(Kind.APPEND, stream, ids, first, next - 1, sent, Instant.now()));
        lengths.put(stream, next);
        return next - 1;
    }

    private void delete(Kind kind, String name, String stream, Object... range)
            throws IOException, InterruptedException {
        UUID id = newId();
        List<Object> command = new ArrayList<>(List.of(name, stream));
        command.addAll(List.of(range));
        command.addAll(List.of("PARTITION_KEY", key, "EVENT_ID", id));
        Instant sent = Instant.now();
        RespValue.Dictionary reply = client.callWithRetry(command).asDictionary();
        steps.add(
                new Step(
                        kind,
                        stream,
                        List.of(id),
                        // An erasure from the start also covers the trimmed events.
                        range[0].equals("-") ? 0 : reply.number("first_version"),
                        reply.number("last_version"),
                        sent,
                        Instant.now()));
    }

    private void setDeadline() throws InterruptedException {
        UUID id = newId();
        String stream = "timer-" + id;
        List<Object> command =
                new ArrayList<>(
                        List.of("ELATER", "+" + random.nextInt(1, MAX_DELAY_MILLIS) + "ms"));
        command.addAll(event(stream, id));
        command.addAll(List.of("PARTITION_KEY", key));
        Instant sent = Instant.now();
        var _ = client.callWithRetry(command);
        steps.add(new Step(Kind.DEADLINE, stream, List.of(id), 0, 0, sent, Instant.now()));
    }

    /**
     * Compares a restored partition, whose deadlines have all fired, with the model.
     *
     * @return the number of steps that the partition reflects
     */
    int check(List<RespValue.Dictionary> events) throws IOException {
        Set<UUID> ids = new HashSet<>();
        List<String> found = new ArrayList<>();
        for (RespValue.Dictionary event : events) {
            ids.add(UUID.fromString(event.text("event_id")));
            if (!event.text("stream_id").startsWith("$")) {
                StoredEvent stored = StoredEvent.of(event);
                found.add(
                        describe(
                                stored.stream(),
                                stored.streamVersion(),
                                stored.id(),
                                StoredEvent.isErased(event)));
            }
        }
        int count = steps.size();
        while (count > 0 && !ids.contains(steps.get(count - 1).ids.getFirst())) {
            count--;
        }
        Set<String> missing = eventsAfter(count);
        List<String> problems = new ArrayList<>();
        for (String event : found) {
            if (!missing.remove(event)) {
                problems.add("unexpected: " + event);
            }
        }
        missing.forEach(event -> problems.add("missing: " + event));
        InvariantViolation.requireNoProblems(problems);
        return count;
    }

    private Set<String> eventsAfter(int count) {
        List<Step> trims =
                steps.stream().limit(count).filter(step -> step.kind == Kind.TRIM).toList();
        List<Step> erasures = steps.stream().filter(step -> step.kind == Kind.ERASE).toList();
        Set<String> events = new TreeSet<>();
        for (Step step : steps.subList(0, count)) {
            boolean addsEvents = step.kind == Kind.APPEND || step.kind == Kind.DEADLINE;
            for (int i = 0; addsEvents && i < step.ids.size(); i++) {
                long version = step.first + i;
                if (trims.stream().noneMatch(trim -> trim.covers(step.stream, version))) {
                    events.add(
                            describe(
                                    step.stream,
                                    version,
                                    step.ids.get(i),
                                    erasures.stream()
                                            .anyMatch(erasure ->
                                                    erasure.covers(step.stream, version))));
                }
            }
        }
        return events;
    }

    private static String describe(String stream, long version, UUID id, boolean isErased) {
        return "%s@%d %s%s".formatted(stream, version, id, isErased ? " (erased)" : "");
    }
}
