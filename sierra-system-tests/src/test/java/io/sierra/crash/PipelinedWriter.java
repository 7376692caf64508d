package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.AppendAttempt.Position;
import io.sierra.crash.AppendAttempt.SentEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client that appends in pipelined batches: single events and transactions, correct and wrong
 * expected versions, retries with the same ids, and reused ids with different content. It can
 * predict every reply for its private streams. Some other streams are shared between writers.
 */
final class PipelinedWriter {
    private static final int KEYS = 4;
    private static final int STREAMS_PER_KEY = 6;
    private static final int SHARED_STREAMS = 3;
    private static final int MAX_PIPELINE = 48;
    private static final int MAX_TRANSACTION = 12;
    private static final int RECENT = 64;

    private final String name;
    private final AppendLedger ledger;
    private final Workload profile;
    private final SplittableRandom random;
    private final StreamLengthModel model = new StreamLengthModel();
    private final List<UUID> keys = new ArrayList<>();
    private final List<AppendAttempt> recent = new ArrayList<>();
    private StreamLengthModel planned = new StreamLengthModel();
    private volatile @Nullable String lastRejection;

    /**
     * The workload of a writer.
     *
     * @param largeShare percentage of events with a payload of 4 to 16 KiB
     * @param oversizedBytes size of an occasional payload too large for a segment; 0 for none
     * @param maxPauseMillis maximum pause between batches
     * @param maxAttempts appends per connection, after which the writer idles
     */
    record Workload(int largeShare, int oversizedBytes, int maxPauseMillis, int maxAttempts) {}

    PipelinedWriter(String name, AppendLedger ledger, Workload profile, SplittableRandom random) {
        this.name = name;
        this.ledger = ledger;
        this.profile = profile;
        this.random = random;
        for (int i = 0; i < KEYS; i++) {
            keys.add(EventContentGenerator.newId(random, false));
        }
    }

    /** Returns the latest error other than a version conflict, or null. Thread-safe. */
    @Nullable String lastRejection() {
        return lastRejection;
    }

    /** Clears the latest error. Thread-safe. */
    void clearRejection() {
        lastRejection = null;
    }

    /** Adopts the stream lengths found by a check. The writer must not be running. */
    void resume(StreamLengthModel found) {
        for (int key = 0; key < KEYS; key++) {
            for (int i = 0; i < STREAMS_PER_KEY; i++) {
                model.setLength(stream(key, i), found.lengthOf(stream(key, i)));
            }
        }
    }

    /** Retries the absent attempts, then appends until disconnected or {@code stop} is due. */
    void run(ScenarioConnection server, List<AppendAttempt> absent, StopCondition stop)
            throws IOException, InterruptedException {
        lastRejection = null;
        for (AppendAttempt attempt : absent) {
            attempt.retried();
            send(server, attempt);
        }
        server.awaitReplies();
        for (int sent = 0; !stop.isDue(); ) {
            if (sent < profile.maxAttempts()) {
                sent += sendBatch(server);
            }
            server.awaitReplies();
            TimeUnit.MILLISECONDS.sleep(random.nextInt(profile.maxPauseMillis() + 1));
        }
    }

    interface StopCondition {
        boolean isDue();
    }

    boolean owns(AppendAttempt attempt) {
        return attempt.events().getFirst().stream().startsWith(name + "-");
    }

    private int sendBatch(ScenarioConnection server) throws IOException {
        planned = new StreamLengthModel();
        int size = 1 + random.nextInt(MAX_PIPELINE);
        for (int i = 0; i < size; i++) {
            int dice = random.nextInt(1000);
            if (dice < 30 && !recent.isEmpty()) {
                send(server, recent.get(random.nextInt(recent.size())));
            } else if (dice < 40 && !recent.isEmpty()) {
                sendOtherContent(server, recent.get(random.nextInt(recent.size())));
            } else if (dice < 60) {
                sendVersionQuery(server);
            } else if (dice < 62 && profile.oversizedBytes() > 0) {
                sendOversized(server);
            } else {
                AppendAttempt attempt = dice < 160 ? sharedAttempt() : ownAttempt(dice > 970);
                ledger.add(attempt);
                send(server, attempt);
            }
        }
        return size;
    }

    /** Creates an append to private streams, with a wrong expected version if {@code wrong}. */
    private AppendAttempt ownAttempt(boolean wrong) {
        int key = random.nextInt(KEYS);
        int size = random.nextInt(10) < 6 ? 1 : 2 + random.nextInt(MAX_TRANSACTION - 1);
        List<SentEvent> events = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            String stream = stream(key, random.nextInt(STREAMS_PER_KEY));
            long length = model.lengthOf(stream) + planned.lengthOf(stream);
            boolean isWrong = wrong && i == size - 1;
            events.add(new SentEvent(newId(), stream, isWrong ? "1234567" : expectation(length)));
            planned.setLength(stream, planned.lengthOf(stream) + 1);
        }
        if (wrong) {
            events.forEach(e -> planned.setLength(e.stream(), planned.lengthOf(e.stream()) - 1));
        }
        return new AppendAttempt(keys.get(key), events);
    }

    private String expectation(long length) {
        return switch (random.nextInt(8)) {
            case 0 -> "any";
            case 1 -> length > 0 ? "exists" : "empty";
            default -> StreamLengthModel.expectation(length);
        };
    }

    /** Creates an attempt on a stream that other writers share. */
    private AppendAttempt sharedAttempt() {
        int number = random.nextInt(SHARED_STREAMS);
        String stream = "shared-" + number;
        UUID key = new UUID(number, (long) number << 46);
        return new AppendAttempt(key, List.of(new SentEvent(newId(), stream, "any")));
    }

    private UUID newId() {
        return EventContentGenerator.newId(random, random.nextInt(100) < profile.largeShare());
    }

    private void send(ScenarioConnection server, AppendAttempt attempt) throws IOException {
        server.send(reply -> checkReply(attempt, reply), attempt.command());
    }

    private void checkReply(AppendAttempt attempt, RespValue reply) throws IOException {
        boolean wasStored = attempt.outcome() == Outcome.STORED;
        List<Long> versions = isShared(attempt) ? List.of() : model.versionsOf(attempt);
        if (reply instanceof Failed failed) {
            checkRejection(attempt, failed, wasStored, !versions.isEmpty());
            return;
        }
        List<Position> positions = positionsOf(attempt, reply.asDictionary());
        if (wasStored) {
            require(
                    positions.equals(attempt.positions()),
                    "%s was repeated and answered with %s",
                    attempt,
                    positions);
            return;
        }
        if (!isShared(attempt)) {
            List<Long> actual = positions.stream().map(Position::streamVersion).toList();
            require(actual.equals(versions), "%s got %s, not %s", attempt, positions, versions);
            model.append(attempt);
        }
        attempt.stored(positions);
        remember(attempt);
    }

    private void checkRejection(
            AppendAttempt attempt, Failed reply, boolean wasStored, boolean canPass) {
        switch (reply.code()) {
            case "WRONGVER" -> require(!wasStored && !canPass, "%s: %s", reply.message(), attempt);
            case "MAILBOXFULL", "ACTORSTOPPED", "DBOPFAILED" -> lastRejection = reply.message();
            case "WRITEERR" -> {
                lastRejection = reply.message();
                return; // the outcome stays unknown
            }
            default -> throw new InvariantViolation(reply.message() + ": " + attempt);
        }
        if (!wasStored) {
            attempt.rejected();
        }
    }

    /** Reads the positions of an attempt's events from the reply. */
    static List<Position> positionsOf(AppendAttempt attempt, Dictionary reply) throws IOException {
        int partitionId = (int) reply.number("partition_id");
        if (attempt.events().size() == 1) {
            return List.of(Position.of(reply));
        }
        List<Position> positions = new ArrayList<>();
        if (reply.get("events") instanceof RespValue.Array(List<RespValue> events)) {
            for (RespValue event : events) {
                long sequence = reply.number("first_partition_sequence") + positions.size();
                positions.add(
                        new Position(
                                partitionId,
                                sequence,
                                event.asDictionary().number("stream_version")));
            }
        }
        return positions;
    }

    /** Sends ESVER, whose reply must reflect every append acknowledged before it. */
    private void sendVersionQuery(ScenarioConnection server) throws IOException {
        int key = random.nextInt(KEYS);
        String stream = stream(key, random.nextInt(STREAMS_PER_KEY));
        server.send(
                reply -> {
                    long version = reply instanceof RespValue.Int(long value) ? value : -1;
                    require(
                            version == model.lengthOf(stream) - 1 || reply instanceof Failed,
                            "ESVER of %s says %d, %d events were acknowledged",
                            stream,
                            version,
                            model.lengthOf(stream));
                },
                "ESVER",
                stream,
                "PARTITION_KEY",
                keys.get(key));
    }

    private void sendOtherContent(ScenarioConnection server, AppendAttempt stored)
            throws IOException {
        SentEvent event = stored.events().getFirst();
        server.send(
                reply ->
                        require(
                                reply instanceof Failed,
                                "an id with other content was accepted: %s",
                                stored),
                "EAPPEND",
                event.stream(),
                "Other",
                "EVENT_ID",
                event.id(),
                "PARTITION_KEY",
                stored.partitionKey());
    }

    private void sendOversized(ScenarioConnection server) throws IOException {
        SentEvent event = new SentEvent(newId(), stream(0, 0), "any");
        AppendAttempt attempt = new AppendAttempt(keys.getFirst(), List.of(event));
        ledger.add(attempt);
        attempt.rejected();
        server.send(
                reply -> require(reply instanceof Failed, "larger than a segment: %s", attempt),
                "EAPPEND",
                event.stream(),
                "Oversized",
                "EVENT_ID",
                event.id(),
                "PARTITION_KEY",
                attempt.partitionKey(),
                "PAYLOAD",
                new byte[profile.oversizedBytes()]);
    }

    private void remember(AppendAttempt attempt) {
        if (recent.size() < RECENT) {
            recent.add(attempt);
        } else {
            recent.set(random.nextInt(RECENT), attempt);
        }
    }

    /** Returns true if the attempt appends to a stream that all writers share. */
    static boolean isShared(AppendAttempt attempt) {
        return attempt.events().getFirst().stream().startsWith("shared-");
    }

    private String stream(int key, int number) {
        return name + "-" + key + "-" + number;
    }
}
