package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.AppendAttempt.Position;
import io.sierra.crash.AppendAttempt.SentEvent;
import io.sierra.testing.LoadAwareDeadline;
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
 * A client that appends to one partition of a cluster, and retries each append with the same event
 * ids until the outcome is known. It pipelines appends to its private streams, whose lengths it
 * knows. On shared streams it expects the last version it saw, which may be stale.
 */
final class ClusterWriter {
    /** Error codes after which an append is retried. */
    static final Set<String> TRANSIENT_ERRORS =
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
    private static final int WAIT_TIMEOUT_SECONDS = 120;
    private static final Pattern CURRENT_VERSION =
            Pattern.compile("current stream version is (\\w+) but expected");

    private final String name;
    private final int partition;
    private final UUID key;
    private final FailoverClient client;
    private final AppendLedger ledger;
    private final ClientReplyHistory replyHistory;
    private final SplittableRandom random;

    /** Exact lengths of this writer's private streams, and last seen lengths of shared streams. */
    private final StreamLengthModel model = new StreamLengthModel();

    /** True if an earlier append in the current pipeline has an unknown outcome. */
    private boolean mayMissPrevious;

    private String lastRejection = "nothing";

    /** The last acknowledged attempt, or null. {@code lastStoredOn} identifies its connection. */
    private @Nullable AppendAttempt lastStored;

    private long lastStoredOn;

    ClusterWriter(
            String name,
            int partition,
            FailoverClient client,
            AppendLedger ledger,
            ClientReplyHistory replyHistory,
            SplittableRandom random) {
        this.name = name;
        this.partition = partition;
        this.key = keyOf(partition);
        this.client = client;
        this.ledger = ledger;
        this.replyHistory = replyHistory;
        this.random = random;
    }

    /** Returns a key for the given partition; 16 bits of the key select the partition. */
    static UUID keyOf(int partition) {
        return new UUID(partition, Long.MIN_VALUE | ((long) partition << 46));
    }

    /** Stream to which all writers of a partition append. Its id is a prefix of no other. */
    static String sharedStream(int partition) {
        return "shared-" + partition + "-events";
    }

    /**
     * Appends until {@code isStopping} is true. On return, every outcome is known.
     *
     * @param slowness multiplier for the pauses between appends
     */
    void run(BooleanSupplier isStopping, int slowness) throws InterruptedException {
        while (!isStopping.getAsBoolean()) {
            List<AppendAttempt> attempts = attempts();
            attempts.forEach(ledger::add);
            sendUntilResolved(attempts);
            if (random.nextInt(10) == 0) {
                readOwnWrites();
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(slowness * MAX_PAUSE_MILLIS + 1));
        }
        client.close();
    }

    private List<AppendAttempt> attempts() {
        int dice = random.nextInt(8);
        if (dice < 2) {
            return List.of(sharedAttempt());
        }
        StreamLengthModel planned = new StreamLengthModel();
        List<AppendAttempt> attempts = new ArrayList<>();
        int size = dice < 7 ? 1 : 2 + random.nextInt(MAX_PIPELINE - 1);
        for (int i = 0; i < size; i++) {
            attempts.add(ownAttempt(planned));
        }
        return attempts;
    }

    /** Creates an append to private streams that succeeds if all earlier planned appends do. */
    private AppendAttempt ownAttempt(StreamLengthModel planned) {
        int size = random.nextInt(4) > 0 ? 1 : 2 + random.nextInt(MAX_TRANSACTION - 1);
        List<SentEvent> events = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            String stream = name + "-" + random.nextInt(OWN_STREAMS);
            long length = model.lengthOf(stream) + planned.lengthOf(stream);
            events.add(new SentEvent(newId(), stream, StreamLengthModel.expectation(length)));
            planned.setLength(stream, planned.lengthOf(stream) + 1);
        }
        return new AppendAttempt(key, events);
    }

    private AppendAttempt sharedAttempt() {
        String stream = sharedStream(partition);
        String expected =
                random.nextInt(3) == 0
                        ? "any"
                        : StreamLengthModel.expectation(model.lengthOf(stream));
        return new AppendAttempt(key, List.of(new SentEvent(newId(), stream, expected)));
    }

    private UUID newId() {
        return EventContentGenerator.newId(random, random.nextInt(100) < 3);
    }

    /** Sends attempts, and retries each until its outcome is known. */
    private void sendUntilResolved(List<AppendAttempt> attempts) throws InterruptedException {
        long begin = System.nanoTime();
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        List<AppendAttempt> open = attempts;
        while (!open.isEmpty()) {
            require(
                    !deadline.isExpired(),
                    "no outcome after %d s, the last error was %s: %s",
                    WAIT_TIMEOUT_SECONDS,
                    lastRejection,
                    open.getFirst());
            List<AppendAttempt> sent = open;
            long sentNanos = System.nanoTime();
            mayMissPrevious = false;
            client.callAll(
                    sent.stream().map(AppendAttempt::command).toList(),
                    (i, reply) -> checkReply(sent.get(i), reply, begin, sentNanos));
            open = sent.stream().filter(a -> a.outcome() == Outcome.UNKNOWN).toList();
            if (!open.isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS + 1));
            }
        }
    }

    private void checkReply(AppendAttempt attempt, RespValue reply, long begin, long sentNanos)
            throws IOException {
        if (reply instanceof Failed rejection) {
            lastRejection = rejection.message();
            checkRejection(attempt, rejection, sentNanos);
            mayMissPrevious |= attempt.outcome() == Outcome.UNKNOWN;
            return;
        }
        List<Position> positions = PipelinedWriter.positionsOf(attempt, reply.asDictionary());
        replyHistory.acknowledged(attempt, positions, begin, client.node());
        attempt.stored(positions);
        lastStored = attempt;
        lastStoredOn = client.connections();
        for (int i = 0; i < positions.size(); i++) {
            SentEvent event = attempt.events().get(i);
            long version = positions.get(i).streamVersion();
            require(
                    event.expected().equals("any")
                            || event.expected().equals(StreamLengthModel.expectation(version)),
                    "the expected version of event %d is not before its own: %s",
                    i,
                    attempt);
            long length = Math.max(version + 1, model.lengthOf(event.stream()));
            model.setLength(event.stream(), length); // an earlier append may be unanswered
        }
    }

    private void checkRejection(AppendAttempt attempt, Failed rejection, long sentNanos) {
        switch (rejection.code()) {
            case "WRONGVER" -> {
                SentEvent event = attempt.events().getFirst();
                if (PipelinedWriter.isShared(attempt)) {
                    long version = currentVersion(rejection.message());
                    replyHistory.observedLatest(
                            event.stream(),
                            version,
                            sentNanos,
                            "by WRONGVER on node " + client.node());
                    model.setLength(event.stream(), version + 1);
                    attempt.rejected();
                } else {
                    require(
                            mayMissPrevious,
                            "%s, but it has %d events and no other client writes to it: %s",
                            rejection.message(),
                            model.lengthOf(event.stream()),
                            attempt);
                }
            }
            default ->
                    require(
                            TRANSIENT_ERRORS.contains(rejection.code()),
                            "%s: %s",
                            rejection.message(),
                            attempt);
        }
    }

    private static long currentVersion(String message) {
        Matcher matcher = CURRENT_VERSION.matcher(message);
        require(matcher.find(), "no version in the error: %s", message);
        return matcher.group(1).equals("empty") ? -1 : Long.parseLong(matcher.group(1));
    }

    /** Checks that the last acknowledged event can be read on the same connection. */
    private void readOwnWrites() throws InterruptedException {
        AppendAttempt last = lastStored;
        if (last == null) {
            return;
        }
        SentEvent event = last.events().getLast();
        long version = last.positions().getLast().streamVersion();
        RespValue reply =
                client.call("ESCAN", event.stream(), version, version, "PARTITION_KEY", key);
        require(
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
