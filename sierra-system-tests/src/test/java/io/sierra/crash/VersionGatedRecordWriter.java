package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.AppendAttempt.SentEvent;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that writes {@link VersionGatedRecordType}s through random nodes of any release: it
 * erases other writers' streams, and appends to streams with long ids. {@link StoreChecker}
 * verifies that a rejected command stored nothing.
 */
final class VersionGatedRecordWriter implements ClusterUnderTest.LoadClient {
    private static final int MAX_PAUSE_MILLIS = 400;

    /** Client timeout; exceeds any command's duration, so no command runs after timing out. */
    private static final int TIMEOUT_MILLIS = 60_000;

    /** Error codes after which the outcome of a write is unknown. */
    private static final Set<String> UNKNOWN_OUTCOME_CODES = Set.of("UNKNOWN", "WRITEERR");

    private final FailoverClient client;
    private final AppendLedger ledger;
    private final ClientReplyHistory replyHistory;
    private final ErasureTracker erased;
    private final Map<VersionGatedRecordType, Long> acknowledged = new ConcurrentHashMap<>();
    private final SplittableRandom random;
    private volatile boolean isPaused;
    private volatile String lastRejection = "nothing";

    VersionGatedRecordWriter(ClusterUnderTest cluster, SplittableRandom random) {
        this.client = cluster.newClient(TIMEOUT_MILLIS);
        this.ledger = cluster.ledger();
        this.replyHistory = cluster.replyHistory();
        this.erased = cluster.erased();
        this.random = random;
    }

    /** Pauses or resumes writing, so that the first use of a feature meets any mix of releases. */
    void setPaused(boolean paused) {
        isPaused = paused;
    }

    long acknowledged(VersionGatedRecordType kind) {
        return acknowledged.getOrDefault(kind, 0L);
    }

    String lastRejection() {
        return lastRejection;
    }

    @Override
    public void run(BooleanSupplier isStopping) throws InterruptedException {
        try (client) {
            while (!isStopping.getAsBoolean()) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
                if (random.nextInt(3) == 0) {
                    client.failOver();
                }
                List<Map.Entry<String, UUID>> streams = List.copyOf(ledger.streams().entrySet());
                // PING first, because a write sent to a stopped node would have an unknown outcome.
                if (isPaused || streams.isEmpty() || client.call("PING") == null) {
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
        long length = replyHistory.lengthOf(stream);
        if (length == 0 || !erased.onSent(stream)) {
            return;
        }
        boolean isAll = random.nextBoolean();
        long last = isAll ? length - 1 : random.nextLong(length);
        RespValue reply =
                call(
                        VersionGatedRecordType.ERASURE,
                        "EERASE",
                        stream,
                        "-",
                        isAll ? "+" : last,
                        "PARTITION_KEY",
                        key);
        if (reply instanceof Dictionary answer) {
            require(
                    answer.number("events") > last,
                    "node %d leaves acknowledged events of %s, up to version %d: %s",
                    client.node(),
                    stream,
                    last,
                    answer);
            erased.onAnswer(stream, answer);
        } else if (isRejection(reply)) {
            erased.onRejection(stream);
        }
    }

    private void appendWithLongId(UUID key) throws IOException, InterruptedException {
        UUID id = EventContentGenerator.newId(random, /* large= */ false);
        int length = random.nextInt(StreamId.MAX_SHORT_LENGTH_BYTES, StreamId.MAX_LENGTH_BYTES) + 1;
        String stream = id + "-".repeat(length - id.toString().length());
        AppendAttempt attempt = new AppendAttempt(key, List.of(new SentEvent(id, stream, "empty")));
        ledger.add(attempt);
        long begin = System.nanoTime();
        RespValue reply = call(VersionGatedRecordType.LONG_ID, attempt.command());
        if (reply instanceof Dictionary answer) {
            attempt.stored(PipelinedWriter.positionsOf(attempt, answer));
            replyHistory.acknowledged(attempt, attempt.positions(), begin, client.node());
        } else if (isRejection(reply)) {
            attempt.rejected();
        }
    }

    private @Nullable RespValue call(VersionGatedRecordType kind, Object... words)
            throws InterruptedException {
        RespValue reply = client.call(words);
        if (reply instanceof Dictionary) {
            acknowledged.merge(kind, 1L, Long::sum);
        } else if (reply instanceof Failed(String message)) {
            lastRejection = message;
        }
        return reply;
    }

    private static boolean isRejection(@Nullable RespValue reply) {
        return reply instanceof Failed failed && !UNKNOWN_OUTCOME_CODES.contains(failed.code());
    }
}
