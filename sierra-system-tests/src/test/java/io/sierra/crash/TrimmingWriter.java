package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.reply.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client with streams of its own in one partition. It appends transactions across them, and trims
 * all but the first. It repeats each command until it has an answer, so it knows what has to be
 * there.
 */
final class TrimmingWriter {
    private static final int STREAMS = 4;
    private static final int MAX_PAUSE_MILLIS = 10;
    private static final int PATIENCE_SECONDS = 90;

    private final RoamingClient client;
    private final SplittableRandom random;
    private final UUID key;
    private final List<Known> streams = new ArrayList<>();
    private long trims;

    /** Ids of all events that a stream has had, and the version of the oldest one that is left. */
    private static final class Known {
        final String name;
        final List<UUID> ids = new ArrayList<>();

        /** Every value that {@link #first} has had. */
        final NavigableSet<Integer> firsts = new TreeSet<>(List.of(0));

        int first;
        int lifeStart;

        Known(String name) {
            this.name = name;
        }
    }

    TrimmingWriter(String name, int partition, RoamingClient client, SplittableRandom random) {
        this.client = client;
        this.random = random;
        this.key = ClusterWriter.keyOf(partition);
        for (int i = 0; i < STREAMS; i++) {
            streams.add(new Known(name + "-größe-客户-" + i));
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

    /** Expects exact versions: a refusal means that one is lost, or would be given twice. */
    private void append() throws InterruptedException {
        List<Object> command = new ArrayList<>(List.of("EMAPPEND", key));
        for (int i = random.nextInt(3) == 0 ? random.nextInt(2, 5) : 1; i > 0; i--) {
            Known stream = streams.get(random.nextInt(STREAMS));
            UUID id = Content.newId(random, /* large= */ random.nextInt(10) == 0);
            Object expected = stream.ids.isEmpty() ? "empty" : stream.ids.size() - 1;
            command.addAll(
                    List.of(
                            stream.name,
                            Content.nameOf(id),
                            "EVENT_ID",
                            id,
                            "EXPECTED_VERSION",
                            expected));
            command.addAll(
                    List.of("PAYLOAD", Content.payloadOf(id), "METADATA", Content.metadataOf(id)));
            stream.ids.add(id);
        }
        var _ = answerTo(command);
    }

    private void trim(Known stream) throws IOException, InterruptedException {
        int count = stream.ids.size();
        int kept = random.nextInt(1, 10);
        int before = Math.max(0, count - kept);
        List<Object> command = new ArrayList<>(List.of("ETRIM", stream.name));
        switch (random.nextInt(4)) {
            case 0 -> {
                command.add("ALL");
                before = count;
                stream.lifeStart = count;
            }
            case 1 -> command.addAll(List.of("BEFORE", before));
            default -> command.addAll(List.of("KEEP", kept));
        }
        command.addAll(
                List.of(
                        "PARTITION_KEY",
                        key,
                        "EVENT_ID",
                        Content.newId(random, /* large= */ false)));
        long events = answerTo(command).asDictionary().number("events");
        Violation.unless(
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

    private RespValue answerTo(List<Object> command) throws InterruptedException {
        Deadline deadline = new Deadline(PATIENCE_SECONDS);
        while (true) {
            RespValue reply = client.call(command.toArray());
            if (reply != null && !(reply instanceof RespValue.Failed)) {
                return reply;
            }
            Violation.unless(
                    !deadline.isOver() && !isFinal(reply),
                    "%s %s is answered with %s",
                    command.get(0),
                    command.get(1),
                    reply);
            TimeUnit.MILLISECONDS.sleep(MAX_PAUSE_MILLIS);
        }
    }

    private static boolean isFinal(@Nullable RespValue reply) {
        return reply instanceof RespValue.Failed refusal
                && !ErrorCode.isTemporary(refusal.code())
                && !ErrorCode.isOutcomeUnknown(refusal.code());
    }

    /**
     * Compares a server with what this client knows, while it does not run.
     *
     * @param isComplete false for a store from an earlier backup, whose streams may end earlier
     */
    void check(Connection server, boolean isComplete) throws IOException {
        for (Known stream : streams) {
            RespValue.Dictionary life =
                    server.call("ESLIFE", stream.name, "PARTITION_KEY", key).asDictionary();
            int count =
                    life.get("last_version") instanceof RespValue.Int(long last)
                            ? (int) last + 1
                            : 0;
            Violation.unless(
                    isComplete ? count == stream.ids.size() : count <= stream.ids.size(),
                    "%s has had %d events, not %d",
                    stream.name,
                    stream.ids.size(),
                    count);
            // An order that ends a later life ends the restored one.
            Violation.unless(
                    life.number("begins") == Math.min(stream.lifeStart, count),
                    "the life of %s begins at %d: %s",
                    stream.name,
                    stream.lifeStart,
                    life);
            List<StoredEvent> events = scan(server, stream.name);
            int first = isComplete ? stream.first : firstAfterRestore(stream, count, events);
            Violation.unless(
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

    /** A restore skips the later trims that kept none of its {@code count} events. */
    private static int firstAfterRestore(Known stream, int count, List<StoredEvent> events) {
        // A trim that left exactly nothing may have come before the backup or after it.
        boolean isEmptied = events.isEmpty() && stream.firsts.contains(count);
        return isEmptied || stream.lifeStart >= count
                ? count
                : stream.firsts.headSet(count).getLast();
    }

    private List<StoredEvent> scan(Connection server, String stream) throws IOException {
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

    void report(Run run) {
        run.count("acknowledged", streams.stream().mapToLong(stream -> stream.ids.size()).sum());
        run.count("trims", trims);
        run.count("expired", streams.stream().mapToLong(stream -> stream.first).sum());
    }
}
