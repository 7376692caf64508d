package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.Attempt.Outcome;
import io.sierra.crash.Attempt.Position;
import io.sierra.crash.Attempt.Sent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A client that appends to one partition of a cluster, and repeats each append with the same ids
 * until the outcome is known. It knows the lengths of its own streams, and appends to them in
 * pipelines. On shared streams it expects the last version that it knows, which may be outdated.
 */
final class ClusterWriter {
    /** Errors after which an append is sent again. */
    static final Set<String> PASSING =
            Set.of(
                    "TRYAGAIN",
                    "UNKNOWN",
                    "CLUSTERDOWN",
                    "MAILBOXFULL",
                    "WRITEERR",
                    "DBOPFAILED",
                    "ACTORSTOPPED");

    private static final int OWN_STREAMS = 3;
    private static final int MAX_TRANSACTION = 5;
    private static final int MAX_PIPELINE = 12;
    private static final int MAX_PAUSE_MILLIS = 20;
    private static final int PATIENCE_SECONDS = 120;
    private static final Pattern CURRENT_VERSION =
            Pattern.compile("current stream version is (\\w+) but expected");

    private final String name;
    private final int partition;
    private final UUID key;
    private final RoamingClient client;
    private final Ledger ledger;
    private final ClientKnowledge knowledge;
    private final SplittableRandom random;

    /** Lengths of its own streams, and last known lengths of shared ones. */
    private final StreamModel model = new StreamModel();

    /** Whether an earlier append in the pipeline may be missing. */
    private boolean mayMissPrevious;

    private String lastRefusal = "nothing";

    /** The last acknowledged attempt, and its connection; null if there is none. */
    private @Nullable Attempt lastStored;

    private long lastStoredOn;

    ClusterWriter(
            String name,
            int partition,
            RoamingClient client,
            Ledger ledger,
            ClientKnowledge knowledge,
            SplittableRandom random) {
        this.name = name;
        this.partition = partition;
        this.key = keyOf(partition);
        this.client = client;
        this.ledger = ledger;
        this.knowledge = knowledge;
        this.random = random;
    }

    /** A key of this partition: 16 bits of the key determine the partition. */
    static UUID keyOf(int partition) {
        return new UUID(partition, Long.MIN_VALUE | ((long) partition << 46));
    }

    /** Stream to which all writers of a partition append. */
    static String sharedStream(int partition) {
        return "shared-" + partition;
    }

    /**
     * Appends until {@code isStopping}; every append has an outcome then.
     *
     * @param slowness factor of the pauses between appends
     */
    void run(BooleanSupplier isStopping, int slowness) throws InterruptedException {
        while (!isStopping.getAsBoolean()) {
            List<Attempt> attempts = attempts();
            attempts.forEach(ledger::add);
            settle(attempts);
            if (random.nextInt(10) == 0) {
                readOwnWrites();
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(slowness * MAX_PAUSE_MILLIS + 1));
        }
        client.close();
    }

    private List<Attempt> attempts() {
        int dice = random.nextInt(8);
        if (dice < 2) {
            return List.of(sharedAttempt());
        }
        StreamModel planned = new StreamModel();
        List<Attempt> attempts = new ArrayList<>();
        int size = dice < 7 ? 1 : 2 + random.nextInt(MAX_PIPELINE - 1);
        for (int i = 0; i < size; i++) {
            attempts.add(ownAttempt(planned));
        }
        return attempts;
    }

    /** Creates an attempt on own streams that succeeds if all earlier planned ones do. */
    private Attempt ownAttempt(StreamModel planned) {
        int size = random.nextInt(4) > 0 ? 1 : 2 + random.nextInt(MAX_TRANSACTION - 1);
        List<Sent> events = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            String stream = name + "-" + random.nextInt(OWN_STREAMS);
            long length = model.lengthOf(stream) + planned.lengthOf(stream);
            events.add(new Sent(newId(), stream, StreamModel.expectation(length)));
            planned.setLength(stream, planned.lengthOf(stream) + 1);
        }
        return new Attempt(key, events);
    }

    private Attempt sharedAttempt() {
        String stream = sharedStream(partition);
        String expected =
                random.nextInt(3) == 0 ? "any" : StreamModel.expectation(model.lengthOf(stream));
        return new Attempt(key, List.of(new Sent(newId(), stream, expected)));
    }

    private UUID newId() {
        return Content.newId(random, random.nextInt(100) < 3);
    }

    /** Sends attempts, and repeats those without an outcome until all have one. */
    private void settle(List<Attempt> attempts) throws InterruptedException {
        long begin = System.nanoTime();
        Deadline deadline = new Deadline(PATIENCE_SECONDS);
        List<Attempt> open = attempts;
        while (!open.isEmpty()) {
            Violation.unless(
                    !deadline.isOver(),
                    "no outcome after %d s, the last refusal was %s: %s",
                    PATIENCE_SECONDS,
                    lastRefusal,
                    open.getFirst());
            List<Attempt> sent = open;
            long sentNanos = System.nanoTime();
            mayMissPrevious = false;
            client.callAll(
                    sent.stream().map(Attempt::command).toList(),
                    (i, reply) -> judge(sent.get(i), reply, begin, sentNanos));
            open = sent.stream().filter(a -> a.outcome() == Outcome.UNKNOWN).toList();
            if (!open.isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS + 1));
            }
        }
    }

    private void judge(Attempt attempt, RespValue reply, long begin, long sentNanos)
            throws IOException {
        if (reply instanceof Failed refusal) {
            lastRefusal = refusal.message();
            judgeRefusal(attempt, refusal, sentNanos);
            mayMissPrevious |= attempt.outcome() == Outcome.UNKNOWN;
            return;
        }
        List<Position> positions = Writer.positionsOf(attempt, reply.asDictionary());
        knowledge.acknowledged(attempt, positions, begin, client.node());
        attempt.stored(positions);
        lastStored = attempt;
        lastStoredOn = client.connections();
        for (int i = 0; i < positions.size(); i++) {
            Sent event = attempt.events().get(i);
            long version = positions.get(i).streamVersion();
            Violation.unless(
                    event.expected().equals("any")
                            || event.expected().equals(StreamModel.expectation(version)),
                    "the expected version of event %d is not before its own: %s",
                    i,
                    attempt);
            long length = Math.max(version + 1, model.lengthOf(event.stream()));
            model.setLength(event.stream(), length); // an earlier one may have no answer yet
        }
    }

    private void judgeRefusal(Attempt attempt, Failed refusal, long sentNanos) {
        switch (refusal.code()) {
            case "WRONGVER" -> {
                Sent event = attempt.events().getFirst();
                if (Writer.isShared(attempt)) {
                    long version = currentVersion(refusal.message());
                    knowledge.wasLast(event.stream(), version, sentNanos, client.node());
                    model.setLength(event.stream(), version + 1);
                    attempt.refused();
                } else {
                    Violation.unless(
                            mayMissPrevious,
                            "%s, but it has %d events and nobody else writes there: %s",
                            refusal.message(),
                            model.lengthOf(event.stream()),
                            attempt);
                }
            }
            default ->
                    Violation.unless(
                            PASSING.contains(refusal.code()), "%s: %s", refusal.message(), attempt);
        }
    }

    private static long currentVersion(String message) {
        Matcher matcher = CURRENT_VERSION.matcher(message);
        Violation.unless(matcher.find(), "this tells no version: %s", message);
        return matcher.group(1).equals("empty") ? -1 : Long.parseLong(matcher.group(1));
    }

    /** Checks that the last acknowledged event can be read on the same connection. */
    private void readOwnWrites() throws InterruptedException {
        Attempt last = lastStored;
        if (last == null) {
            return;
        }
        Sent event = last.events().getLast();
        long version = last.positions().getLast().streamVersion();
        RespValue reply =
                client.call("ESCAN", event.stream(), version, version, "PARTITION_KEY", key);
        Violation.unless(
                client.connections() != lastStoredOn
                        || reply == null
                        || reply instanceof Failed
                        || ClusterReader.eventsOf(reply).stream()
                                .anyMatch(found -> found.id().equals(event.id())),
                "node %d has acknowledged %s on a connection and then does not have it: %s",
                client.node(),
                last,
                reply);
    }
}
