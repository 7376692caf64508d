package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A client with private streams in one partition. It appends transactions across the streams and
 * trims all but the first stream. It retries each command until it gets a reply, so it knows
 * exactly which events must exist.
 */
final class TrimmingWriter {
    private static final int STREAMS = 4;
    private static final int MAX_PAUSE_MILLIS = 10;

    private final FailoverClient client;
    private final SplittableRandom random;
    private final UUID key;
    private final List<ExpectedStream> streams = new ArrayList<>();
    private long trims;

    /** The ids of all events ever appended to a stream, and the oldest untrimmed version. */
    private static final class ExpectedStream {
        final String name;
        final List<UUID> ids = new ArrayList<>();

        /** Every version that has ever been the stream's oldest untrimmed version. */
        final NavigableSet<Integer> firsts = new TreeSet<>(List.of(0));

        int first;
        int generationStart;

        ExpectedStream(String name) {
            this.name = name;
        }
    }

    TrimmingWriter(String name, int partition, FailoverClient client, SplittableRandom random) {
        this.client = client;
        this.random = random;
        this.key = ClusterWriter.keyOf(partition);
        for (int i = 0; i < STREAMS; i++) {
            streams.add(new ExpectedStream(name + "-größe-客户-" + i));
        }
    }

    void run(BooleanSupplier isStopping) throws IOException, InterruptedException {
        while (!isStopping.getAsBoolean()) {
            if (random.nextInt(12) == 0) {
                trim(streams.get(random.nextInt(1, STREAMS)));
            } else {
                append();
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        }
        client.close();
    }

    boolean hasExpiredEvents() {
        return streams.stream().anyMatch(stream -> stream.first > 0);
    }

    /** Appends with exact expected versions, so a lost or reused version causes a rejection. */
    private void append() throws InterruptedException {
        List<Object> command = new ArrayList<>(List.of("EMAPPEND", key));
        for (int i = random.nextInt(3) == 0 ? random.nextInt(2, 5) : 1; i > 0; i--) {
            ExpectedStream stream = streams.get(random.nextInt(STREAMS));
            // Several large events could exceed a cluster's limit for one transaction.
            boolean large = i == 1 && random.nextInt(6) == 0;
            UUID id = EventContentGenerator.newId(random, large);
            Object expected = stream.ids.isEmpty() ? "empty" : stream.ids.size() - 1;
            command.addAll(
                    List.of(
                            stream.name,
                            EventContentGenerator.nameOf(id),
                            "EVENT_ID",
                            id,
                            "EXPECTED_VERSION",
                            expected));
            command.addAll(
                    List.of(
                            "PAYLOAD",
                            EventContentGenerator.payloadOf(id),
                            "METADATA",
                            EventContentGenerator.metadataOf(id)));
            stream.ids.add(id);
        }
        var _ = client.callWithRetry(command);
    }

    private void trim(ExpectedStream stream) throws IOException, InterruptedException {
        int count = stream.ids.size();
        int kept = random.nextInt(1, 10);
        int before = Math.max(0, count - kept);
        List<Object> command = new ArrayList<>(List.of("ETRIM", stream.name));
        switch (random.nextInt(4)) {
            case 0 -> {
                command.add("ALL");
                before = count;
                stream.generationStart = count;
            }
            case 1 -> command.addAll(List.of("BEFORE", before));
            default -> command.addAll(List.of("KEEP", kept));
        }
        command.addAll(
                List.of(
                        "PARTITION_KEY",
                        key,
                        "EVENT_ID",
                        EventContentGenerator.newId(random, /* large= */ false)));
        long events = client.callWithRetry(command).asDictionary().number("events");
        require(
                events == Math.max(0, before - stream.first),
                "%s took %d events; versions %d to %d were there",
                command,
                events,
                stream.first,
                count - 1);
        stream.first = Math.max(stream.first, before);
        stream.firsts.add(stream.first);
        trims++;
    }

    /**
     * Compares a server with the expected streams. The writer must not be running.
     *
     * @param isComplete false for a store restored from an earlier backup, whose streams may be
     *     shorter
     */
    void check(ScenarioConnection server, boolean isComplete) throws IOException {
        for (ExpectedStream stream : streams) {
            RespValue.Dictionary generation =
                    server.call("ESLIFE", stream.name, "PARTITION_KEY", key).asDictionary();
            int count =
                    generation.get("last_version") instanceof RespValue.Int(long last)
                            ? (int) last + 1
                            : 0;
            require(
                    isComplete ? count == stream.ids.size() : count <= stream.ids.size(),
                    "%s has had %d events, not %d",
                    stream.name,
                    stream.ids.size(),
                    count);
            // A tombstone that deletes a later generation also ends the restored generation.
            require(
                    generation.number("begins") == Math.min(stream.generationStart, count),
                    "the generation of %s should begin at %d: %s",
                    stream.name,
                    stream.generationStart,
                    generation);
            List<StoredEvent> events = scan(server, stream.name);
            int first = isComplete ? stream.first : firstAfterRestore(stream, count, events);
            require(
                    events.stream()
                                    .map(StoredEvent::id)
                                    .toList()
                                    .equals(stream.ids.subList(first, count))
                            && (events.isEmpty() || events.getFirst().streamVersion() == first),
                    "%s should have versions %d to %d, but has %s",
                    stream.name,
                    first,
                    count - 1,
                    events.stream().map(StoredEvent::streamVersion).toList());
        }
    }

    /**
     * Returns a restored stream's first version. A restore skips the later trims that would keep
     * none of its {@code count} events.
     */
    private static int firstAfterRestore(
            ExpectedStream stream, int count, List<StoredEvent> events) {
        // A trim that emptied the stream may have happened before or after the backup.
        boolean isEmptied = events.isEmpty() && stream.firsts.contains(count);
        return isEmptied || stream.generationStart >= count
                ? count
                : stream.firsts.headSet(count).getLast();
    }

    private List<StoredEvent> scan(ScenarioConnection server, String stream) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        while (true) {
            long from = events.isEmpty() ? 0 : events.getLast().streamVersion() + 1;
            RespValue page =
                    server.call("ESCAN", stream, from, "+", "PARTITION_KEY", key, "COUNT", 1_000)
                            .asDictionary();
            if (!events.addAll(ClusterReader.eventsOf(page))) {
                return events;
            }
        }
    }

    void report(ScenarioContext run) {
        run.count("acknowledged", streams.stream().mapToLong(stream -> stream.ids.size()).sum());
        run.count("trims", trims);
        run.count("expired", streams.stream().mapToLong(stream -> stream.first).sum());
    }
}
