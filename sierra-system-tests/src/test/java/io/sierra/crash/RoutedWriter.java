package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.Appended;
import io.sierra.client.Metadata;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.RawEvent;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.AppendAttempt.Position;
import io.sierra.crash.AppendAttempt.SentEvent;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.LoadAwareDeadline;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The only writer of one stream, which appends through the Java client. It sends single appends
 * with an expected version, and pipelines without one, so that only the client keeps their order.
 */
final class RoutedWriter implements ClusterUnderTest.LoadClient {
    private static final int MAX_PIPELINE = 12;
    private static final int MAX_PAUSE_MILLIS = 1_200;
    private static final int MAX_SPACING_MILLIS = 10;
    private static final int WAIT_TIMEOUT_SECONDS = 120;

    private final TypedEvents<RawEvent> events;
    private final String stream;
    private final ClusterUnderTest cluster;
    private final LongPredicate hasHadOutageSince;
    private final SplittableRandom random;
    private final AtomicLong length = new AtomicLong();
    private final AtomicLong orderedPipelines = new AtomicLong();

    /**
     * Creates a writer for an empty stream.
     *
     * @param hasHadOutageSince whether a node was down at any time since a {@link System#nanoTime}
     */
    RoutedWriter(
            TypedEvents<RawEvent> events,
            String stream,
            ClusterUnderTest cluster,
            LongPredicate hasHadOutageSince,
            SplittableRandom random) {
        this.events = events;
        this.stream = stream;
        this.cluster = cluster;
        this.hasHadOutageSince = hasHadOutageSince;
        this.random = random;
    }

    String stream() {
        return stream;
    }

    /** Returns the number of acknowledged events. */
    long length() {
        return length.get();
    }

    /** Returns the number of pipelines whose order was checked. */
    long orderedPipelines() {
        return orderedPipelines.get();
    }

    @Override
    public void run(BooleanSupplier isStopping) throws InterruptedException {
        while (!isStopping.getAsBoolean()) {
            if (random.nextBoolean()) {
                appendWithExpectedVersion();
            } else {
                appendPipeline();
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        }
    }

    private void appendWithExpectedVersion() throws InterruptedException {
        long next = length.get();
        Append append =
                new Append(next == 0 ? ExpectedVersion.empty() : ExpectedVersion.at(next - 1));
        long version = append.awaitVersion();
        require(version == next, "%s should have version %d", append.attempt, next);
        length.incrementAndGet();
    }

    /**
     * An append that a node rejects temporarily can be overtaken, so an outage excuses the order.
     */
    private void appendPipeline() throws InterruptedException {
        long begin = System.nanoTime();
        List<Append> pipeline = new ArrayList<>();
        for (int left = random.nextInt(2, MAX_PIPELINE + 1); left > 0; left--) {
            pipeline.add(new Append(ExpectedVersion.any()));
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_SPACING_MILLIS));
        }
        List<Long> versions = new ArrayList<>();
        for (Append append : pipeline) {
            versions.add(append.awaitVersion());
        }
        if (!hasHadOutageSince.test(begin)) {
            require(
                    versions.equals(versions.stream().sorted().toList()),
                    "all nodes were up, but a pipeline to %s was stored as versions %s",
                    stream,
                    versions);
            orderedPipelines.incrementAndGet();
        }
        length.addAndGet(pipeline.size());
    }

    /** An append of one event, which is in the ledger and in flight once it is created. */
    private final class Append {
        private final UUID id = EventContentGenerator.newIdWithoutMetadata(random);
        private final Instant time = Instant.now();
        private final long begin = System.nanoTime();
        private final ExpectedVersion expected;
        private final AppendAttempt attempt;
        private CompletableFuture<Appended> reply;

        Append(ExpectedVersion expected) {
            this.expected = expected;
            this.attempt =
                    new AppendAttempt(
                            AppendRequest.keyOf(stream).toUuid(),
                            List.of(new SentEvent(id, stream, expected.toString())));
            cluster.ledger().add(attempt);
            this.reply = send();
        }

        private CompletableFuture<Appended> send() {
            RawEvent event =
                    new RawEvent(
                            EventContentGenerator.nameOf(id), EventContentGenerator.payloadOf(id));
            return events.transaction()
                    .append(stream, expected, event, Metadata.NONE, id, time)
                    .commitAsync();
        }

        /** Repeats the append until it is acknowledged, and returns the event's version. */
        long awaitVersion() throws InterruptedException {
            LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
            while (attempt.outcome() != Outcome.STORED) {
                try {
                    acknowledge(reply.get());
                } catch (ExecutionException e) {
                    Throwable failure = e.getCause();
                    require(
                            isTemporary(failure) && !deadline.isExpired(),
                            "%s: %s",
                            failure,
                            attempt);
                    reply = send();
                }
            }
            return attempt.positions().getFirst().streamVersion();
        }

        private static boolean isTemporary(@Nullable Throwable failure) {
            return failure instanceof OutcomeUnknownException
                    || failure instanceof UnavailableException;
        }

        private void acknowledge(Appended appended) {
            List<Position> positions =
                    List.of(
                            new Position(
                                    appended.partition(),
                                    appended.lastSequence(),
                                    appended.lastVersion()));
            cluster.replyHistory()
                    .acknowledged(attempt, positions, begin, "stored by the Java client");
            attempt.stored(positions);
        }
    }
}
