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
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * A client that appends with {@code MULTI} and {@code EXEC}, and retries each transaction until it
 * is stored. Some transactions include an {@code ECHECK}, which must never be ignored if it fails.
 */
final class TransactionWriter implements ClusterUnderTest.LoadClient {
    private static final int MAX_EVENTS = 4;
    private static final int MAX_PAUSE_MILLIS = 200;
    private static final int TIMEOUT_MILLIS = 15_000;
    private static final int WAIT_TIMEOUT_SECONDS = 120;
    private static final String ABORTED = "EXECABORT ";

    private final FailoverClient client;
    private final AppendLedger ledger;
    private final ClientReplyHistory replyHistory;
    private final int partitionCount;
    private final SplittableRandom random;
    private final StreamLengthModel model = new StreamLengthModel();
    private String lastRejection = "nothing";
    private final AtomicLong stored = new AtomicLong();
    private final AtomicLong storedWithCheck = new AtomicLong();

    /** The ECHECK to add to a transaction, on a stream that is always empty. */
    private enum StreamCheck {
        NONE,
        HOLDS,
        FAILS
    }

    TransactionWriter(ClusterUnderTest cluster, int partitionCount, SplittableRandom random) {
        this.client = cluster.newClient(TIMEOUT_MILLIS);
        this.ledger = cluster.ledger();
        this.replyHistory = cluster.replyHistory();
        this.partitionCount = partitionCount;
        this.random = random;
    }

    long stored() {
        return stored.get();
    }

    long storedWithCheck() {
        return storedWithCheck.get();
    }

    @Override
    public void run(BooleanSupplier isStopping) throws InterruptedException {
        try (client) {
            while (!isStopping.getAsBoolean()) {
                AppendAttempt attempt = newAttempt();
                ledger.add(attempt);
                if (random.nextInt(5) == 0) {
                    attempt.rejected();
                    send(attempt, StreamCheck.FAILS, System.nanoTime());
                } else {
                    sendUntilStored(attempt);
                }
            }
        }
    }

    private AppendAttempt newAttempt() {
        int partition = random.nextInt(partitionCount);
        List<SentEvent> events = new ArrayList<>();
        for (int i = random.nextInt(MAX_EVENTS); i >= 0; i--) {
            String stream = "größe-" + partition + "-" + i;
            UUID id = EventContentGenerator.newId(random, /* large= */ false);
            events.add(
                    new SentEvent(
                            id, stream, StreamLengthModel.expectation(model.lengthOf(stream))));
        }
        return new AppendAttempt(ClusterWriter.keyOf(partition), events);
    }

    private void sendUntilStored(AppendAttempt attempt) throws InterruptedException {
        long begin = System.nanoTime();
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        while (attempt.outcome() == Outcome.UNKNOWN) {
            require(
                    !deadline.isExpired(),
                    "no outcome after %d s, the last error was %s: %s",
                    WAIT_TIMEOUT_SECONDS,
                    lastRejection,
                    attempt);
            send(attempt, random.nextBoolean() ? StreamCheck.HOLDS : StreamCheck.NONE, begin);
        }
    }

    private void send(AppendAttempt attempt, StreamCheck check, long begin)
            throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        if (random.nextInt(10) == 0) {
            client.failOver();
        }
        List<Object[]> commands = new ArrayList<>();
        commands.add(new Object[] {"MULTI"});
        attempt.events().forEach(event -> commands.add(attempt.commandOf(event)));
        if (check != StreamCheck.NONE) {
            String expected = check == StreamCheck.HOLDS ? "empty" : "exists";
            UUID key = attempt.partitionKey();
            commands.add(new Object[] {"ECHECK", "unwritten", expected, "PARTITION_KEY", key});
        }
        commands.add(new Object[] {"EXEC"});
        client.callAll(
                commands,
                (index, reply) -> {
                    if (index == commands.size() - 1) {
                        checkReply(attempt, check, reply, begin);
                    }
                });
    }

    private void checkReply(AppendAttempt attempt, StreamCheck check, RespValue reply, long begin) {
        if (reply instanceof Failed(String message)) {
            lastRejection = message;
            String cause = new Failed(message.replace(ABORTED, "")).code();
            require(
                    check == StreamCheck.FAILS || ClusterWriter.TRANSIENT_ERRORS.contains(cause),
                    "%s: %s",
                    message,
                    attempt);
            return;
        }
        require(
                check != StreamCheck.FAILS,
                "node %d has ignored a failing ECHECK: %s",
                client.node(),
                attempt);
        List<Position> positions = positionsOf(reply, attempt.events().size());
        attempt.stored(positions);
        require(
                positions.stream()
                        .map(Position::streamVersion)
                        .toList()
                        .equals(model.versionsOf(attempt)),
                "other versions than were expected: %s",
                attempt);
        replyHistory.acknowledged(attempt, positions, begin, client.node());
        model.append(attempt);
        stored.incrementAndGet();
        if (check == StreamCheck.HOLDS) {
            storedWithCheck.incrementAndGet();
        }
    }

    private static List<Position> positionsOf(RespValue reply, int events) {
        List<Position> positions = new ArrayList<>();
        try {
            if (reply instanceof RespValue.Array(List<RespValue> replies)) {
                for (RespValue one : replies.subList(0, events)) {
                    positions.add(Position.of(one.asDictionary()));
                }
            }
        } catch (IOException _) {
            throw new InvariantViolation("EXEC answers " + reply);
        }
        return positions;
    }
}
