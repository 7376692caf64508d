package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.Attempt.Sent;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that asks any node for {@link NewRecord}s, whatever release the nodes have: it erases
 * the streams of others, and appends to streams with long ids. {@link ReleaseMix} judges the
 * replies, and the {@link Checker} that a refusal has left nothing.
 */
final class NewRecordWriter implements ClusterUnderTest.Client {
    private static final int MAX_PAUSE_MILLIS = 400;

    /** Longer than any node works on a command, so that none is carried out unnoticed later. */
    private static final int TIMEOUT_MILLIS = 60_000;

    /** Errors that leave open whether anything was written. */
    private static final Set<String> OPEN = Set.of("UNKNOWN", "WRITEERR");

    private final RoamingClient client;
    private final Ledger ledger;
    private final ClientKnowledge knowledge;
    private final ErasedStreams erased;
    private final ReleaseMix mix;
    private final SplittableRandom random;
    private volatile boolean isResting;
    private volatile String lastRefusal = "nothing";

    NewRecordWriter(ClusterUnderTest cluster, ReleaseMix mix, SplittableRandom random) {
        this.client = cluster.newClient(TIMEOUT_MILLIS);
        this.ledger = cluster.ledger();
        this.knowledge = cluster.knowledge();
        this.erased = cluster.erased();
        this.mix = mix;
        this.random = random;
    }

    /** Stops or resumes; without rests no node could go back once all are upgraded. */
    void rest(boolean rests) {
        isResting = rests;
    }

    String lastRefusal() {
        return lastRefusal;
    }

    @Override
    public void run(BooleanSupplier isStopping) throws InterruptedException {
        try (client) {
            while (!isStopping.getAsBoolean()) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
                if (random.nextInt(3) == 0) {
                    client.move();
                }
                List<Map.Entry<String, UUID>> streams = List.copyOf(ledger.streams().entrySet());
                // Asks first, as a command to a node that is down would stay without an outcome.
                if (isResting || streams.isEmpty() || client.call("PING") == null) {
                    continue;
                }
                var stream = streams.get(random.nextInt(streams.size()));
                if (random.nextInt(4) == 0) {
                    appendWithLongId(stream.getValue());
                } else {
                    erase(stream.getKey(), stream.getValue());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void erase(String stream, UUID key) throws IOException, InterruptedException {
        long length = knowledge.lengthOf(stream);
        if (length == 0 || !erased.onSent(stream)) {
            return;
        }
        boolean isAll = random.nextBoolean();
        long last = isAll ? length - 1 : random.nextLong(length);
        int node = client.node();
        boolean wasOld = mix.isOld(node);
        RespValue reply =
                call(
                        NewRecord.ERASURE,
                        "EERASE",
                        stream,
                        "-",
                        isAll ? "+" : last,
                        "PARTITION_KEY",
                        key);
        if (reply instanceof Dictionary answer) {
            // Released nodes that lag erase only what they have heard of.
            Violation.unless(
                    mix.oldReleaseKnows(NewRecord.ERASURE) || answer.number("events") > last,
                    "node %d leaves acknowledged events of %s, up to version %d: %s",
                    client.node(),
                    stream,
                    last,
                    answer);
            erased.onAnswer(stream, answer);
        } else if (isRefusal(reply) && !(isStop(reply) && (wasOld || mix.isOld(node)))) {
            erased.onRefusal(stream);
        }
    }

    /** Whether a node has stopped. f8244ad8 says so also of an erasure that it goes on with. */
    private static boolean isStop(@Nullable RespValue reply) {
        return reply instanceof Failed failed && failed.code().equals("ACTORSTOPPED");
    }

    private void appendWithLongId(UUID key) throws IOException, InterruptedException {
        UUID id = Content.newId(random, /* large= */ false);
        int length = random.nextInt(StreamId.MAX_SHORT_LENGTH_BYTES, StreamId.MAX_LENGTH_BYTES) + 1;
        String stream = id + "-".repeat(length - id.toString().length());
        Attempt attempt = new Attempt(key, List.of(new Sent(id, stream, "empty")));
        ledger.add(attempt);
        long begin = System.nanoTime();
        RespValue reply = call(NewRecord.LONG_ID, attempt.command());
        if (reply instanceof Dictionary answer) {
            attempt.stored(Writer.positionsOf(attempt, answer));
            knowledge.acknowledged(attempt, attempt.positions(), begin, client.node());
        } else if (isRefusal(reply)) {
            attempt.refused();
        }
    }

    private @Nullable RespValue call(NewRecord kind, Object... words) throws InterruptedException {
        int node = client.node();
        mix.onSent(kind);
        RespValue reply = client.call(words);
        mix.onEnd(kind, reply instanceof Dictionary, node);
        if (reply instanceof Failed(String message)) {
            lastRefusal = message;
        }
        return reply;
    }

    private static boolean isRefusal(@Nullable RespValue reply) {
        return reply instanceof Failed failed && !OPEN.contains(failed.code());
    }
}
