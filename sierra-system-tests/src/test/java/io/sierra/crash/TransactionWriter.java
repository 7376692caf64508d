package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.Attempt.Outcome;
import io.sierra.crash.Attempt.Position;
import io.sierra.crash.Attempt.Sent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * A client that appends between {@code MULTI} and {@code EXEC}, and repeats each transaction until
 * it is stored. Some have an {@code ECHECK}, which clusters with old nodes may refuse. One that
 * does not hold must never be passed over, as a leader would do that does not know the command.
 */
final class TransactionWriter implements ClusterUnderTest.Client {
    private static final int MAX_EVENTS = 4;
    private static final int MAX_PAUSE_MILLIS = 200;
    private static final int TIMEOUT_MILLIS = 15_000;
    private static final int PATIENCE_SECONDS = 120;
    private static final String ABORTED = "EXECABORT ";

    private final RoamingClient client;
    private final Ledger ledger;
    private final ClientKnowledge knowledge;
    private final int partitionCount;
    private final SplittableRandom random;
    private final StreamModel model = new StreamModel();
    private String lastRefusal = "nothing";
    private final AtomicLong stored = new AtomicLong();
    private final AtomicLong storedWithCheck = new AtomicLong();

    /** Condition on a stream that nobody writes. */
    private enum Check {
        NONE,
        HOLDS,
        FAILS
    }

    TransactionWriter(ClusterUnderTest cluster, int partitionCount, SplittableRandom random) {
        this.client = cluster.newClient(TIMEOUT_MILLIS);
        this.ledger = cluster.ledger();
        this.knowledge = cluster.knowledge();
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
                Attempt attempt = newAttempt();
                ledger.add(attempt);
                if (random.nextInt(5) == 0) {
                    attempt.refused();
                    send(attempt, Check.FAILS, System.nanoTime());
                } else {
                    settle(attempt);
                }
            }
        }
    }

    private Attempt newAttempt() {
        int partition = random.nextInt(partitionCount);
        List<Sent> events = new ArrayList<>();
        for (int i = random.nextInt(MAX_EVENTS); i >= 0; i--) {
            String stream = "größe-" + partition + "-" + i;
            UUID id = Content.newId(random, /* large= */ false);
            events.add(new Sent(id, stream, StreamModel.expectation(model.lengthOf(stream))));
        }
        return new Attempt(ClusterWriter.keyOf(partition), events);
    }

    private void settle(Attempt attempt) throws InterruptedException {
        long begin = System.nanoTime();
        Deadline deadline = new Deadline(PATIENCE_SECONDS);
        while (attempt.outcome() == Outcome.UNKNOWN) {
            Violation.unless(
                    !deadline.isOver(),
                    "no outcome after %d s, the last refusal was %s: %s",
                    PATIENCE_SECONDS,
                    lastRefusal,
                    attempt);
            send(attempt, random.nextBoolean() ? Check.HOLDS : Check.NONE, begin);
        }
    }

    private void send(Attempt attempt, Check check, long begin) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        if (random.nextInt(10) == 0) {
            client.move();
        }
        List<Object[]> commands = new ArrayList<>();
        commands.add(new Object[] {"MULTI"});
        attempt.events().forEach(event -> commands.add(attempt.commandOf(event)));
        if (check != Check.NONE) {
            String expected = check == Check.HOLDS ? "empty" : "exists";
            UUID key = attempt.partitionKey();
            commands.add(new Object[] {"ECHECK", "unwritten", expected, "PARTITION_KEY", key});
        }
        commands.add(new Object[] {"EXEC"});
        client.callAll(
                commands,
                (index, reply) -> {
                    if (index == commands.size() - 1) {
                        judge(attempt, check, reply, begin);
                    }
                });
    }

    private void judge(Attempt attempt, Check check, RespValue reply, long begin) {
        if (reply instanceof Failed(String message)) {
            lastRefusal = message;
            String cause = new Failed(message.replace(ABORTED, "")).code();
            boolean isOfCheck =
                    check == Check.FAILS || (check == Check.HOLDS && !cause.equals("WRONGVER"));
            Violation.unless(
                    isOfCheck || ClusterWriter.PASSING.contains(cause), "%s: %s", message, attempt);
            return;
        }
        Violation.unless(
                check != Check.FAILS,
                "node %d has passed over an ECHECK that does not hold: %s",
                client.node(),
                attempt);
        List<Position> positions = positionsOf(reply, attempt.events().size());
        attempt.stored(positions);
        Violation.unless(
                positions.stream()
                        .map(Position::streamVersion)
                        .toList()
                        .equals(model.versionsOf(attempt)),
                "other versions than were expected: %s",
                attempt);
        knowledge.acknowledged(attempt, positions, begin, client.node());
        model.append(attempt);
        stored.incrementAndGet();
        if (check == Check.HOLDS) {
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
            throw new Violation("EXEC answers " + reply);
        }
        return positions;
    }
}
