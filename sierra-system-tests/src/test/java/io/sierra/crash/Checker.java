package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.crash.Attempt.Outcome;
import io.sierra.crash.Attempt.Position;
import io.sierra.crash.Attempt.Sent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Compares a store with the ledger, by partition, by stream and by id. Attempts without an answer
 * are stored completely or not at all, which is then their outcome. No writer may run meanwhile.
 */
final class Checker {
    private static final int PIPELINE = 64;
    private static final int OLD_EVENTS = 1_000;
    private static final int PATIENCE_SECONDS = 90;

    private final Ledger ledger;
    private final ErasedStreams erased;
    private final int partitionCount;
    private final SplittableRandom random;
    private final List<String> problems = new ArrayList<>();
    private List<List<StoredEvent>> partitions = List.of();
    private Map<UUID, StoredEvent> byId = Map.of();
    private int looked;
    private boolean settling;

    Checker(Ledger ledger, ErasedStreams erased, int partitionCount, SplittableRandom random) {
        this.ledger = ledger;
        this.erased = erased;
        this.partitionCount = partitionCount;
        this.random = random;
    }

    /**
     * Checks the readable data of a store that has failed to write. Attempts without an answer stay
     * unknown until a restart.
     *
     * @throws Violation with all differences
     */
    void checkReads(InetSocketAddress address) throws IOException {
        settling = false;
        check(address, Set.of(), true);
    }

    /**
     * Checks everything, and determines unknown outcomes.
     *
     * @param thoroughly whether all older events are looked up by id, not only some
     * @param outOfService partitions that must be out of service; all others must be whole
     * @throws Violation with all differences
     */
    void check(InetSocketAddress address, boolean thoroughly, Set<Integer> outOfService)
            throws IOException {
        settling = true;
        check(address, outOfService, thoroughly);
    }

    private void check(InetSocketAddress address, Set<Integer> outOfService, boolean thoroughly)
            throws IOException {
        problems.clear();
        try (Connection server = new Connection(address)) {
            scanPartitions(server, outOfService);
            Violation.ifAny(problems);
            for (Attempt attempt : ledger.attempts()) {
                compare(attempt, outOfService);
            }
            Violation.ifAny(problems);
            checkStreams(server);
            checkIds(server, thoroughly);
        }
        Violation.ifAny(problems);
    }

    /** Events of each partition at the last check. */
    List<List<StoredEvent>> partitions() {
        return partitions;
    }

    /** Lengths of the streams at the last check. */
    StreamModel streamLengths() {
        StreamModel model = new StreamModel();
        byId.values()
                .forEach(e ->
                        model.setLength(
                                e.stream(),
                                Math.max(model.lengthOf(e.stream()), e.streamVersion() + 1)));
        return model;
    }

    private void scanPartitions(Connection server, Set<Integer> outOfService) throws IOException {
        byId = new HashMap<>();
        partitions = new ArrayList<>();
        for (int partition = 0; partition < partitionCount; partition++) {
            List<StoredEvent> events = List.of();
            if (outOfService.contains(partition)) {
                requireOutOfService(server, partition);
            } else {
                events = scan(server, "EPSCAN", partition, null);
                long last = latest(server, "EPSEQ", partition);
                note(last == events.size() - 1, "EPSEQ %d says %d", partition, last);
            }
            partitions.add(events);
            for (int i = 0; i < events.size(); i++) {
                StoredEvent event = events.get(i);
                note(event.partitionId() == partition, "%s is in %d", event, partition);
                note(event.partitionSequence() == i, "%s is number %d", event, i);
                note(byId.put(event.id(), event) == null, "%s is there twice", event);
                note(
                        event.isOfServer() || ledger.of(event.id()) != null,
                        "%s was never sent",
                        event);
            }
        }
    }

    private void requireOutOfService(Connection server, int partition) throws IOException {
        RespValue reply = server.call("EPSCAN", partition, "-", "+");
        note(
                reply instanceof RespValue.Failed failed
                        && failed.code().equals("CLUSTERDOWN")
                        && failed.message().contains("is offline"),
                "partition %d is damaged, but EPSCAN answers %s",
                partition,
                reply);
    }

    /** Reads all pages of a stream or partition; their sizes are random. */
    private List<StoredEvent> scan(
            Connection server, String command, Object name, @Nullable UUID key) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        boolean more = true;
        while (more) {
            List<Object> words = new ArrayList<>(List.of(command, name, events.size(), "+"));
            if (key != null) {
                words.addAll(List.of("PARTITION_KEY", key));
            }
            words.addAll(List.of("COUNT", 1 + random.nextInt(2_000)));
            RespValue reply = server.call(words.toArray());
            if (!(reply instanceof Dictionary page)) {
                note(false, "%s %s answers %s", command, name, reply);
                return events;
            }
            int before = events.size();
            if (page.get("events") instanceof RespValue.Array(List<RespValue> elements)) {
                for (RespValue element : elements) {
                    StoredEvent event = StoredEvent.of(element);
                    boolean isErased = StoredEvent.isErased(element);
                    note(erased.allows(event, isErased), "%s is erased: %s", event, isErased);
                    events.add(event);
                }
            }
            more = page.get("has_more") instanceof RespValue.Bool(boolean value) && value;
            if (more && events.size() == before) {
                note(false, "%s %s has more behind %d and gives none", command, name, before);
                return events;
            }
        }
        return events;
    }

    private void compare(Attempt attempt, Set<Integer> outOfService) {
        if (attempt.positions().stream().anyMatch(p -> outOfService.contains(p.partitionId()))) {
            return;
        }
        List<StoredEvent> found = new ArrayList<>();
        for (Sent sent : attempt.events()) {
            StoredEvent event = byId.get(sent.id());
            if (event != null) {
                note(event.stream().equals(sent.stream()), "%s is not in %s", event, sent);
                found.add(event);
            }
        }
        boolean whole = found.size() == attempt.events().size();
        switch (attempt.outcome()) {
            case STORED -> {
                List<Position> positions = found.stream().map(StoredEvent::position).toList();
                note(positions.equals(attempt.positions()), "LOST: %s is %s", attempt, found);
            }
            case REFUSED, ABSENT -> note(found.isEmpty(), "%s is %s", attempt, found);
            case UNKNOWN -> {
                if (!settling) {
                    return;
                }
                note(whole || found.isEmpty(), "half of %s is there: %s", attempt, found);
                if (whole) {
                    requireTogether(attempt, found);
                    attempt.stored(found.stream().map(StoredEvent::position).toList());
                } else {
                    attempt.absent();
                }
            }
        }
    }

    private void requireTogether(Attempt attempt, List<StoredEvent> found) {
        for (int i = 0; i < found.size(); i++) {
            long expected = found.getFirst().partitionSequence() + i;
            note(
                    found.get(i).partitionSequence() == expected
                            && found.get(i)
                                    .transactionId()
                                    .equals(found.getFirst().transactionId()),
                    "%s is not together: %s",
                    attempt,
                    found);
        }
    }

    private void checkStreams(Connection server) throws IOException {
        Map<String, List<StoredEvent>> streams = new HashMap<>();
        for (List<StoredEvent> partition : partitions) {
            partition.stream()
                    .filter(event -> !event.isOfServer())
                    .forEach(event ->
                            streams.computeIfAbsent(event.stream(), _ -> new ArrayList<>())
                                    .add(event));
        }
        Map<String, UUID> keys = ledger.streams();
        for (var stream : streams.entrySet()) {
            String name = stream.getKey();
            UUID key = Objects.requireNonNull(keys.get(name)); // the ledger has all stored events
            List<StoredEvent> events = scan(server, "ESCAN", name, key);
            note(events.equals(stream.getValue()), "ESCAN %s and EPSCAN differ", name);
            for (int i = 0; i < events.size(); i++) {
                note(events.get(i).streamVersion() == i, "%s has version %d", events.get(i), i);
            }
            long version = latest(server, "ESVER", name, "PARTITION_KEY", key);
            note(version == events.size() - 1, "ESVER %s says %d", name, version);
        }
    }

    private void checkIds(Connection server, boolean thoroughly) throws IOException {
        List<Attempt> attempts = ledger.attempts();
        List<Attempt> chosen = new ArrayList<>(attempts.subList(looked, attempts.size()));
        if (thoroughly) {
            chosen = attempts;
        } else if (looked > 0) {
            for (int i = 0; i < OLD_EVENTS; i++) {
                chosen.add(attempts.get(random.nextInt(looked)));
            }
        }
        looked = attempts.size();
        int unanswered = 0;
        for (Attempt attempt : chosen) {
            if (attempt.outcome() == Outcome.STORED
                    && !byId.containsKey(attempt.events().getFirst().id())) {
                continue; // the partition is out of service
            }
            for (Sent sent : attempt.events()) {
                server.send(reply -> checkId(sent, reply), "EGET", sent.id());
                if (++unanswered % PIPELINE == 0) {
                    server.awaitReplies();
                }
            }
        }
        server.awaitReplies();
    }

    private void checkId(Sent sent, RespValue reply) throws IOException {
        StoredEvent expected = byId.get(sent.id());
        if (expected == null) {
            note(!(reply instanceof Dictionary), "EGET %s gives %s", sent, reply);
        } else {
            note(
                    reply instanceof Dictionary && StoredEvent.of(reply).equals(expected),
                    "EGET %s gives %s, EPSCAN %s",
                    sent,
                    reply,
                    expected);
        }
    }

    /** Number in a reply, -1 for none. Repeats the command while a cluster has no leader. */
    private static long latest(Connection server, Object... command) throws IOException {
        Deadline deadline = new Deadline(PATIENCE_SECONDS);
        RespValue reply = server.call(command);
        while (reply instanceof RespValue.Failed refusal
                && refusal.code().equals("TRYAGAIN")
                && !deadline.isOver()) {
            reply = server.call(command); // the server waits before it refuses
        }
        return reply instanceof RespValue.Null ? -1 : reply.asNumber();
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among the libraries
    private void note(boolean holds, String format, Object... arguments) {
        if (!holds) {
            problems.add(format.formatted(arguments));
        }
    }
}
