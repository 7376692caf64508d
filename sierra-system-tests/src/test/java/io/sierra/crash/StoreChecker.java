package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.requireNoProblems;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.AppendAttempt.Position;
import io.sierra.crash.AppendAttempt.SentEvent;
import io.sierra.testing.LoadAwareDeadline;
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
 * Compares a store with the ledger of appends, by partition, by stream and by event id. An append
 * that got no reply must be stored completely or not at all; the check records which. No writer may
 * run during a check.
 */
final class StoreChecker {
    private static final int PIPELINE = 64;
    private static final int OLD_EVENT_SAMPLE_SIZE = 1_000;
    private static final int WAIT_TIMEOUT_SECONDS = 90;

    private final AppendLedger ledger;
    private final ErasureTracker erased;
    private final int partitionCount;
    private final SplittableRandom random;
    private final List<String> problems = new ArrayList<>();
    private List<List<StoredEvent>> partitions = List.of();
    private Map<UUID, StoredEvent> byId = Map.of();
    private int checkedAttempts;
    private boolean resolvesUnknown;

    StoreChecker(
            AppendLedger ledger,
            ErasureTracker erased,
            int partitionCount,
            SplittableRandom random) {
        this.ledger = ledger;
        this.erased = erased;
        this.partitionCount = partitionCount;
        this.random = random;
    }

    /**
     * Checks the readable data of a store after a write failure. Unanswered appends keep their
     * unknown outcome until a restart.
     *
     * @throws InvariantViolation listing all differences
     */
    void checkReads(InetSocketAddress address) throws IOException {
        resolvesUnknown = false;
        check(address, Set.of(), true);
    }

    /**
     * Checks the whole store, and resolves appends whose outcome is unknown.
     *
     * @param thoroughly whether to look up every older event by id, rather than a sample
     * @param offlinePartitions partitions that must be offline; all other partitions must be intact
     * @throws InvariantViolation listing all differences
     */
    void check(InetSocketAddress address, boolean thoroughly, Set<Integer> offlinePartitions)
            throws IOException {
        resolvesUnknown = true;
        check(address, offlinePartitions, thoroughly);
    }

    private void check(
            InetSocketAddress address, Set<Integer> offlinePartitions, boolean thoroughly)
            throws IOException {
        problems.clear();
        try (ScenarioConnection server = new ScenarioConnection(address)) {
            scanPartitions(server, offlinePartitions);
            requireNoProblems(problems);
            for (AppendAttempt attempt : ledger.attempts()) {
                compare(attempt, offlinePartitions);
            }
            requireNoProblems(problems);
            checkStreams(server);
            checkIds(server, thoroughly);
        }
        requireNoProblems(problems);
    }

    /** Treats all appends so far as older events, of which a check may look up only a sample. */
    void markAllAsOld() {
        checkedAttempts = ledger.attempts().size();
    }

    /** Returns the events of each partition as of the last check. */
    List<List<StoredEvent>> partitions() {
        return partitions;
    }

    /** Returns the stream lengths as of the last check. */
    StreamLengthModel streamLengths() {
        StreamLengthModel model = new StreamLengthModel();
        byId.values()
                .forEach(e ->
                        model.setLength(
                                e.stream(),
                                Math.max(model.lengthOf(e.stream()), e.streamVersion() + 1)));
        return model;
    }

    private void scanPartitions(ScenarioConnection server, Set<Integer> offlinePartitions)
            throws IOException {
        byId = new HashMap<>();
        partitions = new ArrayList<>();
        for (int partition = 0; partition < partitionCount; partition++) {
            List<StoredEvent> events = List.of();
            if (offlinePartitions.contains(partition)) {
                requireOffline(server, partition);
            } else {
                events = scan(server, "EPSCAN", partition, null);
                long last = latest(server, "EPSEQ", partition);
                expect(last == events.size() - 1, "EPSEQ %d says %d", partition, last);
            }
            partitions.add(events);
            for (int i = 0; i < events.size(); i++) {
                StoredEvent event = events.get(i);
                expect(event.partitionId() == partition, "%s is in %d", event, partition);
                expect(event.partitionSequence() == i, "%s should have sequence %d", event, i);
                expect(byId.put(event.id(), event) == null, "%s is stored twice", event);
                expect(
                        event.isSystemEvent() || ledger.of(event.id()) != null,
                        "%s was never sent",
                        event);
            }
        }
    }

    private void requireOffline(ScenarioConnection server, int partition) throws IOException {
        RespValue reply = server.call("EPSCAN", partition, "-", "+");
        expect(
                reply instanceof RespValue.Failed failed
                        && failed.code().equals("CLUSTERDOWN")
                        && failed.message().contains("is offline"),
                "partition %d is corrupt, but EPSCAN answers %s",
                partition,
                reply);
    }

    /** Reads a whole stream or partition, with random page sizes. */
    private List<StoredEvent> scan(
            ScenarioConnection server, String command, Object name, @Nullable UUID key)
            throws IOException {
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
                expect(false, "%s %s answers %s", command, name, reply);
                return events;
            }
            int before = events.size();
            if (page.get("events") instanceof RespValue.Array(List<RespValue> elements)) {
                for (RespValue element : elements) {
                    StoredEvent event = StoredEvent.of(element);
                    boolean isErased = StoredEvent.isErased(element);
                    expect(erased.allows(event, isErased), "%s is erased: %s", event, isErased);
                    events.add(event);
                }
            }
            more = page.get("has_more") instanceof RespValue.Bool(boolean value) && value;
            if (more && events.size() == before) {
                expect(
                        false,
                        "%s %s reports more events after %d but returns none",
                        command,
                        name,
                        before);
                return events;
            }
        }
        return events;
    }

    private void compare(AppendAttempt attempt, Set<Integer> offlinePartitions) {
        if (attempt.positions().stream()
                .anyMatch(p -> offlinePartitions.contains(p.partitionId()))) {
            return;
        }
        List<StoredEvent> found = new ArrayList<>();
        for (SentEvent sent : attempt.events()) {
            StoredEvent event = byId.get(sent.id());
            if (event != null) {
                expect(event.stream().equals(sent.stream()), "%s is not in %s", event, sent);
                found.add(event);
            }
        }
        boolean whole = found.size() == attempt.events().size();
        switch (attempt.outcome()) {
            case STORED -> {
                List<Position> positions = found.stream().map(StoredEvent::position).toList();
                expect(positions.equals(attempt.positions()), "LOST: %s is %s", attempt, found);
            }
            case REJECTED, ABSENT -> expect(found.isEmpty(), "%s is %s", attempt, found);
            case UNKNOWN -> {
                if (!resolvesUnknown) {
                    return;
                }
                expect(whole || found.isEmpty(), "%s is partially stored: %s", attempt, found);
                if (whole) {
                    requireContiguous(attempt, found);
                    attempt.stored(found.stream().map(StoredEvent::position).toList());
                } else {
                    attempt.absent();
                }
            }
        }
    }

    private void requireContiguous(AppendAttempt attempt, List<StoredEvent> found) {
        for (int i = 0; i < found.size(); i++) {
            long expected = found.getFirst().partitionSequence() + i;
            expect(
                    found.get(i).partitionSequence() == expected
                            && found.get(i)
                                    .transactionId()
                                    .equals(found.getFirst().transactionId()),
                    "%s is not contiguous: %s",
                    attempt,
                    found);
        }
    }

    private void checkStreams(ScenarioConnection server) throws IOException {
        Map<String, List<StoredEvent>> streams = new HashMap<>();
        for (List<StoredEvent> partition : partitions) {
            partition.stream()
                    .filter(event -> !event.isSystemEvent())
                    .forEach(event ->
                            streams.computeIfAbsent(event.stream(), _ -> new ArrayList<>())
                                    .add(event));
        }
        Map<String, UUID> keys = ledger.streams();
        for (var stream : streams.entrySet()) {
            String name = stream.getKey();
            UUID key = Objects.requireNonNull(keys.get(name)); // the ledger has all stored events
            List<StoredEvent> events = scan(server, "ESCAN", name, key);
            expect(events.equals(stream.getValue()), "ESCAN %s and EPSCAN differ", name);
            for (int i = 0; i < events.size(); i++) {
                expect(events.get(i).streamVersion() == i, "%s has version %d", events.get(i), i);
            }
            long version = latest(server, "ESVER", name, "PARTITION_KEY", key);
            expect(version == events.size() - 1, "ESVER %s says %d", name, version);
        }
    }

    private void checkIds(ScenarioConnection server, boolean thoroughly) throws IOException {
        List<AppendAttempt> attempts = ledger.attempts();
        List<AppendAttempt> chosen =
                new ArrayList<>(attempts.subList(checkedAttempts, attempts.size()));
        if (thoroughly) {
            chosen = attempts;
        } else if (checkedAttempts > 0) {
            for (int i = 0; i < OLD_EVENT_SAMPLE_SIZE; i++) {
                chosen.add(attempts.get(random.nextInt(checkedAttempts)));
            }
        }
        checkedAttempts = attempts.size();
        int unanswered = 0;
        for (AppendAttempt attempt : chosen) {
            if (attempt.outcome() == Outcome.STORED
                    && !byId.containsKey(attempt.events().getFirst().id())) {
                continue; // the partition is offline
            }
            for (SentEvent sent : attempt.events()) {
                server.send(reply -> checkId(sent, reply), "EGET", sent.id());
                if (++unanswered % PIPELINE == 0) {
                    server.awaitReplies();
                }
            }
        }
        server.awaitReplies();
    }

    private void checkId(SentEvent sent, RespValue reply) throws IOException {
        StoredEvent expected = byId.get(sent.id());
        if (expected == null) {
            expect(!(reply instanceof Dictionary), "EGET %s gives %s", sent, reply);
        } else {
            expect(
                    reply instanceof Dictionary && StoredEvent.of(reply).equals(expected),
                    "EGET %s gives %s, EPSCAN %s",
                    sent,
                    reply,
                    expected);
        }
    }

    /** Returns a command's integer reply, or -1 for null. Retries while there is no leader. */
    private static long latest(ScenarioConnection server, Object... command) throws IOException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        RespValue reply = server.call(command);
        while (reply instanceof RespValue.Failed rejection
                && rejection.code().equals("TRYAGAIN")
                && !deadline.isExpired()) {
            reply = server.call(command); // no pause needed: the server delays TRYAGAIN
        }
        return reply instanceof RespValue.Null ? -1 : reply.asNumber();
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    private void expect(boolean holds, String format, Object... arguments) {
        if (!holds) {
            problems.add(format.formatted(arguments));
        }
    }
}
